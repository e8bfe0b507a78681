"""Keeps the random values, keys and certificates of charts and Go templates (ADR 47)."""
