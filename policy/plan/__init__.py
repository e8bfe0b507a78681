"""Chooses one verb and one reason for each target, and orders the writes."""
