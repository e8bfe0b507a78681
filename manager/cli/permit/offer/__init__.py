"""`copyhold permit offer`."""
