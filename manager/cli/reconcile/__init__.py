"""`copyhold reconcile`."""
