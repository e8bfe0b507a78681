"""Pulls and caches Helm charts, and renders them with the helm binary."""
