"""Installs Copyhold's CRDs and admission policies, uninstalls them, and unlocks orphaned objects."""
