"""The read-only analysis behind `copyhold plan` and `copyhold explain`."""
