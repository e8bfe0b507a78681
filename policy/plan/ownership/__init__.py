"""Decides whose object a target is."""
