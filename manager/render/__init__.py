"""Renders groups and their inputs to manifests in worker processes. Every worker imports this file, so it stays empty."""
