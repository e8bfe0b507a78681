"""What a pass over an instance of version 1, or of the legacy group, does in its own way."""

from manager.reconcile.hooks import Course
from manager.stakater.v1.adopt import inherit
from manager.stakater.v1.finalize import take_down
from manager.stakater.v1.report import report

COURSE = Course(report, take_down, inherit)
"""Its status in the words of its documents, an end that leaves to garbage collection what the instance controls, and what the
original has left."""
