# Applied after manifests/cluster/platform.yaml. The waves go by name: solar-dev, solar-eu, solar-prod, solar-us.
apiVersion: v1
kind: Namespace
metadata:
  name: solar-eu
  labels: {copyhold.dev/tenant: solar}
---
apiVersion: v1
kind: Namespace
metadata:
  name: solar-us
  labels: {copyhold.dev/tenant: solar}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: builder, namespace: solar-dev}
imagePullSecrets: [{name: own}]
---
# Both parents add `shared`. The first also renders `own`, which was there before.
apiVersion: copyhold.dev/v1alpha1
kind: TenantResource
metadata: {name: pull-a, namespace: solar-dev}
spec:
  serviceAccount: {name: runner}
  resources:
  - namespaceNames: {include: [solar-dev]}
    policy: {creation: Merge, protect: false, mergeLists: [.imagePullSecrets]}
    targets:
    - apiVersion: v1
      kind: ServiceAccount
      metadata: {name: builder}
      imagePullSecrets: [{name: own}, {name: a}, {name: shared}]
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: pull-b}
spec:
  serviceAccount: {name: runner, namespace: platform}
  resources:
  - namespaceNames: {include: [solar-dev]}
    policy: {creation: Merge, protect: false, mergeLists: [.imagePullSecrets]}
    targets:
    - apiVersion: v1
      kind: ServiceAccount
      metadata: {name: builder}
      imagePullSecrets: [{name: b}, {name: shared}]
---
# The RoleBinding has a fixed name, so a follow-up permit takes over the same object.
apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermitTemplate
metadata: {name: on-call, namespace: solar-dev}
spec:
  impersonation: {name: runner}
  defaultDuration: 2d
  keepFor: 30d
  resources:
  - targets:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: on-call}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
      subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: dave}]
