"""The rotation of generated Secrets on request, and their saved previous versions."""
