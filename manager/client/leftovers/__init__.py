"""Finds and unlocks the objects that deleted parents have left, for `release`, `uninstall`, `status` and `confirm`."""
