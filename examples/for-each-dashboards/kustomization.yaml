apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- cluster/platform.yaml
- cluster/draco.yaml
- parent.yaml
