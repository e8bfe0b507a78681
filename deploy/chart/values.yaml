# Install one release per cluster, because the CRDs, admission policies and ClusterRoles have fixed names.
# Use a dedicated namespace, and grant users no permissions in it: its Secrets contain the keys that sign permits.
#
# A "parent" is a resource that manages other objects, such as a GlobalTenantResource. A "target" is an object that it manages.

# For the `condition` of a parent chart. This chart ignores the value.
enabled: true

image:
  # There is no published image. Build it with `make image`, push it to your registry, and set its name here.
  repository: copyhold
  # Defaults to the chart's appVersion. The uninstall Job fails with an older image, which lacks its flags.
  tag: ""
  # A digest such as sha256:0a1b... It takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # For example: [{name: registry-credentials}]
  pullSecrets: []

# The replicas divide the work. With one replica, nothing is reconciled while its node is down.
replicas: 2

# The timing of the Leases by which the replicas divide the work. Each value must be shorter than the one above it.
leaderElection:
  # How long the other replicas wait before they take over from a failed replica. Permits end on time regardless.
  leaseDuration: 35s
  # How long a replica keeps writing while it cannot renew its Leases.
  renewDeadline: 30s
  # The time between two attempts to write a Lease.
  retryPeriod: 5s

# The controller's own ServiceAccount.
serviceAccount:
  create: true
  # With `create: false`, the name of an existing ServiceAccount in the release's namespace.
  name: copyhold
  annotations: {}
  labels: {}
  # The default for Pods that use this ServiceAccount. The controller's Pods always mount the token.
  automountServiceAccountToken: true

rbac:
  # With false, the chart creates no roles, no bindings and no uninstall Job. You must then create the roles yourself,
  # and run `copyhold uninstall` before `helm uninstall`, or active permits do not end.
  create: true

# The ServiceAccounts that the controller may impersonate, and that parents can therefore use. Those in other values of this chart
# are always allowed. Helm replaces lists, so repeat these entries when you add one. See docs/guides/install.md.
impersonation:
  # Allows all ServiceAccounts of these namespaces. The namespaces must exist.
  # A GlobalTenantResource or a global permit template names a ServiceAccount in copyhold-accounts with `{name: NAME}`.
  namespaces: [copyhold-accounts]
  # Allows single ServiceAccounts, as NAMESPACE/NAME. The namespaces must exist. "*/NAME" allows that name in every namespace.
  # "*/*" switches the limit off, and so gives the controller the permissions of a cluster administrator.
  serviceAccounts: ["*/copyhold-runner"]

# The ServiceAccount that Copyhold impersonates for a GlobalTenantResource or a global permit template that names none.
# Anyone who can edit those resources can use its permissions. If there is no default, they report AccountMissing.
defaultServiceAccount:
  # Creates the ServiceAccount `distributor`. It can manage ResourceQuotas, LimitRanges and NetworkPolicies in all namespaces.
  create: true
  # Additional RBAC rules for `distributor`, in all namespaces. For example:
  #   - apiGroups: [""]
  #     resources: [configmaps]
  #     verbs: [get, list, create, patch, delete]
  rules: []
  # An existing ServiceAccount to use instead, as NAMESPACE/NAME.
  existing: ""

# Whose Tenants to use: copyhold or capsule. With capsule, the controller can read Capsule's Tenants, and ignores Copyhold's.
# If you change the value, Copyhold prunes the targets in namespaces that are no longer in a selected Tenant.
tenants: copyhold

# The API groups of Stakater's Template Operator to serve: stakater-v1, stakater-legacy, stakater-v2.
# The controller does not start while Template Operator itself is running.
families: []
# Starts the controller even if Template Operator seems to be running. Both would then write the same objects.
takeOver: false
# Creates editor and viewer ClusterRoles for the kinds of these API groups. For stakater-v1 they have Template Operator's names.
familyRoles: true

