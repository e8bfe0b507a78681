"""Finds the writes that would be refused or undone, before the first one is sent."""

from collections.abc import Sequence

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Rejected
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.rules.field_managers import needs_migration
from copyhold.manager.cli.apply.rules.grants import Objects, is_elsewhere, role_of
from copyhold.manager.cli.apply.writes import Write, send
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.kube.permissions import REVIEW, is_allowed
from copyhold.manager.kube.resources import RBAC_RESOURCES
from copyhold.policy.deploying_tools import deploying_tool
from copyhold.policy.rbac.permissions import BINDINGS, Permission, permissions_of
from copyhold.policy.rbac.prune_roles import is_prune_role


def check_tools(objects: Objects) -> None:
    """Raise Blocked if Flux, Argo CD or Helm manages one of these live objects."""
    for key, live in objects.items():
        if tool := deploying_tool(live):
            remedy = f"make the change in the source from which {tool} deploys it, or add --allow-externally-managed"
            raise Blocked(Reason.FOREIGN, f"{key} is managed by {tool}, which would undo the change: {remedy}")


def check_role_tools(roles: Objects) -> None:
    """Like `check_tools`, for generated objects. A team can give those in its namespaces any field manager.

    A prune role keeps the metadata of its tool after it has left that tool's source.
    """
    check_tools({key: live for key, live in roles.items() if not is_elsewhere(key) and not is_prune_role(key)})


async def may_write(cluster: Cluster, write: Write) -> bool:
    """Whether the user may patch an existing object, and no other tool deploys it."""
    key = write.key
    permission = Permission(key.namespace, key.group, write.resource.plural, key.name, "patch")
    return not deploying_tool(write.live or {"metadata": {}}) and await _has_permission(cluster, permission)


async def check_verb(cluster: Cluster, verb: str, resource: Resource, key: Key) -> None:
    """Raise Forbidden unless the user may do this."""
    if not await _has_permission(cluster, Permission(key.namespace, key.group, resource.plural, key.name, verb)):
        raise Forbidden(f"you may not {verb} {key}: ask an administrator to run the command")


async def check_grants(cluster: Cluster, writes: Sequence[Write], roles: Objects) -> None:
    """Raise Forbidden unless the user may write these roles and bindings. A binding has no dry run before its role exists."""
    known = set[Permission]()
    for write in writes:
        key = write.key
        if not write.live:
            await check_verb(cluster, "create", write.resource, key)
        await check_verb(cluster, "patch", write.resource, key)

        # Without `bind` or `escalate`, a user can grant only the permissions that they have.
        is_binding = key[:2] in BINDINGS
        role = role_of(key, write.manifest) if is_binding else key
        verb = "bind" if is_binding else "escalate"
        if await _has_permission(
            cluster, Permission(key.namespace, key.group, RBAC_RESOURCES[role.kind].plural, role.name, verb)
        ):
            continue
        for permission in sorted(permissions_of(roles[role], key.namespace) - known):
            if not await _has_permission(cluster, permission):
                fault = f"you may not grant {permission}, because you lack that permission"
                raise Forbidden(f"{key}: {fault}: ask an administrator to run the command")
            known.add(permission)


async def _has_permission(cluster: Cluster, permission: Permission) -> bool:
    if permission.resource.startswith("/"):
        spec = {"nonResourceAttributes": {"path": permission.resource, "verb": permission.verb}}
        review = await cluster.create(REVIEW, "", {"apiVersion": REVIEW.api_version, "kind": REVIEW.kind, "spec": spec})
        return bool(review["status"].get("allowed"))
    resource, _, subresource = permission.resource.partition("/")
    return await is_allowed(cluster, permission._asdict() | {"resource": resource, "subresource": subresource})


async def check_writes(cluster: Cluster, writes: Sequence[Write]) -> list[str]:
    """Send each write as a dry run, unless it needs an object that an earlier write creates. Raises API errors.

    Returns a warning for each refusal that the real write may not get.
    """
    new = {write.key for write in writes if write.live is None}
    edited = set[Key]()
    warnings = []
    for write in writes:
        key = write.key
        needed = {Key("", "Namespace", "", key.namespace), role_of(key, write.manifest), definition_of(write.resource)}
        needed |= _templates_of(write)
        if new & needed:
            await check_verb(cluster, "patch" if write.live else "create", write.resource, key)
        elif warning := await _dry_run(cluster, write, edited & needed):
            warnings.append(warning)
        if write.changes:
            edited.add(key)
    return warnings


async def _dry_run(cluster: Cluster, write: Write, awaited: set[Key]) -> str:
    """Send a dry run. Returns a warning if the `awaited` edits or a migration may explain its refusal, and otherwise raises."""
    key = write.key
    try:
        await send(cluster, write, dry_run=True)
    except Gone as problem:
        if problem.what != "namespace":
            raise
        remedy = f"run `kubectl create namespace {key.namespace}`"
        raise Invalid(Reason.INVALID, f"{key}: its namespace does not exist: {remedy}") from problem
    except (Invalid, Blocked) as problem:
        # A field that the schema lacks is wrong whichever fields the object still has.
        is_about_values = isinstance(problem, Rejected) or problem.reason == Reason.REFUSED
        if awaited and (is_about_values or isinstance(problem, Invalid)):
            cause = f"it precedes the change of {min(awaited)}"
        elif is_about_values and write.live and needs_migration(write.live, write.manifest):
            cause = "it keeps the fields of an earlier kubectl command, which the real write removes"
        else:
            raise
        return f"{key} is not checked: the API server has refused its dry run, perhaps only because {cause}: {problem}"
    return ""


def _templates_of(write: Write) -> set[Key]:
    """The Template of an instance, which admission requires."""
    kind = find(write.key.group, write.key.kind)
    template = kind and Parent(kind, write.manifest).template
    return {template.key} if template else set()


def definition_of(resource: Resource) -> Key:
    """The key that the CRD of a kind would have."""
    return Key("apiextensions.k8s.io", "CustomResourceDefinition", "", f"{resource.plural}.{resource.group}")
