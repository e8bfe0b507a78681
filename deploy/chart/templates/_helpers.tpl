{{/*
`make chart` copies deploy/manager and deploy/families into files/. The templates load those objects and apply the values to them.
*/}}

{{/*
The objects of one file, as a JSON list, with the release's namespace, labels and ServiceAccount. Roles and bindings are left out if
rbac.create is false. Called with (list $ "manager/deployment.yaml").
*/}}
{{- define "copyhold.objects" -}}
{{- $root := index . 0 -}}
{{- $name := index . 1 -}}
{{- $text := $root.Files.Get (printf "files/%s" $name) -}}
{{- if not $text -}}
{{- fail (printf "files/%s is missing from the chart: run `make chart` in the Copyhold repository" $name) -}}
{{- end -}}
{{- $objects := list -}}
{{- range splitList "\n---\n" $text -}}
{{- /* The namespace is replaced in JSON, so that a name such as 123 stays a string. */ -}}
{{- $json := fromYaml . | toJson | replace "copyhold-system" $root.Release.Namespace -}}
{{- range list `"kind":"ServiceAccount","name":` `"serviceAccount":{"name":` `"serviceAccountName":` -}}
{{- $json = replace (print . `"copyhold"`) (print . (include "copyhold.serviceAccountName" $root | toJson)) $json -}}
{{- end -}}
{{- $json = replace ":copyhold'" (printf ":%s'" (include "copyhold.serviceAccountName" $root)) $json -}}
{{- $object := fromJson $json -}}
{{- $labels := merge (include "copyhold.labels" $root | fromYaml) ($object.metadata.labels | default dict) -}}
{{- $_ := set $object.metadata "labels" $labels -}}
{{- if or (include "copyhold.rbac" $root) (ne $object.apiVersion "rbac.authorization.k8s.io/v1") -}}
{{- $objects = append $objects $object -}}
{{- end -}}
{{- end -}}
{{- toJson $objects -}}
{{- end -}}

{{/*
All objects of one file as YAML documents. Called with (list $ "manager/role-manager.yaml").
*/}}
{{- define "copyhold.documents" -}}
{{- range include "copyhold.objects" . | fromJsonArray }}
---
{{ toYaml . }}
{{- end }}
{{- end -}}

{{- define "copyhold.labels" -}}
app.kubernetes.io/name: copyhold
app.kubernetes.io/part-of: copyhold
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "copyhold.image" -}}
{{- if .Values.image.digest -}}
{{ .Values.image.repository }}@{{ .Values.image.digest }}
{{- else -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}
{{- end -}}

{{- define "copyhold.serviceAccountName" -}}
{{ (.Values.serviceAccount).name | default "copyhold" }}
{{- end -}}

{{/*
Not empty if the chart creates roles and bindings. `helm upgrade --reuse-values` can leave the value unset.
*/}}
{{- define "copyhold.rbac" -}}
{{- if ne (toString (.Values.rbac).create) "false" -}}yes{{- end -}}
{{- end -}}

{{/*
Not empty if the controller may impersonate only the listed ServiceAccounts. Values that `helm upgrade --reuse-values` takes from
a release up to 0.7.0 had no limit with `limited: false` and empty lists. Those up to 0.2.0 have neither `impersonation` nor `rbac`.
*/}}
{{- define "copyhold.limited" -}}
{{- $value := .Values.impersonation | default dict -}}
{{- $isReused := or (eq (toString $value.limited) "false") (not (hasKey .Values "rbac")) -}}
{{- $hadNoLimit := and $isReused (not (or $value.limited $value.namespaces $value.serviceAccounts)) -}}
{{- if not (or $hadNoLimit (has "*/*" ($value.serviceAccounts | default list))) -}}yes{{- end -}}
{{- end -}}

{{/*
Not empty if `helm uninstall` runs the Job, which needs a ClusterRoleBinding.
*/}}
{{- define "copyhold.uninstallJob" -}}
{{- if and .Values.uninstall.enabled (include "copyhold.rbac" .) -}}yes{{- end -}}
{{- end -}}

{{- define "copyhold.healthPort" -}}
{{ .Values.healthPort | default 8080 | int }}
{{- end -}}

{{- define "copyhold.admissionPort" -}}
{{ .Values.admission.port | default 9443 | int }}
{{- end -}}

{{/*
The default ServiceAccount of cluster-scoped parents, as NAMESPACE/NAME. Empty if there is none.
*/}}
{{- define "copyhold.defaultServiceAccount" -}}
{{- if .Values.defaultServiceAccount.existing -}}
{{ .Values.defaultServiceAccount.existing }}
{{- else if .Values.defaultServiceAccount.create -}}
{{ .Release.Namespace }}/distributor
{{- end -}}
{{- end -}}

{{/*
The ServiceAccount for the instances of a Template Operator API group, as NAMESPACE/NAME. Empty if there is none. Called with
(list $ .Values.templates "copyhold-templates").
*/}}
{{- define "copyhold.templateAccount" -}}
{{- $root := index . 0 -}}
{{- with (index . 1).serviceAccount -}}
{{- if .existing -}}
{{ .existing }}
{{- else if .create -}}
{{ $root.Release.Namespace }}/{{ index $ 2 }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Not empty if stakater-v1 or stakater-legacy is enabled.
*/}}
{{- define "copyhold.templates" -}}
{{- if or (has "stakater-v1" .Values.families) (has "stakater-legacy" .Values.families) -}}yes{{- end -}}
{{- end -}}

