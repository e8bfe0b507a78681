"""The Kubernetes API types of Copyhold: models, kinds, CRDs, reasons and errors. Imports no other Copyhold package.

This package is internal. The public API is `copyhold`.
"""
