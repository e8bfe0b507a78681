apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata:
  name: alert-rules
spec:
  tenantSelector:
    matchLabels:
      alerts: standard
  serviceAccount: {name: alert-rules}
  resources:
  # Prometheus evaluates the braces in this group, so Copyhold must not.
  - name: rules
    engine: none
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: alert-rules
      data:
        pods.yaml: |
          groups:
          - name: pods
            rules:
            - alert: PodRestarts
              expr: increase(kube_pod_container_status_restarts_total[15m]) > 3
              annotations:
                summary: "{{ $labels.pod }} restarted {{ $value | humanize }} times"
  # This group uses Jinja2, the default. A raw block protects the one value that Alertmanager evaluates.
  - name: routing
    targets:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: alert-routing
      data:
        channel: "#alerts-{{ tenant.metadata.name }}"
        title: "{{ namespace.metadata.name }}: {% raw %}{{ .CommonLabels.alertname }}{% endraw %}"
