# The identity for `policy.restart`. It is not part of deploy/manager, because its admission policy needs Kubernetes 1.30.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
- pairs:
    app.kubernetes.io/name: copyhold
    app.kubernetes.io/part-of: copyhold
resources:
- restarter.yaml
