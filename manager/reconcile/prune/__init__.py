"""The stage "prune": executes the removals that pass the gates, and ends withdrawn access. Start at `step.py`."""
