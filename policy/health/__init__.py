"""Judges the health of live objects."""
