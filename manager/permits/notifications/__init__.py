"""Outgoing webhooks for the transitions of permits (docs/notifications.md)."""
