"""Runs the controller's reconciler once, for an owner of any custom kind. `manager/api.py` is the public interface."""
