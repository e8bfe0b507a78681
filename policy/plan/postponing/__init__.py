"""Turns a write of the decision table into a wait. Each module has one cause."""
