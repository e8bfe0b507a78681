# A kustomize component for deploy/manager. Use it together with deploy/families/account. Install the CRDs first:
# kubectl apply --server-side -f deploy/crds/stakater-v1
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
labels:
- pairs:
    app.kubernetes.io/name: copyhold
    app.kubernetes.io/part-of: copyhold
resources:
- role-manager.yaml
- roles-users.yaml
patches:
- target:
    kind: Deployment
    name: copyhold
  patch: |-
    - {op: add, path: /spec/template/spec/containers/0/args/-, value: --family=stakater-v1}
    # Space for downloaded Helm charts.
    - {op: replace, path: /spec/template/spec/volumes/0/emptyDir/sizeLimit, value: 256Mi}
    # Memory for that space, for helm and for chart pulls.
    - {op: add, path: /spec/template/spec/containers/0/resources/limits/memory, value: 2Gi}
    # A new Pod must run before an old one stops: a replica before 0.4.0 replaces passwords when it gains a shard.
    - {op: add, path: /spec/strategy, value: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0}}}
