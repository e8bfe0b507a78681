{{- if (.Values.console).enabled }}
{{- $ingress := .Values.console.ingress | default dict }}
{{- $route := .Values.console.httpRoute | default dict }}
{{- $host := (include "copyhold.console.url" . | urlParse).hostname }}
{{- if and $ingress.enabled $route.enabled }}
{{- fail "console.ingress and console.httpRoute are both enabled: disable one of them" }}
{{- end }}
{{- if and (or $ingress.enabled $route.enabled) (regexMatch `^[0-9.]+$|:` $host) }}
{{- fail "console.externalUrl: an Ingress or HTTPRoute cannot match an IP address: use a DNS name" }}
{{- end }}
{{- if $ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "copyhold.console.metadata" . | nindent 2 }}
  {{- with $ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecretName }}
  tls:
  - hosts: [{{ quote $host }}]
    secretName: {{ quote . }}
  {{- end }}
  rules:
  - host: {{ quote $host }}
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service:
            name: copyhold-console
            port:
              number: 80
{{- else if $route.enabled }}
{{- if not $route.parentRefs }}
{{- fail "console.httpRoute.parentRefs: name the HTTPS listener of a Gateway, such as [{name: public, namespace: gateways, sectionName: https}]" }}
{{- end }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- include "copyhold.console.metadata" . | nindent 2 }}
  {{- with $route.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs:
  {{- toYaml $route.parentRefs | nindent 2 }}
  hostnames: [{{ quote $host }}]
  rules:
  - backendRefs:
    - name: copyhold-console
      port: 80
{{- end }}
{{- end }}
