apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermit
metadata:
  name: restore-drill
  namespace: ledger
spec:
  template:
    kind: GlobalResourcePermitTemplate
    name: secret-reader
  params:
    secrets: [database]
  reason: the yearly restore drill
