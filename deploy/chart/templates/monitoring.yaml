{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: copyhold
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "copyhold.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: copyhold
      app.kubernetes.io/component: metrics
      app.kubernetes.io/instance: {{ .Release.Name }}
  endpoints:
  - port: health
    path: /metrics
    interval: {{ .Values.serviceMonitor.interval }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: copyhold
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "copyhold.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
  - name: copyhold
    rules:
    - alert: CopyholdAccessOverdue
      expr: max(copyhold_overdue_permits) > 0
      for: 1m
      labels:
        severity: critical
      annotations:
        summary: Access that a permit gave is still there although its time is over.
        description: >-
          kubectl get resourcepermits -A shows which; the condition of the permit says what keeps it (RevocationIncomplete: a foreign finalizer,
          or a kind that is missing in permits.kinds). If no permit is listed, it was deleted and a target remains: search the controller's
          log for "target of a deleted permit".
    - alert: CopyholdDown
      expr: sum(copyhold_leases_held) < 4 or absent(copyhold_leases_held)
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: No replica of the manager looks after some or all parents.
        description: Access does not end, and finalizers hold namespaces that are being deleted, until a replica runs.
    - alert: CopyholdParentNotReady
      expr: max by (kind, namespace, name) (copyhold_parent_condition{condition="Ready"}) == 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} has not been Ready for 15 minutes." | quote }}
        description: Its condition Ready says why, and what to do.
    - alert: CopyholdRemovalsHeld
      expr: sum by (kind) (copyhold_prune_blocked) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: Removals wait for a confirmation.
        description: More would go than the delete budget allows; the condition of the parent says how to confirm.
    - alert: CopyholdNotificationsDelayed
      expr: >-
        max by (receiver) (copyhold_notification_delay_seconds) > 300
        or min by (receiver) (copyhold_notification_secret_valid) == 0
        or sum by (receiver) (rate(copyhold_notifications_total{result="not_stored"}[3m])) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: {{ "Notifications about permits do not reach the receiver {{ $labels.receiver }}." | quote }}
        description: Check the receiver and its Secret. The controller's log names the cause.
    - alert: CopyholdNotificationsUndelivered
      expr: >-
        max by (receiver) (copyhold_notifications_rejected) > 0
        or sum by (receiver) (increase(copyhold_notifications_total{result=~"dropped|unverified"}[1h])) > 0
      labels:
        severity: warning
      annotations:
        summary: {{ "Copyhold has stopped sending some notifications to the receiver {{ $labels.receiver }}." | quote }}
        description: >-
          The receiver rejected a message, the outbox was full, or a permit failed verification. The controller's log names the permit.
    - alert: CopyholdClockSkew
      expr: max(abs(copyhold_clock_skew_seconds)) > 10
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: The clock of the manager's host differs from the API server's.
        description: Permits end by the API server's time; logs and metrics of this host are off by as much.
{{- end }}
