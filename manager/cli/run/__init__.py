"""`copyhold run`."""
