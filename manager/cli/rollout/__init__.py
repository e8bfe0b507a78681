"""`copyhold rollout`."""
