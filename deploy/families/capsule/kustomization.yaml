# A kustomize component for deploy/manager. The controller then uses Capsule's Tenants in place of Copyhold's.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
labels:
- pairs:
    app.kubernetes.io/name: copyhold
    app.kubernetes.io/part-of: copyhold
resources:
- role-manager.yaml
patches:
- target:
    kind: Deployment
    name: copyhold
  patch: |-
    - {op: add, path: /spec/template/spec/containers/0/args/-, value: --tenants=capsule}
