"""Kubernetes value types: quantities, timestamps, conditions and JSONPath."""
