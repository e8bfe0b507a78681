"""HTTP and TLS. This package knows nothing about Kubernetes."""
