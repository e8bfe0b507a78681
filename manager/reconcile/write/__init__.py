"""The stage "write": records the targets of a plan, and sends its requests. Start at `step.py`."""
