"""The Kubernetes API client: credentials, discovery, requests, watches and errors."""
