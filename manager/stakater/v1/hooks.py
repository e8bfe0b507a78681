"""The reconciler hooks for v1 and legacy instances."""

from manager.reconcile.hooks import Hooks
from manager.stakater.v1.adopt import adopt
from manager.stakater.v1.finalize import finalize
from manager.stakater.v1.report import report

HOOKS = Hooks(report, finalize, adopt)
"""Its status in the words of its documents, an end that leaves to garbage collection what the instance controls, and what the
original has left."""
