"""Reads what needs a person, and sends their decisions, for the commands and the web console."""
