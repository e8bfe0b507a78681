apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-cluster
data:
  version: {{ .Capabilities.KubeVersion.Version | quote }}
{{- if .Capabilities.APIVersions.Has "copyhold.dev/v1alpha1" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-discovered
data:
  api: copyhold.dev/v1alpha1
{{- end }}