# The ServiceAccount that Copyhold impersonates for all instances of stakater-v1 and stakater-legacy.
# Anyone who can edit a Template can use all its permissions. Without a ServiceAccount, instances report AccountMissing.
templates:
  serviceAccount:
    # Creates the ServiceAccount `copyhold-templates`, with the role `admin` in all namespaces.
    create: true
    # An existing ServiceAccount to use instead, as NAMESPACE/NAME.
    existing: ""
  # Additional RBAC rules for `copyhold-templates`, for example for cluster-scoped kinds or custom resources.
  additionalRules: []

# The ServiceAccount that Copyhold impersonates for all instances of stakater-v2.
# Anyone who can edit a Template in any namespace can use all its permissions.
templatesV2:
  serviceAccount:
    # Creates the ServiceAccount `copyhold-templates-v2`. It can only manage instances and read namespaces.
    create: true
    # An existing ServiceAccount to use instead, as NAMESPACE/NAME.
    existing: ""
  # Additional RBAC rules for `copyhold-templates-v2`. It needs get, list, watch, create, update, patch and delete on each kind
  # that Templates render, and get and list on each kind that it reads for parameters. Add custom resources to `watch.kinds` too.
  additionalRules: []

# The number of steps after which a Go template fails. See "Go templates" in docs/reference/template-operator.md.
maxTemplateSteps: 200000000

# Helm charts that Templates render.
charts:
  # The size of the volume for downloaded charts. It counts towards the container's memory limit.
  room: 256Mi
  # Accepts an archive that does not match the digest in its repository's index, as helm does. Each such pull logs a warning.
  allowDigestMismatch: false

# Parents cannot name a ServiceAccount in kube-system or in the release's namespace, except the default one.
# List further exceptions here, as NAMESPACE/NAME.
allowServiceAccounts: []

# The preset for a managed cluster: eks, gke, aks or openshift. If it is empty, the controller detects the platform, and only
# reserves its namespaces. `none` reserves none. A change adds or prunes targets there: preview it with `copyhold plan --values`.
platform: ""

# With `platform: eks`, the names of the IAM roles whose session names count as different reviewers. `*` matches any text.
# List only roles in which a caller cannot choose the session name. Empty means AWSReservedSSO_*.
trustedRoles: []

# How many seconds a deleted parent waits if its ServiceAccount was deleted too. After that, its targets are left behind.
serviceAccountGracePeriod: 60

# The number of targets that the TenantResources of one Tenant may have. Further ones are not created, and none is deleted.
maxTenantTargets: 50000

# The kinds that the controller may watch. Common built-in kinds are always included. For any other kind, a change is noticed
# only at the next resync (ten minutes by default), and the parent reports WatchForbidden.
watch:
  # The controller requests only the metadata of Secrets, but this permission also allows reading their content.
  # If false, `copyhold copy`, `apply` and `rbac` let it watch only the Secrets that a parent names as sources.
  secrets: true
  # Additional kinds. For example: [{apiGroup: cert-manager.io, resources: [certificates]}]
  kinds: []

permits:
  # The kinds that the controller may delete itself when a permit ends and the permit's ServiceAccount can no longer do so.
  kinds:
  - apiGroup: rbac.authorization.k8s.io
    resources: [roles, rolebindings, clusterroles, clusterrolebindings]
  # Lets the controller end access itself if a ServiceAccount no longer can: it removes people from a binding, with the verb `bind`,
  # and ends a permit's changes to common built-in kinds, such as a quota or a Deployment. It also creates the Jobs that end a
  # permit's RoleBindings while it is down. Policies confine these permissions, unless `impersonation` allows "*/*".
  bind: true
  # The built-in roles (view, edit, admin) that include each permit role. With an empty list, you bind the role yourself.
  roles:
    requester: [edit]
    reviewer: []
    templateAuthor: [admin]
  # Extends the ClusterRole copyhold-incident, also for active permits: metrics (kubectl top pod), events (events.k8s.io),
  # debug (kubectl debug).
  incidentOptions: []
  # How long an ended permit is kept for the access report if its template has no `keepFor`. Empty means 90d.
  # With 0s, the permit is deleted at its end. A change applies only to new requests.
  keepFor: ""