{{/*
The arguments of the controller, as a JSON list.
*/}}
{{- define "copyhold.args" -}}
{{- $args := list "run" -}}
{{- with include "copyhold.defaultServiceAccount" . -}}
{{- $args = append $args (printf "--default-service-account=%s" .) -}}
{{- end -}}
{{- if and (include "copyhold.limited" .) (include "copyhold.rbac" .) -}}
{{- $args = append $args (printf "--may-impersonate=%s/%s" .Release.Namespace (include "copyhold.serviceAccountName" .)) -}}
{{- range (.Values.impersonation).namespaces -}}
{{- $args = append $args (printf "--may-impersonate=%s/*" .) -}}
{{- end -}}
{{- range (.Values.impersonation).serviceAccounts -}}
{{- $args = append $args (printf "--may-impersonate=%s" .) -}}
{{- end -}}
{{- else -}}
{{- $args = append $args "--may-impersonate=*/*" -}}
{{- end -}}
{{- range .Values.allowServiceAccounts -}}
{{- $args = append $args (printf "--allow-service-account=%s" .) -}}
{{- end -}}
{{- $args = append $args (printf "--admission-service=%s/copyhold-admission:443" .Release.Namespace) -}}
{{- $args = append $args (printf "--admission-listen=:%s" (include "copyhold.admissionPort" .)) -}}
{{- if ne (include "copyhold.healthPort" .) "8080" -}}
{{- $args = append $args (printf "--listen=:%s" (include "copyhold.healthPort" .)) -}}
{{- end -}}
{{- if .Values.admission.certManager.enabled -}}
{{- $args = append $args "--admission-certificate=/certificate" -}}
{{- end -}}
{{- if eq (toString .Values.admission.missingTemplate) "warn" -}}
{{- $args = append $args "--admission-missing-template=warn" -}}
{{- end -}}
{{- if (.Values.charts | default dict).allowDigestMismatch -}}
{{- $args = append $args "--allow-chart-digest-mismatch" -}}
{{- end -}}
{{- if eq (toString .Values.tenants) "capsule" -}}
{{- $args = append $args "--tenants=capsule" -}}
{{- end -}}
{{- range .Values.families -}}
{{- $args = append $args (printf "--family=%s" .) -}}
{{- end -}}
{{- if include "copyhold.templates" . -}}
{{- with include "copyhold.templateAccount" (list . .Values.templates "copyhold-templates") -}}
{{- $args = append $args (printf "--template-service-account=%s" .) -}}
{{- end -}}
{{- end -}}
{{- if has "stakater-v2" .Values.families -}}
{{- with include "copyhold.templateAccount" (list . .Values.templatesV2 "copyhold-templates-v2") -}}
{{- $args = append $args (printf "--template-v2-service-account=%s" .) -}}
{{- end -}}
{{- end -}}
{{- if and .Values.families .Values.takeOver -}}
{{- $args = append $args "--take-over" -}}
{{- end -}}
{{- /* `helm upgrade --reuse-values` leaves out the values that the installed release did not have. */ -}}
{{- if and (hasKey .Values "serviceAccountGracePeriod") (ne (int .Values.serviceAccountGracePeriod) 60) -}}
{{- $args = append $args (printf "--service-account-grace-period=%d" (int .Values.serviceAccountGracePeriod)) -}}
{{- end -}}
{{- with .Values.platform -}}
{{- $args = append $args (printf "--platform=%s" .) -}}
{{- end -}}
{{- if and .Values.trustedRoles (not .Values.platform) -}}
{{- fail "trustedRoles has no effect without a platform: remove it, or set platform: eks" -}}
{{- end -}}
{{- range .Values.trustedRoles -}}
{{- $args = append $args (printf "--trusted-role=%s" .) -}}
{{- end -}}
{{- if and .Values.maxTenantTargets (ne (int64 .Values.maxTenantTargets) 50000) -}}
{{- $args = append $args (printf "--max-tenant-targets=%d" (int64 .Values.maxTenantTargets)) -}}
{{- end -}}
{{- if and .Values.maxTemplateSteps (ne (int64 .Values.maxTemplateSteps) 200000000) -}}
{{- $args = append $args (printf "--max-template-steps=%d" (int64 .Values.maxTemplateSteps)) -}}
{{- end -}}
{{- range $name, $default := dict "leaseDuration" "35s" "renewDeadline" "30s" "retryPeriod" "5s" -}}
{{- $value := get ($.Values.leaderElection | default dict) $name | default $default -}}
{{- if ne $value $default -}}
{{- $args = append $args (printf "--leader-election-%s=%s" (kebabcase $name) $value) -}}
{{- end -}}
{{- end -}}
{{- with (.Values.permits).keepFor -}}
{{- $args = append $args (printf "--permit-keep-for=%s" .) -}}
{{- end -}}
{{- with (.Values.notifications).clusterName -}}
{{- $args = append $args (printf "--cluster-name=%s" .) -}}
{{- end -}}
{{- with include "copyhold.console.url" . -}}
{{- $args = append $args (printf "--console-url=%s" .) -}}
{{- end -}}
{{- range (.Values.notifications).secrets -}}
{{- $args = append $args (printf "--notification-secret=%s" .) -}}
{{- end -}}
{{- if ne .Values.log.level "info" -}}
{{- $args = append $args (printf "--log-level=%s" .Values.log.level) -}}
{{- end -}}
{{- concat $args .Values.extraArgs | toJson -}}
{{- end -}}

