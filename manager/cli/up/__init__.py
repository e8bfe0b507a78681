"""`copyhold up`."""
