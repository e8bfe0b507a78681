"""`copyhold confirm`."""
