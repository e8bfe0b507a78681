{{/*
The URL of the console, without a trailing slash. Empty if the console is disabled.
*/}}
{{- define "copyhold.console.url" -}}
{{- if (.Values.console).enabled -}}
{{- $url := .Values.console.externalUrl | default "" | trimSuffix "/" -}}
{{- if not (and (regexMatch `^https://([a-z0-9]+((-+|\.)[a-z0-9]+)*|\[[0-9a-f:]+\])(:[0-9]+)?$` $url) (include "copyhold.console.port" $url)) -}}
{{- fail "console.externalUrl: set it to the URL that users open, in lower case and without a path, such as https://permits.example.com" -}}
{{- end -}}
{{- $url -}}
{{- end -}}
{{- end -}}

{{/*
The port of a URL. Empty if the text is not a valid https URL.
*/}}
{{- define "copyhold.console.port" -}}
{{- $pattern := `^https://(?:[\w.-]+|\[[0-9a-fA-F:]+\])(?::([1-9][0-9]{0,4}))?(?:/[^\s?#]*)?$` -}}
{{- if regexMatch $pattern . -}}
{{- $port := regexReplaceAll $pattern . "${1}" | default "443" | atoi -}}
{{- if le $port 65535 -}}{{ $port }}{{- end -}}
{{- end -}}
{{- end -}}

{{/*
The labels of the console's Pods. The name differs from the controller's, because the controller's NetworkPolicy selects by it.
*/}}
{{- define "copyhold.console.selector" -}}
app.kubernetes.io/name: copyhold-console
app.kubernetes.io/component: console
{{- end -}}

{{- define "copyhold.console.metadata" -}}
name: copyhold-console
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- merge (include "copyhold.console.selector" . | fromYaml) (include "copyhold.labels" . | fromYaml) | toYaml | nindent 2 }}
{{- end -}}
