"""The commands of `copyhold permit` and `kubectl permit`."""
