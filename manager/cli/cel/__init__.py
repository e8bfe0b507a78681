"""`copyhold cel`."""
