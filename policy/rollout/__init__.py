"""Decides when a change reaches each unit of a parent with `spec.rollout`."""
