"""The output formats of `copyhold plan`."""
