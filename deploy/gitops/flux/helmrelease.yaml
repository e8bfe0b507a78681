# Replace REGISTRY with the registry of your image.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: copyhold
  namespace: flux-system
spec:
  interval: 10m
  releaseName: copyhold
  targetNamespace: copyhold-system
  install:
    createNamespace: true
  chart:
    spec:
      chart: ./charts/copyhold
      reconcileStrategy: Revision
      sourceRef:
        kind: GitRepository
        name: flux-system
  values:
    image:
      repository: REGISTRY/copyhold
