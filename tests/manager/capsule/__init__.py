"""Tests of `manager.client.capsule`."""
