"""Validates permits, permit templates and their parameters."""
