"""`copyhold render`."""
