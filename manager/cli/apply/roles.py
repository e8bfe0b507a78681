"""Finds, writes and deletes the generated roles of parents. A fault in a team's namespace is reported, and stops nothing."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import field, replace
from itertools import product

from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC, Key, Manifest
from copyhold.apis.problems import Blocked, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.checks import check_role_tools
from copyhold.manager.cli.apply.rules.grants import Grants, Objects, belongs_to, gained_permissions, is_elsewhere, is_recorded
from copyhold.manager.cli.apply.session import Forecast, Session
from copyhold.manager.cli.apply.writes import Write, apply, delete_generated
from copyhold.manager.cli.rbac.roles import RbacOutput, rbac
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.dryrun.object_names import key_of
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.rbac.generated import ENDS_WITH_PARENT, LISTED_LABELS, is_generated
from copyhold.policy.rbac.needs import RoleScope
from copyhold.policy.rbac.permissions import BINDINGS, ROLES, annotated
from copyhold.policy.rbac.root_binding import has_list, listed_namespaces
from copyhold.policy.ssa.reapply import reapplied
from copyhold.policy.tenancy import terminating


@value_class
class FoundRoles:
    """The bindings and roles of some parents, and the other objects with such a name."""

    own: Objects = field(default_factory=dict)
    similar: Sequence[Key] = ()
    searched: Sequence[str] = ()  # the namespaces, if the user may not list all

    @property
    def warnings(self) -> list[str]:
        """A warning for each similar object."""
        return [
            f"{key} has the name of a generated object, but is not recorded as one: it stays as it is" for key in self.similar
        ]


@value_class
class WantedRoles:
    """The roles and bindings of an output. The `skipped` ones cannot be written now."""

    objects: Objects
    skipped: Collection[Key]
    warnings: Sequence[str]

    def writable(self, objects: Objects) -> dict[Key, Manifest]:
        """These objects without the skipped ones."""
        return {key: manifest for key, manifest in objects.items() if key not in self.skipped}


def _is_only_a_warning(key: Key, problem: Problem) -> bool:
    """Whether a request for a generated object was refused in a team's namespace. A team must not stop the command."""
    return is_elsewhere(key) and not isinstance(problem, Unavailable)


async def generated_roles(
    session: Session, parents: Sequence[Parent], printed: Collection[Key], labels: Collection[str] = LISTED_LABELS
) -> FoundRoles:
    """The objects that are recorded or `printed`. A tenant gets those in their namespaces. Raises Unreadable.

    Only objects with one of the `labels` are listed. "" stands for any object.
    """
    reader = session.planner.reader
    searched: list[str] = []
    try:
        found = await _list_roles(reader, "", labels)
    except Unreadable:
        if not all(parent.namespace for parent in parents):
            raise
        found, searched = await _list_as_tenant(reader, parents, printed, labels)

    named = {key: parent for key in found for parent in parents if belongs_to(key, parent)}
    own = {
        key: found[key]
        for key, parent in named.items()
        if is_recorded(key, parent, found) or (key in printed and is_generated(found[key]))
    }
    return FoundRoles(own, sorted(named.keys() - own.keys()), sorted(searched))


async def _list_as_tenant(
    reader: ClusterReader, parents: Sequence[Parent], printed: Collection[Key], labels: Collection[str]
) -> tuple[dict[Key, Manifest], list[str]]:
    """List the namespaces of the parents, and then those that their roles name. Also returns the readable namespaces."""
    found: dict[Key, Manifest] = {}
    searched = sorted({parent.namespace for parent in parents})
    for home in searched:
        found |= await _list_roles(reader, home, labels)

    namespaces = {key.namespace for key in printed}
    for root_binding in filter(has_list, found.values()):
        namespaces.update(listed_namespaces(root_binding))
    for namespace in sorted(namespaces.difference(searched, [""])):
        try:
            found |= await _list_roles(reader, namespace, labels)
        except Unreadable:  # `searched` shows it
            continue
        searched.append(namespace)
    return found, searched


async def _list_roles(reader: ClusterReader, namespace: str, labels: Collection[str]) -> dict[Key, Manifest]:
    found: dict[Key, Manifest] = {}
    for (_, kind), label in product((*sorted(BINDINGS), *sorted(ROLES)), labels):
        resource = RBAC_RESOURCES[kind]
        if resource.namespaced or not namespace:
            found |= {key_of(resource, item): item for item in (await reader.list(resource, namespace, labels=label)).items}
    return found


def roles_in(output: RbacOutput) -> dict[Key, Manifest]:
    """The roles and bindings of an output, as `apply` writes them."""
    return {key: annotated(manifest, {ENDS_WITH_PARENT: "true"}) for key, manifest in output.objects.items() if key.group == RBAC}


async def wanted_roles(reader: ClusterReader, output: RbacOutput, live: Objects) -> WantedRoles:
    """The roles and bindings of an output. Raises Blocked if an object in a parent's own scope has one of their names."""
    objects = roles_in(output)
    skipped = {key for key in objects if key.namespace in output.absent}
    warnings = []
    for key in sorted(objects.keys() - live.keys() - skipped):
        if await reader.get(RBAC_RESOURCES[key.kind], key.namespace, key.name, metadata=True):
            fault = f"{key} exists, and lacks the label of a generated object: delete or rename it"
            if not is_elsewhere(key):
                raise Blocked(Reason.FOREIGN, f"{fault}, or add --skip-rbac")
            warnings.append(f"{fault}, and run this command again")
            skipped.update(key._replace(kind=kind) for kind in ("Role", "RoleBinding"))
    return WantedRoles(objects, skipped, warnings)


