"""What an installation of a release has stored: an offer, a permit without an end, a rotation, and data that stays."""
