"""The stage "report": builds and saves the status of a parent. Start at `step.py`."""
