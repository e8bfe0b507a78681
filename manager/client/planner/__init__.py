"""Runs the controller's planner read-only, for the commands, the console and the library."""
