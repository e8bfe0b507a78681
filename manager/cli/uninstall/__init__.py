"""`copyhold uninstall`."""
