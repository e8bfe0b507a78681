"""Summarizes a parent's status for the commands and the web console."""
