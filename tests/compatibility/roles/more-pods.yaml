apiVersion: copyhold.dev/v1alpha1
kind: GlobalResourcePermitTemplate
metadata: {name: more-pods}
spec:
  impersonation: {name: more-pods, namespace: platform}
  defaultDuration: 4h
  keepFor: 30d
  resources:
  - policy: {creation: Merge, force: true}
    targets:
    - {apiVersion: v1, kind: ResourceQuota, metadata: {name: quota}, spec: {hard: {pods: "50"}}}
