"""Runs the controller's planner read-only: on a cluster, on files, or on a cluster with files laid over it."""

from collections.abc import Collection, Iterable, Sequence
from contextlib import nullcontext
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.cached_objects import gather
from copyhold.manager.client.planner.parent_plan import COLLECTED, ParentPlan
from copyhold.manager.client.planner.plan_report import PlanReport
from copyhold.manager.client.planner.planner import Planner, acting, plan_context
from copyhold.manager.client.planner.predicted_cluster import Foresight
from copyhold.manager.client.planner.predicted_writes import Aftermath
from copyhold.manager.client.planner.secret_values import authors, without_secrets
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.dryrun.preview import no_preview

__all__ = ["COLLECTED", "Inventories", "Planner", "acting", "plan", "plan_context", "plan_parents", "select_parents"]

MAX_ROUNDS = 10
"""How often a parent is planned. Parents that copy each other's targets may never come to rest."""

UNSETTLED = "the plan may be incomplete, because other parents keep changing its sources or targets"


async def plan(planner: Planner, names: Sequence[str] = (), *, without: Collection[Key] = ()) -> tuple[PlanReport, ...]:
    """Plan all parents, or those in `names` (`KIND/NAME`, `KIND/NAMESPACE/NAME`), sorted by kind, namespace and name.

    A parent is planned again if a later one changes its sources or targets. The parents in `without` are not planned.
    Raises a Problem if parents, tenants or namespaces cannot be read, and Invalid for a name that matches no parent.
    """
    planner.progress("reading parents, tenants and namespaces")
    cache = await gather(planner.reader, planner.settings, planner.omit)
    with planner.listed.kept() if planner.listed else nullcontext():
        parents = (parent for parent in cache.parents.values() if parent.ref.key not in without)
        reports = await plan_parents(planner, cache, select_parents(parents, names or planner.default_names))
        return tuple(without_secrets(reports, await _stored_authors(planner, cache, reports)))


async def _stored_authors(planner: Planner, cache: Cache, reports: Sequence[PlanReport]) -> Sequence[PlanReport]:
    """The renderings of the parents that wrote the old values, without the files and deletions."""
    uids = authors(reports)
    if uids and planner.given is not None and planner.given.keys:
        planner, reports = replace(planner, reader=planner.given.before), ()
        cache = await gather(planner.reader, planner.settings, planner.omit)
    uids -= {report.parent.uid for report in reports}
    parents = select_parents((parent for parent in cache.parents.values() if parent.uid in uids), ())
    return (*reports, *await plan_parents(replace(planner, preview=no_preview), cache, parents))


async def plan_parents(planner: Planner, cache: Cache, wanted: Sequence[Parent]) -> tuple[PlanReport, ...]:
    """Plan these parents of the cache. The result may contain values from Secrets."""
    inventory = Inventories(planner.reader, cache)
    aftermath = Aftermath()
    reports: dict[str, PlanReport] = {}
    due = wanted
    for _ in range(MAX_ROUNDS):
        outdated = set[str]()
        for number, parent in enumerate(due, 1):
            planner.progress(f"{number} of {len(due)}: {parent}")
            planning = ParentPlan(planner, Foresight(planner.reader, cache, inventory, aftermath, parent.uid), parent)
            reports[parent.uid] = report = await planning.report()
            outdated.discard(parent.uid)
            if not planner.only_renders:
                outdated |= aftermath.add(report, planning.sources)
        # The next parents of an object must take it before its old parent is planned again.
        due = sorted(
            (parent for parent in wanted if parent.uid in outdated), key=lambda each: bool(aftermath.transfers[each.uid])
        )
    for parent in due:
        reports[parent.uid] = replace(reports[parent.uid], warnings=(*reports[parent.uid].warnings, UNSETTLED))
    return tuple(reports.values())


def select_parents(found: Iterable[Parent], names: Sequence[str]) -> list[Parent]:
    """The named parents, or all if there are no names, sorted. Raises Invalid for a name that matches no parent."""
    # Permits have their own preview, because the values of Secrets cannot be known from the permit alone.
    lasting = (parent for parent in found if not parent.traits.temporary)
    ordered = sorted(lasting, key=lambda parent: (parent.kind.kind, parent.namespace, parent.name))
    if not names:
        return ordered
    fits = {name: [parent for parent in ordered if _is_named(parent, name)] for name in names}
    for name, fitting in fits.items():
        if not fitting:
            raise Invalid(Reason.INVALID, f"{name}: no such parent: write KIND/NAME, as in {_example(ordered)}")
    return [parent for parent in ordered if any(parent in fitting for fitting in fits.values())]


def _is_named(parent: Parent, text: str) -> bool:
    word, _, rest = text.partition("/")
    return parent.kind.is_called(word) and rest in (parent.name, f"{parent.namespace}/{parent.name}")


def _example(ordered: Sequence[Parent]) -> str:
    known = [f"{parent.kind.kind}/{parent.name}" for parent in ordered[:3]]
    return " or ".join(known) if known else "GlobalTenantResource/baseline (there are no parents)"
