"""Validates CRDs, and prunes, defaults and validates custom resources."""
