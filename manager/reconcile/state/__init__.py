"""The stage "state": the inventory of a parent, and what a replica remembers between its reconciles."""
