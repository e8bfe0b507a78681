{{- with .Values.admission.certManager }}
{{- if .enabled }}
{{- if not .issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: copyhold-admission
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "copyhold.labels" $ | nindent 4 }}
spec:
  selfSigned: {}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: copyhold-admission
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "copyhold.labels" $ | nindent 4 }}
spec:
  secretName: copyhold-admission-certificate
  duration: {{ .duration }}
  renewBefore: {{ .renewBefore }}
  dnsNames:
  - copyhold-admission.{{ $.Release.Namespace }}.svc
  - copyhold-admission.{{ $.Release.Namespace }}.svc.cluster.local
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Always
  issuerRef:
    {{- .issuerRef | default (dict "name" "copyhold-admission" "kind" "Issuer") | toYaml | nindent 4 }}
{{- end }}
{{- end }}
