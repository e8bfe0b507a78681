# Replace REPOSITORY with the URL of your Git repository, and REGISTRY with the registry of your image.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: copyhold
  namespace: argocd
  annotations:
    argocd.argoproj.io/compare-options: ServerSideDiff=true,IncludeMutationWebhook=true
spec:
  project: default
  source:
    repoURL: REPOSITORY
    targetRevision: HEAD
    path: charts/copyhold
    helm:
      releaseName: copyhold
      valuesObject:
        image:
          repository: REGISTRY/copyhold
  destination:
    server: https://kubernetes.default.svc
    namespace: copyhold-system
  syncPolicy:
    automated:
      prune: true
    syncOptions:
    - CreateNamespace=true
    - ServerSideApply=true
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: tenants
  namespace: argocd
  annotations:
    # Without the first option, the defaults in spec.resources keep every parent OutOfSync.
    # Without the second, a commit that only removes a field with a default, such as auto, is never applied.
    argocd.argoproj.io/compare-options: ServerSideDiff=true,IncludeMutationWebhook=true
spec:
  project: default
  source:
    repoURL: REPOSITORY
    targetRevision: HEAD
    path: tenants
    kustomize:
      patches:
      # Without PruneLast, a renamed parent is deleted with its targets before the new one exists.
      # As an option of the Application, it would make every sync that prunes wait for all rollouts.
      - target:
          kind: (Global)?TenantResource|(Cluster)?Template(Group)?(Instance)?|Tenant
          annotationSelector: "!argocd.argoproj.io/sync-options"
        patch: |
          kind: Parent
          metadata:
            name: any
            annotations:
              argocd.argoproj.io/sync-options: PruneLast=true
  destination:
    server: https://kubernetes.default.svc
  syncPolicy:
    automated:
      prune: true
    syncOptions:
    - ServerSideApply=true
    # Without this option, one unhealthy parent would block all pruning.
    - ApplyOutOfSyncOnly=true
    # The first sync can start before the CRDs exist. A renamed parent can be Degraded until the old one is pruned.
    retry:
      limit: 10
      # A retry takes the newest commit, so that a fix does not wait.
      refresh: true
      backoff:
        duration: 5s
        factor: 2
        maxDuration: 30s
