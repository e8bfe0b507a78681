apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermit
metadata:
  name: new-shelves
  namespace: warehouse
spec:
  template:
    kind: GlobalResourcePermitTemplate
    name: maintenance
  duration: 2h
  reason: move the stock to the new shelves
