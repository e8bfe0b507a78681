# Replace REPOSITORY with the URL of your Git repository, and REGISTRY with the registry of your image.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: copyhold
  namespace: argocd
  annotations:
    argocd.argoproj.io/compare-options: ServerSideDiff=true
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
    # Without this option, the defaults in spec.resources keep every parent OutOfSync.
    argocd.argoproj.io/compare-options: ServerSideDiff=true
spec:
  project: default
  source:
    repoURL: REPOSITORY
    targetRevision: HEAD
    path: tenants
  destination:
    server: https://kubernetes.default.svc
  syncPolicy:
    automated:
      prune: true
    syncOptions:
    - ServerSideApply=true
    # Without this option, a renamed parent is deleted with its targets before the new one exists.
    - PruneLast=true
    # Without this option, one unhealthy parent would block all pruning.
    - ApplyOutOfSyncOnly=true
    # The first sync can start before the CRDs exist. A renamed parent can be Degraded until the old one is pruned.
    retry:
      limit: 10
      backoff:
        duration: 5s
        factor: 2
        maxDuration: 30s
