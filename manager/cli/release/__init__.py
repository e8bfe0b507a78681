"""`copyhold release`."""
