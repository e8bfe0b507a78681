"""`copyhold delete`."""
