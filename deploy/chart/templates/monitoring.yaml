{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: copyhold
  namespace: {{ .Release.Namespace | quote }}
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
    {{- /* Otherwise Prometheus replaces the namespace of a parent or permit with that of the controller. */}}
    honorLabels: true
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: copyhold
  namespace: {{ .Release.Namespace | quote }}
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
        summary: A permit has ended, but its access is not revoked.
        description: >-
          Run `kubectl get resourcepermits -A`. The message of the permit names the object that still grants access. If no
          permit is overdue, search the controller's log for "target of a deleted permit".
        {{- include "copyhold.runbook" (list . "CopyholdAccessOverdue") | nindent 8 }}
    - alert: CopyholdDown
      expr: sum(copyhold_leases_held) < 4 or absent(copyhold_leases_held)
      for: 2m
      labels:
        severity: critical
      annotations:
        summary: The Copyhold controller is not reconciling some or all resources.
        description: >-
          Until a replica runs, permits do not end, drift is not repaired, and finalizers block the deletion of namespaces.
          Check the Pods of the Deployment copyhold.
        {{- include "copyhold.runbook" (list . "CopyholdDown") | nindent 8 }}
    - alert: CopyholdReplicaUnhealthy
      expr: min by (check) (copyhold_health_check{check!~"webhook|certificate"}) == 0
      for: 2m
      labels:
        severity: warning
      annotations:
        summary: {{ "A replica of Copyhold fails the health check {{ $labels.check }}." | quote }}
        description: >-
          The replica cannot do its work. Search the controller's log for "health check failed", which names the cause.
        {{- include "copyhold.runbook" (list . "CopyholdReplicaUnhealthy") | nindent 8 }}
    - alert: CopyholdReplicaStuck
      expr: min by (check) (min_over_time(copyhold_health_check{check=~"tasks|workers"}[15m])) == 0
      labels:
        severity: warning
      annotations:
        summary: {{ "A replica of Copyhold needed a restart because of the health check {{ $labels.check }}." | quote }}
        description: >-
          This is a bug in Copyhold. Please report it with the output of `kubectl logs --previous`.
        {{- include "copyhold.runbook" (list . "CopyholdReplicaStuck") | nindent 8 }}
    - alert: CopyholdWatchDown
      expr: sum by (resource) (copyhold_watches_down{cause="unavailable"}) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ "Copyhold cannot watch {{ $labels.resource }}." | quote }}
        description: >-
          Copyhold notices changes of these objects late. Search the controller's log for "watch interrupted".
        {{- include "copyhold.runbook" (list . "CopyholdWatchDown") | nindent 8 }}
    - alert: CopyholdWebhookFailing
      expr: >-
        min(copyhold_health_check{check=~"webhook|certificate"}) == 0
        or sum(rate(copyhold_webhook_requests_total{result="error"}[3m])) > 0
      for: 5m
      labels:
        severity: critical
      annotations:
        summary: Copyhold's admission webhook fails, or its certificate or configuration is invalid.
        description: >-
          Users may be unable to request, review or end permits. The controller's log names the cause.
        {{- include "copyhold.runbook" (list . "CopyholdWebhookFailing") | nindent 8 }}
    {{- /* Seven days, or less if cert-manager renews the certificate later than two weeks before it expires. */}}
    {{- $seconds := 604800 }}
    {{- if .Values.admission.certManager.enabled }}
    {{- $seconds = .Values.admission.certManager.renewBefore | trimSuffix "h" | atoi | mul 1800 | min $seconds }}
    {{- end }}
    - alert: CopyholdCertificateExpiring
      expr: min(copyhold_webhook_certificate_expiry_timestamp_seconds > 0) - time() < {{ $seconds }}
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: The certificate of Copyhold's admission webhook was not renewed, and expires soon.
        description: >-
          After it has expired, users cannot request, review or end permits. Check cert-manager, or the controller's log.
        {{- include "copyhold.runbook" (list . "CopyholdCertificateExpiring") | nindent 8 }}
    - alert: CopyholdParentNotReady
      expr: max by (kind, namespace, name) (copyhold_parent_condition{condition="Ready"}) == 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} has not been Ready for 15 minutes." | quote }}
        description: >-
          Run `kubectl describe` on the resource. The message of its Ready condition names the cause.
        {{- include "copyhold.runbook" (list . "CopyholdParentNotReady") | nindent 8 }}
    - alert: CopyholdRolloutStalled
      expr: max by (kind, namespace, name) (copyhold_rollout_deadline_timestamp_seconds) < time()
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ "The rollout of {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} makes no progress." | quote }}
        description: >-
          Its wave has neither passed nor failed in time. Run `copyhold rollout status` to see what it waits for.
        {{- include "copyhold.runbook" (list . "CopyholdRolloutStalled") | nindent 8 }}
    - alert: CopyholdPermitTemplateNotReady
      expr: max by (kind, namespace, name) (copyhold_permit_template_ready) == 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: {{ "{{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} refuses every request for a permit." | quote }}
        description: >-
          Run `kubectl describe` on the template. The message of its Ready condition names the cause.
        {{- include "copyhold.runbook" (list . "CopyholdPermitTemplateNotReady") | nindent 8 }}
    {{- /* max_over_time keeps the alert firing after a restart of the replica. */}}
    - alert: CopyholdTargetsLeftBehind
      expr: time() - max by (kind) (max_over_time(copyhold_targets_left_behind_timestamp_seconds[1h])) < 3600
      labels:
        severity: warning
      annotations:
        summary: {{ "A {{ $labels.kind }} has left objects behind that it could not prune." | quote }}
        description: >-
          These objects may still grant access, and they stay after this alert ends. Run
          `kubectl get events -A --field-selector reason=TargetsLeftBehind`, and follow the Event.
        {{- include "copyhold.runbook" (list . "CopyholdTargetsLeftBehind") | nindent 8 }}
    - alert: CopyholdRevocationPending
      expr: max by (kind, namespace, name, subject) (copyhold_revocation_pending) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: {{ "{{ $labels.subject }} keeps access that {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} has withdrawn." | quote }}
        description: >-
          Run `kubectl describe` on the resource. Its RevocationPending condition names the bindings, the cause and the remedy.
        {{- include "copyhold.runbook" (list . "CopyholdRevocationPending") | nindent 8 }}
    - alert: CopyholdRestartPending
      expr: max by (kind, namespace, name) (copyhold_parent_condition{condition="RestartPending"}) == 1
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: {{ "Pods keep old data that {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }} has replaced." | quote }}
        description: >-
          Run `kubectl describe` on the resource. Its RestartPending condition names the workloads, the cause and the remedy.
        {{- include "copyhold.runbook" (list . "CopyholdRestartPending") | nindent 8 }}
    - alert: CopyholdRemovalsHeld
      expr: sum by (kind) (copyhold_prune_blocked) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: The removal of objects waits for a confirmation.
        description: >-
          A resource would exceed its delete budget, or delete an object that needs a confirmation. Check that this is
          intended, then confirm it as its PruneBlocked condition describes.
        {{- include "copyhold.runbook" (list . "CopyholdRemovalsHeld") | nindent 8 }}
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
        {{- include "copyhold.runbook" (list . "CopyholdNotificationsDelayed") | nindent 8 }}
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
        {{- include "copyhold.runbook" (list . "CopyholdNotificationsUndelivered") | nindent 8 }}
    - alert: CopyholdClockSkew
      expr: max(abs(copyhold_clock_skew_seconds)) > 10
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: The controller's clock differs from the API server's clock by more than 10 seconds.
        description: >-
          Permits follow the API server's clock, but the controller's log timestamps are wrong. Check time synchronization on
          the nodes.
        {{- include "copyhold.runbook" (list . "CopyholdClockSkew") | nindent 8 }}
{{- end }}
{{- with .Values.grafanaDashboard }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: copyhold-dashboard
  namespace: {{ .namespace | default $.Release.Namespace | quote }}
  labels:
    {{- merge (include "copyhold.labels" $ | fromYaml) (dig "labels" (dict "grafana_dashboard" "1") .) | toYaml | nindent 4 }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  copyhold.json: {{ $.Files.Get "dashboards/copyhold.json" | toJson }}
{{- end }}
{{- end }}
