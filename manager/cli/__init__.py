"""The `copyhold` commands. No other package imports click."""
