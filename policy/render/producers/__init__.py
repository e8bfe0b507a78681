"""Relates a recorded target to the Tenants, namespaces and items for which it was rendered."""
