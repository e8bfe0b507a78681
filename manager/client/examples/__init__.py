"""Reads example folders, for `copyhold test`, `up --load` and `plan`."""
