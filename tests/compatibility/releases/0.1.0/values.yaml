# The default values of the Helm chart in release 9dc2ae4. Never edit them.
image:
  repository: copyhold
  tag: ''
  digest: ''
  pullPolicy: IfNotPresent
  pullSecrets: []
replicas: 2
defaultServiceAccount:
  create: true
  rules: []
  existing: ''
families: []
takeOver: false
familyRoles: true
templates:
  serviceAccount:
    create: true
    existing: ''
  additionalRules: []
templatesV2:
  serviceAccount:
    create: true
    existing: ''
  additionalRules: []
charts:
  room: 256Mi
allowServiceAccounts: []
watch:
  secrets: true
  kinds: []
permits:
  kinds:
  - apiGroup: rbac.authorization.k8s.io
    resources:
    - roles
    - rolebindings
    - clusterroles
    - clusterrolebindings
  bind: true
  roles:
    requester:
    - edit
    reviewer: []
    templateAuthor:
    - admin
admission:
  certManager:
    enabled: false
    issuerRef: {}
    duration: 2160h
    renewBefore: 720h
crds:
  install: true
uninstall:
  enabled: true
  targets: keep
  timeout: 240
log:
  level: info
extraArgs: []
extraEnv: []
resources:
  requests:
    cpu: 100m
    memory: 256Mi
  limits:
    memory: 1Gi
priorityClass:
  create: true
  name: copyhold
podDisruptionBudget:
  enabled: true
  minAvailable: 1
networkPolicy:
  enabled: true
  apiServerPorts:
  - 443
  - 6443
flowSchema:
  enabled: true
  permitAccounts: []
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
