# The values for production. Pass this file before your own:
#
#   helm install copyhold deploy/chart -n copyhold-system --create-namespace -f deploy/chart/values-production.yaml -f values.yaml
#
# Helm replaces lists. If your own file sets one of these lists, repeat its entries there.

impersonation:
  # A GlobalTenantResource or a global permit template names a ServiceAccount there with `{name: NAME}`.
  namespaces: [copyhold-accounts]
  # A TenantResource or a local permit template must name this ServiceAccount of its own namespace.
  serviceAccounts: ["*/copyhold-runner"]