async def needed_roles(session: Session, parent: Parent, scope: RoleScope) -> RbacOutput:
    """The output for the parent's spec and inventory in the cluster."""
    return await rbac(session.planner_for([parent]), [parent.ref], scope)


async def final_roles(planner: Planner, parents: Sequence[Parent], scope: RoleScope, forecast: Forecast) -> Objects:
    """The output of `copyhold rbac` after the parents have pruned the targets that they no longer render."""
    pruned = {
        (report.parent.ref.key, target.decision.key)
        for report in forecast.reports
        for target in report.targets
        if target.decision.item.desired is None
    }
    return (await rbac(planner, [parent.ref for parent in parents], scope, pruned=pruned)).objects


def role_writes(live: Objects, wanted: Objects) -> list[Write]:
    """The applies that turn the live objects into the wanted ones.

    A binding with other subjects precedes the roles, so that its former subject gains nothing. A new binding needs its role.
    """
    writes = [
        Write(RBAC_RESOURCES[key.kind], manifest, live.get(key))
        for key, manifest in wanted.items()
        if key not in live or terminating(live[key]) or _differs(live[key], manifest)
    ]

    def position(write: Write) -> int:
        if write.key[:2] in ROLES:
            return 1
        changes_subjects = write.live and write.live.get("subjects") != write.manifest["subjects"]
        return 0 if changes_subjects else 2

    return sorted(writes, key=position)


def _differs(live: Manifest, wanted: Manifest) -> bool:
    applied = reapplied(live, wanted)
    if not live.get("rules") and not wanted.get("rules"):  # the API server stores no empty list
        return applied | {"rules": None} != live | {"rules": None}
    return applied != live


async def write_role(session: Session, write: Write) -> list[str]:
    """Apply a generated object, and return the warnings."""
    live = write.live
    try:
        # An apply neither undoes a deletion nor changes a `roleRef`, so such an object is replaced.
        if live is not None and (terminating(live) or live.get("roleRef") != write.manifest.get("roleRef")):
            await delete_generated(session.cluster, write.key, live)
            write = replace(write, live=None)
        await apply(session.cluster, write)
    except Problem as problem:
        if not _is_only_a_warning(write.key, problem):
            raise
        return [f"{write.key} is not written: {problem}"]
    return []


async def delete_roles(session: Session, roles: Objects) -> tuple[list[Key], list[str]]:
    """Delete generated objects. Returns those that may still grant permissions, and the warnings. Raises a Problem."""
    deleted = set()
    warnings = []
    for key, manifest in roles.items():
        try:
            finalizers = await delete_generated(session.cluster, key, manifest)
        except Problem as problem:
            if not _is_only_a_warning(key, problem):
                raise
            warnings.append(f"{key} is not written: {problem}")
            continue
        deleted.add(key)
        if finalizers:
            warnings.append(f"{key} grants nothing any more, but the finalizer {', '.join(finalizers)} keeps it")

    # A binding to a deleted ClusterRole grants nothing.
    still_granting = [key for key in roles.keys() - deleted if not _is_bound_to(roles[key], deleted)]
    return sorted(still_granting), warnings


def _is_bound_to(manifest: Manifest, roles: Iterable[Key]) -> bool:
    role = manifest.get("roleRef") or {}
    return role.get("kind") == "ClusterRole" and Key(RBAC, "ClusterRole", "", role["name"]) in roles


async def narrow(
    session: Session, parent: Parent, scope: RoleScope, granted: Objects, *, allow_external: bool
) -> tuple[Grants, list[str]]:
    """Reduce the roles of a Ready parent to its spec and its inventory. Raises a Problem.

    `granted` has the roles that the user has accepted. Returns the revoked permissions, and the warnings.
    """
    output = await needed_roles(session, parent, scope)
    live = (await generated_roles(session, [parent], {*granted, *output.objects})).own
    found = await wanted_roles(session.planner.reader, output, live)
    wanted = found.writable(found.objects)

    current = await session.read(parent)
    is_edited = current is not None and (current.uid, current.generation) != (parent.uid, parent.generation)
    if current is None or is_edited or gained_permissions({**live, **granted}, wanted):
        raise Blocked(Reason.STALE, "the parent or its namespaces have changed since the plan: run the command again")

    writes = role_writes(live, wanted)
    obsolete = {key: manifest for key, manifest in live.items() if key not in found.objects}
    if writes or obsolete:
        await session.records(current)  # `rbac` only warns of an unreadable inventory
    if not allow_external:
        check_role_tools(obsolete | {write.key: write.live for write in writes if write.live})

    warnings = []
    for write in writes:
        warnings += await write_role(session, write)
    left, not_deleted = await delete_roles(session, obsolete)
    remaining = wanted | {key: live[key] for key in left}
    return gained_permissions(remaining, live), warnings + not_deleted
