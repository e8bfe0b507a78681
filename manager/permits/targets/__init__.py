"""The reads and writes of targets that differ for a permit. The planner and the executor reach them through `target_hooks.py`."""