{{/*
The resources of a container as JSON. Called with (list resources limit), where the limit replaces an empty memory limit.
*/}}
{{- define "copyhold.resources" -}}
{{- $resources := deepCopy (index . 0 | default dict) -}}
{{- if eq (toString ($resources.limits).memory) "" -}}
{{- $_ := set $resources.limits "memory" (index . 1) -}}
{{- end -}}
{{- toJson $resources -}}
{{- end -}}

{{/*
RBAC rules for a list of kinds. Called with (list kinds verbs), where a kind is {apiGroup, resources}.
*/}}
{{- define "copyhold.rules" -}}
{{- $verbs := index . 1 -}}
{{- range index . 0 }}
- apiGroups: [{{ .apiGroup | quote }}]
  resources: {{ toJson .resources }}
  verbs: {{ toJson $verbs }}
{{- end }}
{{- end -}}

{{/*
The annotations that point to the runbook of an alert. Called with (list $ "CopyholdDown").
*/}}
{{- define "copyhold.runbook" -}}
{{- $anchor := index . 1 | lower -}}
runbook: docs/guides/monitoring.md#{{ $anchor }}
{{- with (index . 0).Values.prometheusRule.runbookUrl }}
runbook_url: {{ printf "%s#%s" . $anchor | quote }}
{{- end }}
{{- end -}}
