"""Previews what a write would change, on an API server or on a folder of manifests."""
