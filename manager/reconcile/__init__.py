"""One reconcile of one parent: plan, record in the inventory, apply, and write the status."""
