"""Helpers that know nothing of parents or targets: child processes, long loops and YAML output."""
