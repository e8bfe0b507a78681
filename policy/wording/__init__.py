"""Formats lists and causes, for the messages of all stages."""
