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
---
# The CA keeps its key, so a renewal of either certificate does not change what the API server must trust.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: copyhold-admission-ca
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "copyhold.labels" $ | nindent 4 }}
spec:
  isCA: true
  commonName: copyhold-admission-ca
  secretName: copyhold-admission-ca
  duration: 87600h
  privateKey:
    algorithm: ECDSA
    size: 256
    rotationPolicy: Never
  issuerRef:
    kind: Issuer
    name: copyhold-admission
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: copyhold-admission-ca
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "copyhold.labels" $ | nindent 4 }}
spec:
  ca:
    secretName: copyhold-admission-ca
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
  secretName: copyhold-admission-tls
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
    {{- .issuerRef | default (dict "name" "copyhold-admission-ca" "kind" "Issuer") | toYaml | nindent 4 }}
{{- end }}
{{- end }}
