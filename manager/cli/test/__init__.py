"""`copyhold test`."""
