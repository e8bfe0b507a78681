"""Assembles a process from the controller, its reconcilers, webhooks, Leases and telemetry."""
