"""The output formats of `copyhold plan`."""

from copyhold.manager.cli.plan_output.structured import document
from copyhold.manager.cli.plan_output.targets import PlanLine
from copyhold.manager.cli.plan_output.text import lines

__all__ = ["PlanLine", "document", "lines"]
