"""`copyhold permit activity`."""
