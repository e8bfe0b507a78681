"""The stage "plan": chooses one verb and one reason for each target, and orders the writes. `decide.py` has the table."""
