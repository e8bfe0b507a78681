apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermit
metadata:
  name: incident-1042
  namespace: shop
spec:
  template:
    kind: GlobalResourcePermitTemplate
    name: pod-reader
  params:
    user: alice
  reason: INC-1042, orders are stuck
