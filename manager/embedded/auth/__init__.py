"""Authentication, impersonation and RBAC authorization in the embedded API server."""
