# The namespace for the ServiceAccounts of cluster-scoped parents. Apply it before deploy/manager. It is not part of that base,
# because parents outlive an uninstall, and the bindings of their ServiceAccounts would pass to anyone who creates it again.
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
