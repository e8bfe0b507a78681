"""Helpers that know nothing of parents or targets: child processes, long loops, caches, text encodings and YAML."""
