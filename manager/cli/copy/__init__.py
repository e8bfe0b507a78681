"""`copyhold copy`."""
