"""Builds the snapshot of a permit: the rendered targets, their dry run and the permissions that they grant."""
