"""Watches, cache, work queue and workers. The controller calls the reconciler that is registered for a parent's kind."""
