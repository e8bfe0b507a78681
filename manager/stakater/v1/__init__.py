"""Template Operator v1 and its predecessor, the legacy API group."""
