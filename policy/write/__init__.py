"""The stage "write": builds an apply, and decides what follows its rejection."""
