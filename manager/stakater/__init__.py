"""Implements the APIs of Stakater's Template Operator (legacy, v1 and v2): rendering, reconciling, admission and metrics."""
