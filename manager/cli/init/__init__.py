"""`copyhold init`."""
