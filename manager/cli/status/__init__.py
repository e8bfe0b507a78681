"""`copyhold status`."""
