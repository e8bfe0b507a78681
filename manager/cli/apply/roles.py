"""Finds, writes and deletes the generated roles of parents. A fault in a team's namespace is reported, and stops nothing."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import field, replace
from itertools import product

from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC, Key, Manifest
from copyhold.apis.problems import Blocked, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.cli.apply.checks import check_role_tools
from copyhold.manager.cli.apply.rules.grants import Grants, Objects, belongs_to, gained, is_elsewhere, is_recorded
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
        """One for each similar object."""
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


@contextmanager
def noting_failure(key: Key, warnings: list[str]) -> Iterator[None]:
    """Turn the refusal of a request for a generated object in a team's namespace into a warning."""
    try:
        yield
    except Problem as problem:
        if isinstance(problem, Unavailable) or not is_elsewhere(key):
            raise
        warnings.append(f"{key} is not written: {problem}")


async def generated_roles(
    session: Session, parents: Sequence[Parent], printed: Collection[Key], labels: Collection[str] = LISTED_LABELS
) -> FoundRoles:
    """The objects that are recorded or `printed`. A tenant gets those in their namespaces. Raises Unreadable.

    Only objects with one of the `labels` are listed. "" stands for any object.
    """
    reader = session.planner.reader
    searched: list[str] = []
    try:
        found = await _listed(reader, "", labels)
    except Unreadable:
        if not all(parent.namespace for parent in parents):
            raise
        found = {}
        for home in sorted({parent.namespace for parent in parents}):
            found |= await _listed(reader, home, labels)
            searched.append(home)
        places = {key.namespace for key in printed}.union(*map(listed_namespaces, filter(has_list, found.values())))
        for place in sorted(places.difference(searched, [""])):
            try:
                found |= await _listed(reader, place, labels)
            except Unreadable:  # `searched` shows it
                continue
            searched.append(place)

    named = {key: parent for key in found for parent in parents if belongs_to(key, parent)}
    own = {
        key: found[key]
        for key, parent in named.items()
        if is_recorded(key, parent, found) or (key in printed and is_generated(found[key]))
    }
    return FoundRoles(own, sorted(named.keys() - own.keys()), sorted(searched))


async def _listed(reader: ClusterReader, namespace: str, labels: Collection[str]) -> dict[Key, Manifest]:
    found: dict[Key, Manifest] = {}
    for (_, kind), label in product((*sorted(BINDINGS), *sorted(ROLES)), labels):
        resource = RBAC_RESOURCES[kind]
        if resource.namespaced or not namespace:
            found |= {key_of(resource, item): item for item in (await reader.list(resource, namespace, labels=label)).items}
    return found


def roles_in(output: RbacOutput) -> dict[Key, Manifest]:
    """The roles and bindings of an output, as `apply` writes them."""
    return {key: annotated(each, {ENDS_WITH_PARENT: "true"}) for key, each in output.objects.items() if key.group == RBAC}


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
    """The applies. An existing binding comes first, so that its former subject gains nothing, and a new one needs its role."""
    writes = [
        Write(RBAC_RESOURCES[key.kind], manifest, live.get(key))
        for key, manifest in wanted.items()
        if key not in live or terminating(live[key]) or _differs(live[key], manifest)
    ]

    def position(write: Write) -> int:
        if write.key[:2] in ROLES:
            return 1
        return 0 if write.live and write.live.get("subjects") != write.manifest["subjects"] else 2

    return sorted(writes, key=position)


def _differs(live: Manifest, wanted: Manifest) -> bool:
    applied = reapplied(live, wanted)
    if not live.get("rules") and not wanted.get("rules"):  # the API server stores no empty list
        return applied | {"rules": None} != live | {"rules": None}
    return applied != live


async def write_role(session: Session, write: Write, warnings: list[str]) -> None:
    """Apply a generated object. An apply neither undoes a deletion nor changes a `roleRef`, so such an object is replaced."""
    live = write.live
    with noting_failure(write.key, warnings):
        if live is not None and (terminating(live) or live.get("roleRef") != write.manifest.get("roleRef")):
            await delete_generated(session.cluster, write.key, live)
            write = replace(write, live=None)
        await apply(session.cluster, write)


async def delete_roles(session: Session, roles: Objects, warnings: list[str]) -> list[Key]:
    """Delete generated objects, and return those that may still grant permissions. Raises the problems of other scopes."""
    left = set(roles)
    for key, manifest in roles.items():
        with noting_failure(key, warnings):
            if finalizers := await delete_generated(session.cluster, key, manifest):
                warnings.append(f"{key} grants nothing any more, but the finalizer {', '.join(finalizers)} keeps it")
            left.remove(key)
    return sorted(key for key in left if not _is_bound_to(roles[key], roles.keys() - left))


def _is_bound_to(manifest: Manifest, roles: Iterable[Key]) -> bool:
    role = manifest.get("roleRef") or {}
    return role.get("kind") == "ClusterRole" and Key(RBAC, "ClusterRole", "", role["name"]) in roles


async def narrow(
    session: Session, parent: Parent, scope: RoleScope, granted: Objects, warnings: list[str], *, allow_external: bool
) -> Grants:
    """Reduce the roles of a Ready parent to its spec and its inventory. Returns the revoked permissions. Raises a Problem.

    `granted` has the roles that the user has accepted.
    """
    output = await needed_roles(session, parent, scope)
    live = (await generated_roles(session, [parent], {*granted, *output.objects})).own
    found = await wanted_roles(session.planner.reader, output, live)
    wanted = found.writable(found.objects)
    current = await session.read(parent)
    is_edited = current is not None and (current.uid, current.generation) != (parent.uid, parent.generation)
    if current is None or is_edited or gained({**live, **granted}, wanted):
        raise Blocked(Reason.STALE, "the parent or its namespaces have changed since the plan: run the command again")

    writes = role_writes(live, wanted)
    obsolete = {key: manifest for key, manifest in live.items() if key not in found.objects}
    if writes or obsolete:
        await session.records(current)  # `rbac` only warns of an unreadable inventory
    if not allow_external:
        check_role_tools(obsolete | {write.key: write.live for write in writes if write.live})
    for write in writes:
        await write_role(session, write, warnings)
    left = await delete_roles(session, obsolete, warnings)
    return gained({**wanted, **{key: live[key] for key in left}}, live)
