"""The phases of a permit, and the transitions between them."""
