"""`copyhold rbac`."""
