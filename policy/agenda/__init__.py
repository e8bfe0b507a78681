"""The order of work in one reconcile. docs/architecture.md has the diagram."""
