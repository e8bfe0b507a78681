apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermit
metadata:
  name: weekend
  namespace: outlet
spec:
  template:
    kind: GlobalResourcePermitTemplate
    name: more-pods
  reason: a load test before the sale
