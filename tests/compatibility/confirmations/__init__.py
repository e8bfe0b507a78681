"""An offer, deletions that wait for a confirmation, and an exception, as a release has stored them."""
