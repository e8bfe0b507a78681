"""The controller and the CLI. This is the only package that uses the clock, files and the cluster.

This package is internal. The public API is `copyhold`.
"""
