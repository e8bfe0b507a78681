"""Tests of `manager.capsule`."""
