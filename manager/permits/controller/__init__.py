"""The reconciler of ResourcePermits and the status loop of permit templates."""
