"""The role with which a parent prunes a target after its other generated roles are narrowed or deleted.

Its name has a digest of its content, so an edit replaces it. The old role stays only for the targets that need it.
That of a permit template leaves out roles and bindings, which the controller may revoke itself.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence

from copyhold.apis.intent import Identity
from copyhold.apis.meta import GROUP, Key, Manifest, text_at
from copyhold.apis.record import Record
from copyhold.policy.plan.changes import withdrawal
from copyhold.policy.rbac.generated import FINALIZER, PRUNE, split_name
from copyhold.policy.rbac.permissions import Permission, annotated, binding, by_namespace, rbac_object, rules
from copyhold.policy.ssa.payload import digest_of
from copyhold.policy.wording.lists import some

PRUNE_ROLE = f"{GROUP}/prune-role"
"""The annotation in which the binding of a Role names its current prune role."""


def with_prune_roles(objects: Iterable[Manifest], account: Identity, pruning: Collection[Permission]) -> Iterator[Manifest]:
    """The output of `roles_and_bindings`, with a prune role and its binding after each role in a namespace of `pruning`."""
    places = by_namespace(pruning)
    pairs = iter(objects)
    for role, bound in zip(pairs, pairs, strict=True):
        namespace = text_at(role, "metadata", "namespace")
        if namespace not in places:
            yield from (role, bound)
            continue
        granted = rules(places[namespace])
        name = f"{role['metadata']['name']}:{PRUNE}{digest_of([account.user, granted])[:8]}"
        yield role
        yield annotated(bound, {PRUNE_ROLE: name})
        yield rbac_object(role["kind"], name, namespace) | {"rules": granted}
        yield binding(name, role["kind"], account, namespace)


def is_prune_role(key: Key) -> bool:
    """Whether a generated object is a prune role, or the binding of one."""
    return split_name(key.name)[1].startswith(PRUNE)


def patch_permissions(role: Manifest, namespace: str) -> set[Permission]:
    """The permissions of a prune role to patch in the namespace of its binding.

    A generated rule has one resource. A forged one could expand to billions.
    """
    return {
        Permission(namespace, rule["apiGroups"][0], rule["resources"][0], name, "patch")
        for rule in role.get("rules") or ()
        if rule.get("resources") and "patch" in rule["verbs"]
        for name in rule.get("resourceNames") or [""]
    }


def describe_wait(roles: Sequence[Key]) -> str:
    """The message of a parent whose deleted or replaced prune roles stay."""
    return (
        f"these roles and bindings stay until the targets that need them are pruned: {some([str(key) for key in roles])}; "
        f"no action is needed; if you delete them and remove their finalizer {FINALIZER}, those targets cannot be pruned"
    )


def needs_old_role(record: Record, old: Collection[Permission], current: Collection[Permission]) -> bool:
    """Whether a target keeps a replaced or deleted prune role.

    For a withdrawn target, only cluster-wide permissions replace that role, because a tenant can forge those in a namespace.
    """
    change = _change(record)
    replacement = change if withdrawal(record) is None else change._replace(namespace="")
    return _may_exist(record) and change.is_among(old) and not replacement.is_among(current)


def awaits_release(record: Record, granted: Collection[Permission]) -> bool:
    """Whether a permit still has to revoke a target, and needs these permissions for that."""
    return _may_exist(record) and _change(record).is_among(granted)


def _change(record: Record) -> Permission:
    key = record.key
    return Permission(key.namespace, key.group, record.resource, key.name, "patch")


def _may_exist(record: Record) -> bool:
    return bool(record.uid or record.pending) and not record.gone
