"""The requests for each verb. `executor.py` calls them."""
