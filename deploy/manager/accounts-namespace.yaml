# The namespace for the ServiceAccounts of cluster-scoped parents. Parents outlive an uninstall, so Helm, Argo CD and Flux
# keep it. With kubectl, see docs/guides/uninstall.md.
apiVersion: v1
kind: Namespace
metadata:
  name: copyhold-accounts
  labels:
    copyhold.dev/accounts: "true"
    pod-security.kubernetes.io/enforce: restricted
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
