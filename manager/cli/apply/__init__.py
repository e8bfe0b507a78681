"""`copyhold apply`. The commands `copy`, `delete`, `reconcile` and `permit offer` build on it."""
