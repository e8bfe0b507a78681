"""Derives the RBAC permissions that the ServiceAccount of a parent or a permit template needs."""
