"""The cluster as the user of a command sees it."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.chart_instances import chart_instances, is_affected
from copyhold.manager.cli.apply.readers import UserView
from copyhold.manager.cli.apply.rules.field_managers import after_apply
from copyhold.manager.cli.plan.claims import with_claims
from copyhold.manager.cli.plan.effects import only_effects
from copyhold.manager.cli.plan.order_risks import with_order_risks
from copyhold.manager.cli.plan.restarts import with_restarts
from copyhold.manager.client.planner.plan import plan
from copyhold.manager.client.planner.plan_report import Omission, OrderRisk, PlanReport, is_settled
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.dryrun.folder import Folder, openapi
from copyhold.manager.dryrun.overlay import Overlay
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.render.coercion import Schemas


@value_class
class Session:
    """A connection, and a planner that has the controller's settings."""

    cluster: ApiCluster
    planner: Planner

    @property
    def server(self) -> str:
        """The host of the API server."""
        return self.cluster.client.endpoint.host

    def planner_for(self, parents: Sequence[Parent], files: Folder | None = None) -> Planner:
        """The planner for the cluster with these files. Namespaced parents need no cluster-wide permission."""
        files = files or Folder()
        homes = {parent.namespace for parent in parents}
        if "" in homes:  # a cluster-scoped parent needs all namespaces
            homes = set()
        reader = UserView(Overlay(self.cluster, files, self.planner.listed, after_apply), homes)
        return replace(self.planner, reader=reader, schemas=Schemas(self.cluster.get_raw, fallback=Schemas(openapi(files))))

    async def read(self, parent: Parent) -> Parent | None:
        """The current version of a parent or permit template."""
        resource = await self.cluster.resource(parent.kind.api_version, parent.kind.kind)
        found = await self.planner.reader.get(resource, parent.namespace, parent.name)
        return None if found is None else Parent(parent.kind, found)

    async def records(self, parent: Parent) -> Mapping[Key, Record]:
        """The inventory. Raises a Problem if it cannot be read."""
        return await Inventories(self.planner.reader, Cache()).of(parent) if parent.kind.lower else {}


@value_class
class Forecast:
    """The plans of the given parents, and what the change causes in others. `unknown` has those whose Tenant cannot be read."""

    reports: Sequence[PlanReport]
    omissions: Sequence[Omission]
    unknown: Sequence[PlanReport]
    risks: Sequence[tuple[Parent, OrderRisk]]  # they are not in `reports`, because the command avoids them


async def _plan_affected(planner: Planner, own: Collection[Key], before: Planner) -> Sequence[PlanReport]:
    """The plans of all parents, except for the instances of charts that the change does not affect."""
    left_out = {key: inputs for key, inputs in (await chart_instances(planner)).items() if key not in own}
    changed = set(own)
    if planner.given:
        changed.update(planner.given.keys)

    while True:
        left_out = {key: inputs for key, inputs in left_out.items() if not is_affected(inputs, changed)}
        planned = await plan(planner, without=left_out)
        if not left_out:
            return planned
        for report in await only_effects(planned, own, before):  # a changed target can affect further instances
            changed.update(target.decision.key for target in report.targets if not is_settled(target))
        if not any(is_affected(inputs, changed) for inputs in left_out.values()):
            return planned


async def forecast(planner: Planner, parents: Sequence[Parent], before: Planner) -> Forecast:
    """Plan all parents, because one can copy or inherit the targets of another. `before` reads the unchanged cluster."""
    omissions: list[Omission] = []
    keys = {parent.ref.key for parent in parents}
    planner = replace(planner, omit=omissions.append)
    before = replace(before, omit=omissions.append)

    planned = await with_order_risks(planner, await _plan_affected(planner, keys, before))
    risks = [(report.parent, risk) for report in planned for risk in report.risks]
    effects = await only_effects([replace(report, risks=()) for report in planned], keys, before)

    reports, unknown = [], []
    for report in await with_restarts(planner, await with_claims(planner, effects)):
        lacks_tenants = report.problem is not None and report.problem.reason == Reason.TENANTS_UNKNOWN
        if lacks_tenants and report.parent.ref.key in keys:
            unknown.append(report)
        else:
            reports.append(report)

    is_local = all(parent.namespace for parent in parents)  # a tenant is not meant to read the platform's kinds
    return Forecast(reports, () if is_local else list(dict.fromkeys(omissions)), unknown, risks)
