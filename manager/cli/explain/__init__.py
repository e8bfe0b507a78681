"""`copyhold explain`."""
