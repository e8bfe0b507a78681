{{- /* `helm upgrade --reuse-values` leaves out the defaults of values.yaml, so each value below `console` may be missing. */ -}}
{{- if (.Values.console).enabled }}
{{- $console := .Values.console }}
{{- $oidc := $console.oidc | default dict }}
{{- $issuerPort := include "copyhold.console.port" ($oidc.issuer | default "") }}
{{- if not $issuerPort }}
{{- fail "console.oidc.issuer: set it to the https URL of an issuer that the API server trusts, such as https://login.example.com" }}
{{- end }}
{{- if not $oidc.clientId }}
{{- fail "console.oidc.clientId: set it to the ID of the console's client at the OIDC provider" }}
{{- end }}
{{- $server := ($console.apiServer).url | default "https://kubernetes.default.svc" }}
{{- $serverPort := include "copyhold.console.port" $server }}
{{- if not $serverPort }}
{{- fail "console.apiServer.url: set it to an https URL, or remove it to use the API server of this cluster" }}
{{- end }}

{{- /* The mounted files. Each one is /etc/copyhold/VOLUME/FILE. */}}
{{- $caItems := list (dict "key" "ca.crt" "path" "ca.crt") }}
{{- $volumes := dict "config" (dict "configMap" (dict "name" "copyhold-console" "items" (list (dict "key" "kubeconfig" "path" "kubeconfig")))) }}
{{- $cluster := dict "server" $server }}
{{- with ($console.apiServer).caConfigMap | default (ternary "kube-root-ca.crt" "" (empty ($console.apiServer).url)) }}
{{- $_ := set $volumes "api-server" (dict "configMap" (dict "name" . "items" $caItems)) }}
{{- $_ := set $cluster "certificate-authority" "/etc/copyhold/api-server/ca.crt" }}
{{- end }}
{{- with $oidc.caConfigMap }}
{{- $_ := set $volumes "issuer" (dict "configMap" (dict "name" . "items" $caItems)) }}
{{- end }}
{{- with ($oidc.clientSecretRef).name }}
{{- $item := dict "key" ($oidc.clientSecretRef.key | default "client-secret") "path" "secret" }}
{{- $_ := set $volumes "client" (dict "secret" (dict "secretName" . "items" (list $item))) }}
{{- end }}

{{- $controller := (include "copyhold.objects" (list $ "manager/deployment.yaml") | fromJsonArray | first).spec.template.spec }}
{{- $container := first $controller.containers }}
{{- $selector := include "copyhold.console.selector" . }}
---
# No role is bound to this ServiceAccount. The console sends each request with the token of the user who has signed in.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "copyhold.console.metadata" . | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "copyhold.console.metadata" . | nindent 2 }}
data:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    clusters:
    - name: cluster
      cluster:
        {{- toYaml $cluster | nindent 8 }}
    contexts:
    - name: cluster
      context:
        cluster: cluster
    current-context: cluster
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "copyhold.console.metadata" . | nindent 2 }}
spec:
  # The sessions are in memory, so a second replica would not know them.
  replicas: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (fromYaml $selector) ($console.podLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        {{- merge (dict "checksum/kubeconfig" (toJson $cluster | sha256sum)) ($console.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: copyhold-console
      automountServiceAccountToken: false
      securityContext:
        {{- mergeOverwrite $controller.securityContext (.Values.podSecurityContext | default dict) | toYaml | nindent 8 }}
      {{- range $field, $value := dict "imagePullSecrets" .Values.image.pullSecrets "nodeSelector" .Values.nodeSelector "tolerations" .Values.tolerations }}
      {{- with $value }}
      {{ $field }}:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      containers:
      - name: console
        image: {{ include "copyhold.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - console
        - "--address=::"
        - --port=8080
        - --kubeconfig=/etc/copyhold/config/kubeconfig
        - --keys-namespace={{ .Release.Namespace }}
        - {{ printf "--external-url=%s" (include "copyhold.console.url" .) | quote }}
        - {{ printf "--oidc-issuer=%s" $oidc.issuer | quote }}
        - {{ printf "--oidc-client-id=%s" $oidc.clientId | quote }}
        - --oidc-token={{ $oidc.token | default "id" }}
        {{- if $volumes.client }}
        - --oidc-client-secret-file=/etc/copyhold/client/secret
        {{- end }}
        {{- if $volumes.issuer }}
        - --oidc-ca-file=/etc/copyhold/issuer/ca.crt
        {{- end }}
        {{- range $oidc.scopes }}
        - {{ printf "--oidc-scope=%s" . | quote }}
        {{- end }}
        - --max-sessions={{ $console.maxSessions | default 200 | int }}
        {{- with (.Values.notifications).clusterName }}
        - {{ printf "--cluster-name=%s" . | quote }}
        {{- end }}
        {{- range $console.namespaces }}
        - --namespace={{ . }}
        {{- end }}
        {{- with $console.extraEnv }}
        env:
          {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - name: http
          containerPort: 8080
        {{- range $probe := list "livenessProbe" "readinessProbe" }}
        {{ $probe }}:
          {{- set (get $container $probe) "httpGet" (dict "path" "/healthz" "port" "http") | toYaml | nindent 10 }}
        {{- end }}
        resources:
          {{- $console.resources | default $container.resources | toYaml | nindent 10 }}
        securityContext:
          {{- toYaml $container.securityContext | nindent 10 }}
        volumeMounts:
        {{- toYaml $container.volumeMounts | nindent 8 }}
        {{- range $name, $_ := $volumes }}
        - name: {{ $name }}
          mountPath: /etc/copyhold/{{ $name }}
          readOnly: true
        {{- end }}
      volumes:
      {{- toYaml $controller.volumes | nindent 6 }}
      {{- range $name, $source := $volumes }}
      - name: {{ $name }}
        {{- toYaml $source | nindent 8 }}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "copyhold.console.metadata" . | nindent 2 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
  - name: http
    port: 80
    targetPort: http
{{- if .Values.networkPolicy.enabled }}
{{- $dns := first (include "copyhold.objects" (list $ "manager/networkpolicy.yaml") | fromJsonArray | first).spec.egress }}
{{- $ports := concat .Values.networkPolicy.apiServerPorts (list (atoi $issuerPort) (atoi $serverPort)) (($console.networkPolicy).extraPorts | default list) }}
---
# Egress: DNS, the API server and the issuer. The rules use only ports, because a selector cannot match these servers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "copyhold.console.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - protocol: TCP
      port: 8080
    {{- with ($console.networkPolicy).from }}
    from:
      {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
  {{- list $dns | toYaml | nindent 2 }}
  - ports:
    {{- range $ports | toJson | fromJsonArray | uniq }}
    - protocol: TCP
      port: {{ . }}
    {{- end }}
{{- end }}
{{- end }}
