"""Finds what would stop `copyhold uninstall --remove` half way, so that it can refuse before it deletes anything."""

from collections.abc import Collection, Sequence
from datetime import datetime

from apis import capsule
from apis.intent import Deletion, Family
from apis.kind import Parent
from apis.problems import Blocked, Forbidden, Gone, Invalid, Problem, Unavailable
from apis.reasons import Reason
from apis.record import Record
from manager.client.install.permits import grants
from manager.client.install.uninstall import RETENTION_REMEDY, UninstallFailure, confirmation_request, managers, targets_of
from manager.kube.client import ApiCluster
from manager.kube.published_settings import read_settings
from manager.kube.resources import NAMESPACES
from policy.kube.contents import has_data
from policy.kube.timestamps import format_time
from policy.permits.phases.manager_steps import kept_after_deletion
from policy.plan.messages.failures import some
from policy.published_settings import PublishedSettings, combine
from policy.removal.confirm_settings import ConfirmSettings
from policy.removal.confirmations import confirm_command, is_confirmed
from policy.settings import ControllerSettings, assumed_settings
from policy.tenancy import TenantSource, terminating
from policy.upgrade.takeovers import may_be_taken


async def obstacles(cluster: ApiCluster, namespace: str, parents: Sequence[Parent], now: datetime) -> list[UninstallFailure]:
    """The known causes for which a parent would outlast its deletion. `namespace` is the controller's."""
    found = retained_permits(parents, now)
    controllers = await _controllers(cluster, namespace)
    if not controllers:
        return found
    if all(controller.leases for controller in controllers):  # otherwise nothing shows that one runs
        found += await _unserved(cluster, namespace, parents, now)

    settings = assumed_settings().with_flags(namespace=namespace, **combine(controllers).values)
    uses_capsule = any(controller.tenants == TenantSource.CAPSULE for controller in controllers)
    cordoned = await _cordoned_namespaces(cluster) if uses_capsule else set()
    for parent in parents:
        if parent.traits.has_groups and (cordoned or not settings.leave_unconfirmed_data):
            records = (await targets_of(cluster, parent)).values()
            problems = (in_cordon(parent, records, cordoned), unconfirmed(parent, records, settings, now))
            found += [UninstallFailure(str(parent), problem) for problem in problems if problem is not None]
    return found


async def _controllers(cluster: ApiCluster, namespace: str) -> list[PublishedSettings]:
    try:
        return await read_settings(cluster, namespace)
    except Forbidden, Gone, Invalid:  # a guess could refuse an uninstall that would work
        return []


def retained_permits(parents: Sequence[Parent], now: datetime) -> list[UninstallFailure]:
    """One failure for all permits that the controller would retain, because a cluster can have thousands."""
    permits = (parent for parent in parents if parent.traits.temporary)
    kept = {permit.uid: until for permit in permits if (until := kept_after_deletion(permit.object, now)) and until > now}
    if not kept:
        return []
    last = max((parent for parent in parents if parent.uid in kept), key=lambda permit: kept[permit.uid])
    steps = []
    if active := list(filter(grants, parents)):  # otherwise, the saved audit trail would lack the end
        rest = f" and the {len(active) - 1} other active ones in the same way" if len(active) > 1 else ""
        steps.append(f"end {active[0]} with `copyhold permit expire {active[0].name} -n {active[0].namespace}`{rest}")
    others = [parent for parent in parents if not parent.traits.temporary]
    if native := sorted({parent.kind.crd_name for parent in others if parent.kind.family is Family.NATIVE}):
        steps.append(f"prune the targets with `kubectl delete {','.join(native)} --all -A`")
        steps.append("check with `copyhold status` whether data is left to confirm")
    if any(parent.kind.family is not Family.NATIVE for parent in others):
        steps.append("delete the Template instances")  # with `--all`, kubectl would also delete those of Template Operator
    more = f", and {len(kept)} permits are retained in all" if len(kept) > 1 else ""
    message = f"its keepFor retains it until {format_time(kept[last.uid])}{more}: {', '.join([*steps, RETENTION_REMEDY])}"
    return [UninstallFailure(str(last), Blocked(Reason.WAITING, message))]


async def _unserved(cluster: ApiCluster, namespace: str, parents: Sequence[Parent], now: datetime) -> list[UninstallFailure]:
    """A parent of each API group whose finalizers no controller would remove."""
    finalized = {parent.kind.family: parent for parent in parents if parent.kind.finalizer in parent.finalizers}
    message = (
        f"no controller runs for its API group in the namespace {namespace}: start the controller, "
        "or keep the targets with `copyhold uninstall --keep --stop copyhold`"
    )
    return [
        UninstallFailure(str(parent), Unavailable(message))
        for family, parent in finalized.items()
        if not await managers(cluster, namespace, now, frozenset({family}))
    ]


async def _cordoned_namespaces(cluster: ApiCluster) -> set[str]:
    listing = await cluster.list(NAMESPACES, labels=f"{capsule.CORDONED_LABEL}=true,{capsule.TENANT_LABEL}")
    return {each["metadata"]["name"] for each in listing.items if not terminating(each)}


def in_cordon(parent: Parent, records: Collection[Record], cordoned: set[str]) -> Problem | None:
    """The problem if the parent or one of its targets is in a namespace that Capsule has cordoned."""
    names = sorted(cordoned & {parent.namespace, *(record.key.namespace for record in records if record.uid)})
    message = f"Capsule has cordoned the namespace {some(names)}: uncordon its Tenant, and uninstall again"
    return Blocked(Reason.NAMESPACE_CORDONED, message) if names else None


def unconfirmed(parent: Parent, records: Collection[Record], settings: ControllerSettings, now: datetime) -> Problem | None:
    """The problem if the inventory shows that a deletion needs a confirmation. Only a deleted parent can be confirmed."""
    if settings.leave_unconfirmed_data or (parent.deleting and not confirmation_request(parent)):
        return None
    rules = ConfirmSettings(parent, settings)
    waiting = sorted(
        str(record.key)
        for record in records
        if record.created
        and not record.gone
        and record.policy.deletion != Deletion.ORPHAN
        and not is_confirmed(record, Reason.CONFIRMATION_PENDING)
        and (rules.why_needs_confirmation(record, now) or (has_data(record) and may_be_taken(record)))
    )
    if not waiting:
        return None
    place = f" -n {parent.namespace}" if parent.namespace else ""
    delete = "" if parent.deleting else f"run `kubectl delete {parent.kind.crd_name} {parent.name}{place} --wait=false`, "
    remedy = f"{delete}confirm it with `{confirm_command(parent)}`, and uninstall again"
    return Blocked(Reason.CONFIRMATION_PENDING, f"the deletion of {some(waiting)} needs a confirmation: {remedy}")
