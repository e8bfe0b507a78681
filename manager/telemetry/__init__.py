"""Logs, Prometheus metrics, Kubernetes Events and health probes."""
