{{- $ca := genCA .Release.Name 365 }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-keys
data:
  token: {{ randAlphaNum 32 | b64enc | quote }}
  ca.crt: {{ $ca.Cert | b64enc | quote }}
  ca.key: {{ $ca.Key | b64enc | quote }}
