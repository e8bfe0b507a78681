# Installs the controller. First apply deploy/crds and deploy/accounts-namespace.yaml.
# Set the image in your own overlay: see docs/guides/install.md.
# The Helm chart in deploy/chart is generated from these files.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
- pairs:
    app.kubernetes.io/name: copyhold
    app.kubernetes.io/part-of: copyhold
images:
- name: copyhold
  newTag: 0.8.0
resources:
- namespace.yaml
- serviceaccount.yaml
- role-manager.yaml
- impersonation.yaml
- controller-policies.yaml
- role-watch.yaml
- role-namespace.yaml
- role-permits.yaml
- cleanup.yaml
- role-settings.yaml
- roles-users.yaml
- distributor.yaml
- restarter.yaml
- flowschema.yaml
- priorityclass.yaml
- deployment.yaml
- service.yaml
- poddisruptionbudget.yaml
- networkpolicy.yaml
