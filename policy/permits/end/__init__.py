"""How the access of a permit ends, and what can outlast it."""
