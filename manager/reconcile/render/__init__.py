"""The stage "render": computes the desired targets from the groups and their sources."""
