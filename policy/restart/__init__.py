"""The rules of `policy.restart`: when workloads restart, which ones, and what the target reports meanwhile."""
