"""The reconciler hooks for v1 and legacy instances."""

from manager.reconcile.hooks import Hooks
from manager.stakater.v1.adopt import adopt
from manager.stakater.v1.finalize import finalize
from manager.stakater.v1.report import report

HOOKS = Hooks(report, finalize, adopt)
"""They write Template Operator's status format, leave owned objects to garbage collection, and adopt its leftovers."""
