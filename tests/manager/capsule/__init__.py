"""Tests of `manager.cli.import_capsule`."""