# Sends notifications about permits to webhooks. See docs/guides/notifications.md.
notifications:
  # The name of this cluster in the messages and the console. If it is empty, the messages show the UID of the namespace kube-system.
  clusterName: ""
  # The names of Secrets in the release's namespace, one for each receiver, with the keys url, format and key.
  secrets: []
  # The ports of the receivers or their proxy. The NetworkPolicy allows them if there is a receiver.
  ports: [443]

# A shared web console with single sign-on. Notifications then link to the permit. See docs/guides/shared-console.md.
# The console has no permissions: it sends each request to the API server with the OIDC token of the user.
# Its Pod also uses the values `image`, `podSecurityContext`, `nodeSelector` and `tolerations`.
console:
  enabled: false
  # Required. The URL that users open, without a path. For example: https://permits.example.com
  externalUrl: ""
  oidc:
    # Required. The URL of the issuer. The API server must trust it.
    issuer: ""
    # Required. Register the client with the redirect URI EXTERNAL_URL/oidc/callback.
    clientId: ""
    # An existing Secret in the release's namespace with the client secret. Leave the name empty for a public client.
    clientSecretRef:
      name: ""
      key: client-secret
    # An existing ConfigMap with the CA of the issuer in the key ca.crt. Defaults to the system's CAs.
    caConfigMap: ""
    # The scopes to request in addition to openid. Defaults to email and profile.
    scopes: []
    # The token that the API server gets: id or access.
    token: id
  apiServer:
    # Another URL of the API server, such as that of an OIDC proxy. Defaults to https://kubernetes.default.svc.
    url: ""
    # An existing ConfigMap with its CA in the key ca.crt. Defaults to kube-root-ca.crt, or with `url` to the system's CAs.
    caConfigMap: ""
  # The namespaces to read for a user who may not read all.
  namespaces: []
  # Beyond this number, a sign-in ends the least recently used session.
  # Sessions are in memory, so there is one replica, and a restart signs all users out.
  maxSessions: 200
  # The console serves plain HTTP. The Ingress or the Gateway must terminate TLS and keep the Host header.
  # Enable at most one of them. Both take their host from `externalUrl`.
  ingress:
    enabled: false
    className: ""
    annotations: {}
    # The Secret with the certificate. If it is empty, the Ingress has no `tls`, and your ingress controller must provide one.
    tlsSecretName: ""
  httpRoute:
    enabled: false
    # For example: [{name: public, namespace: gateways, sectionName: https}]
    parentRefs: []
    annotations: {}
  # The console gets its own NetworkPolicy if the top-level value `networkPolicy.enabled` is true.
  networkPolicy:
    # The peers that may connect to the console. Defaults to all.
    # For example: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress}}}]
    from: []
    # The console may connect to DNS, `networkPolicy.apiServerPorts`, and the ports of `oidc.issuer` and `apiServer.url`.
    # Add the port of a proxy here. For a server in the cluster, add the port of its Pods.
    extraPorts: []
  # Additional environment variables. If you set HTTPS_PROXY, add the host of the API server to NO_PROXY.
  extraEnv: []
  # Replaces the default: requests of 100m CPU and 256Mi of memory, and a memory limit of 1Gi.
  resources: {}
  podLabels: {}
  podAnnotations: {}

admission:
  # The port on which the Pods serve the admission webhooks. On a private GKE cluster, use 10250.
  port: 9443
  # refuse or warn: for a v1 or legacy instance whose Template does not exist. Flux needs warn to apply both in one commit.
  missingTemplate: refuse
  # By default, the controller creates and renews the certificate of the webhooks itself.
  certManager:
    # Gets the certificate from cert-manager instead.
    enabled: false
    # For example: {name: internal-ca, kind: ClusterIssuer}. If empty, the chart creates its own CA.
    issuerRef: {}
    duration: 2160h
    renewBefore: 720h

