apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermit
metadata:
  name: rotation-2
  namespace: mint
spec:
  template:
    kind: GlobalResourcePermitTemplate
    name: rotate
  reason: so that nobody has to remember
  duration: 40d
