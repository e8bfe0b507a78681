"""The stage "prune": decides whether the removal of a target may happen now. `gates.py` has the table of the gates."""
