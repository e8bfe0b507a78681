"""Decisions as pure, synchronous functions. This package uses no clock, network or files.

This package is internal. The public API is `copyhold`.
"""
