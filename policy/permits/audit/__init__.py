"""The audit trail, the access report and the API server's audit log."""
