"""Which notifications are sent, and their formats."""
