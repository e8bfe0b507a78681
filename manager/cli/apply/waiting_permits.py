"""Warns of the permits that have not started when `copyhold apply` changes their template."""

from collections.abc import Sequence

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.client.planner.cached_objects import objects_of
from copyhold.policy.permits.approval.template_edits import edit_warnings, template_digest


async def waiting_permit_warnings(session: Session, parents: Sequence[Parent]) -> list[str]:
    """One warning for each request that the change ends, and for each booking that keeps its snapshot."""
    warnings: list[str] = []
    for template in (each for each in parents if not each.kind.is_parent):
        live = await session.read(template)
        if live is None or template_digest(live.object["spec"]) == template_digest(template.object["spec"]):
            continue
        try:
            permits = await objects_of(session.planner_for([template]).reader, KIND)
        except Problem as problem:
            warnings.append(f"{template}: cannot check which of its permits have not started: {problem}")
        else:
            warnings += edit_warnings(template, (Parent(KIND, each) for each in permits))
    return warnings