crds:
  # Installs and upgrades the CRDs. `helm uninstall` keeps them, because deleting a CRD deletes all its objects.
  install: true

# Before `helm uninstall` deletes the controller, a Job with the role cluster-admin removes Copyhold's finalizers and
# admission policies. See docs/guides/uninstall.md.
uninstall:
  enabled: true
  # keep: parents and targets stay for a new installation, as with `copyhold uninstall --keep-parents`.
  # remove: all parents are deleted, and their targets are pruned.
  # remove exports the retained permits to ConfigMaps in the release's namespace.
  targets: keep
  # expire: active permits end, and their access is revoked. keep: their access stays until Copyhold is installed again.
  permits: expire
  # How many seconds the Job waits for the controller. Its deadline is twice this time, plus 300 seconds.
  timeout: 240

log:
  # debug, info, warning or error.
  level: info

# Additional flags for `copyhold run`. For example: [--workers=8]
extraArgs: []
# Additional environment variables of the controller.
extraEnv: []
# Additional volumes of the controller's Pods, and their mounts. docs/guides/install.md uses them to add a private CA.
extraVolumes: []
extraVolumeMounts: []

# The port of the probes and the metrics.
healthPort: 8080
# Merged into the controller's probes. For example: {periodSeconds: 20}. The startup probe exists only if you set a field.
livenessProbe: {}
readinessProbe: {}
startupProbe: {}

# Runs the Pods in the network of their nodes, for clusters whose API server cannot reach Pods. Each replica then needs its own
# node, on which `admission.port` and `healthPort` are free. The NetworkPolicy may have no effect.
hostNetwork: false
# Defaults to ClusterFirst, or with `hostNetwork` to ClusterFirstWithHostNet.
dnsPolicy: ""
# The strategy of the Deployment. With `hostNetwork`, the default is a rolling update that stops an old Pod first.
# Otherwise, with `families`, the default is a rolling update that starts a new Pod first.
strategy: {}

# Do not set a CPU limit, because a throttled controller can lose its Leases.
# The controller divides the memory limit between its processes. See docs/guides/platforms.md.
resources:
  requests:
    cpu: 100m
    memory: 256Mi
  limits:
    # Defaults to 1Gi, or to 2Gi if `families` is not empty, because helm needs memory too.
    memory: ""

priorityClass:
  create: true
  # With `create: false`, the name of an existing PriorityClass, or "" for none.
  name: copyhold

# It is created only if there is more than one replica.
podDisruptionBudget:
  enabled: true
  minAvailable: 1

networkPolicy:
  enabled: true
  # The ports that the controller may connect to. They must include the port shown by
  # `kubectl get endpointslice kubernetes -n default`.
  apiServerPorts: [443, 6443]

# Prioritizes Lease renewals and the revocation of permits when the API server is busy.
flowSchema:
  enabled: true
  # The ServiceAccounts of permit templates whose deletes also get a high priority, as NAMESPACE/NAME.
  permitAccounts: []

# Merged into the securityContext of the Pods, which sets no user ID. For example: {runAsUser: 65532, fsGroup: 65532}
podSecurityContext: {}
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Replaces the default, which prefers a different node for each replica.
affinity: {}
topologySpreadConstraints: []

# Monitoring with the Prometheus Operator and Grafana. See docs/guides/monitoring.md.
serviceMonitor:
  enabled: false
  interval: 30s
  # The labels by which your Prometheus selects ServiceMonitors.
  labels: {}
prometheusRule:
  enabled: false
  # The labels by which your Prometheus selects PrometheusRules.
  labels: {}
  # The URL of your copy of docs/guides/monitoring.md. If set, each alert links to its runbook in `runbook_url`.
  runbookUrl: ""
grafanaDashboard:
  # Creates a ConfigMap with the dashboard, for Grafana's dashboard sidecar.
  enabled: false
  # The namespace of the ConfigMap. Defaults to the release's namespace.
  namespace: ""
  # The labels by which the sidecar selects dashboards.
  labels:
    grafana_dashboard: "1"
  annotations: {}
