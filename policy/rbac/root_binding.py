"""The root binding lists the current roles of a parent, which shows those of an earlier output.

It has the scope of its parent: the cluster, or the parent's namespace. A tenant therefore cannot forge that of another parent.

| The output for | has | and its root binding lists |
| --- | --- | --- |
| a cluster-scoped parent or template | ClusterRoles with a digest in their names | each role and binding, in `ROLE_LIST` |
| a namespaced parent; any parent in release 0.5.0 | a Role in each namespace | the namespaces, in `ROLE_NAMESPACES` |
"""

from collections.abc import Collection, Iterable, Iterator, Mapping

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, RBAC, Key, Manifest, Ref, text_at
from copyhold.policy.rbac.generated import GRANT, PRUNE, WATCH, WATCH_SOURCES, parent_of_role, role_name, split_name, with_digest
from copyhold.policy.rbac.permissions import Permission, annotated, binding, by_namespace, rbac_object, rules
from copyhold.policy.rbac.prune_roles import PRUNE_ROLE, is_prune_role
from copyhold.policy.tenancy import terminating

ROLE_LIST = f"{GROUP}/roles"
"""The annotation of a root binding with the other objects of the output, as `NAMESPACE/SUFFIX` and separated by commas."""

ROLE_NAMESPACES = f"{GROUP}/role-namespaces"
"""The annotation of a root binding with the other namespaces of the output, separated by commas.

A namespace with a Role for the controller also has the entry `NAMESPACE/SUFFIX`.
"""

_UNKNOWN = "Unknown"  # replaces the list if the output may lack namespaces

Roles = Mapping[Key, Manifest]


def cluster_roles(
    name: str, account: Identity, permissions: Collection[Permission], watch: Iterable[Manifest], *pruning: Collection[Permission]
) -> list[Manifest]:
    """The root, and ClusterRoles with their bindings. Each set in `pruning` gets prune roles of its own.

    `watch` has the objects for the controller, which the root lists too.
    A namespace admin can bind any role whose permissions they have. The name of a role therefore changes with its rules.
    """
    sets = [(GRANT, permissions), *((PRUNE, each) for each in pruning)]
    parts = [(namespace, prefix, rules(granted)) for prefix, each in sets for namespace, granted in by_namespace(each).items()]

    objects = []
    for namespace, prefix, part in parts:
        role = with_digest(name, prefix, [account.user, part, bool(namespace)])
        objects += [rbac_object("ClusterRole", role) | {"rules": part}, binding(role, "ClusterRole", account, namespace)]
    objects += watch
    found = {Ref.of(each).key: each for each in objects}  # namespaces with the same rules share a role
    root = listing(binding(name, "ClusterRole", account), found)
    return [rbac_object("ClusterRole", name) | {"rules": []}, root, *found.values()]


def with_root_binding(
    objects: Iterable[Manifest], parent: Parent, account: Identity, watch: Iterable[Manifest] = (), *, complete: bool
) -> list[Manifest]:
    """The Roles of a namespaced parent with a root binding. Its role is empty if the parent needs no permission there.

    The root also lists the objects in `watch`, which are not returned.
    """
    name = role_name(parent)
    root = binding(name, "Role", account, parent.namespace)
    role: Manifest = rbac_object("Role", name, parent.namespace) | {"rules": []}
    found = {Ref.of(each).key: each for each in (role, root, *objects)}
    listed = [*found, *(Ref.of(each).key for each in watch)]
    found[Ref.of(root).key] = listing(root, listed) if complete else annotated(root, {ROLE_NAMESPACES: _UNKNOWN})
    return list(found.values())


def listing(root: Manifest, keys: Iterable[Key]) -> Manifest:
    """A root binding that lists those of these objects that belong to it."""
    own = Ref.of(root)
    if own.namespace:
        names = (own.name, f"{own.name}:{WATCH_SOURCES}")
        places = {_place(key) for key in keys if key.name in names} - {"", own.namespace}
        return annotated(root, {ROLE_NAMESPACES: ",".join(sorted(places))})
    entries = {_entry(key) for key in keys if root_binding(key) == own.key} - {_entry(own.key)}
    return annotated(root, {ROLE_LIST: ",".join(sorted(entries))})


def _entry(key: Key) -> str:
    return f"{key.namespace}/{split_name(key.name)[1]}"


def _place(key: Key) -> str:
    """The entry in `ROLE_NAMESPACES` that keeps an object."""
    return _entry(key) if split_name(key.name)[1] == WATCH_SOURCES else key.namespace


def has_list(manifest: Manifest) -> bool:
    """Whether an object has the list of a root binding. The output of releases before 0.5.0 has none."""
    annotations: Mapping[str, str] = manifest["metadata"].get("annotations") or {}
    return _lists_roles(manifest) or annotations.get(ROLE_NAMESPACES, _UNKNOWN) != _UNKNOWN


def _lists_roles(root: Manifest) -> bool:
    return ROLE_LIST in (root["metadata"].get("annotations") or {}) and not root["metadata"].get("namespace")


def lists_prune_role(root: Manifest) -> bool:
    """Whether the output for a cluster-scoped parent or template has a prune role."""
    return any(suffix.startswith(PRUNE) for _, suffix in _listed(root, ROLE_LIST))


def prunes_by_namespace(root: Manifest) -> bool:
    """Whether that output binds a prune role in a namespace, which it never does with `--scope cluster`."""
    return any(namespace and suffix.startswith(PRUNE) for namespace, suffix in _listed(root, ROLE_LIST))


def listed_namespaces(root: Manifest) -> set[str]:
    """The namespaces in which a root binding that `has_list` has recorded objects."""
    return {namespace for namespace, _ in _listed(root, ROLE_LIST if _lists_roles(root) else ROLE_NAMESPACES)} - {""}


def _listed(root: Manifest, annotation: str) -> Iterator[tuple[str, str]]:
    """The namespace and the suffix of each entry in a list. Either can be empty."""
    for entry in text_at(root, "metadata", "annotations", annotation).split(","):
        namespace, _, suffix = entry.partition("/")
        yield namespace, suffix


def root_binding(key: Key) -> Key:
    """The root binding for a generated role or binding."""
    parent = parent_of_role(key.name)
    return _binding_in(parent.namespace if parent else "", split_name(key.name)[0])


def _binding_in(namespace: str, name: str) -> Key:
    return Key(RBAC, "RoleBinding" if namespace else "ClusterRoleBinding", namespace, name)


def main_binding(key: Key) -> Key:
    """The binding beside a prune role, which names it if the root binding lists only namespaces."""
    return _binding_in(key.namespace, split_name(key.name)[0])


def is_replaced(key: Key, roles: Roles) -> bool:
    """Whether an object has left the output. A prune role has also left it if no binding names it."""
    root = root_binding(key)
    if _exists(root, roles) and _lists_roles(roles[root]):
        return _entry(key) != _entry(root) and not _is_listed(_entry(key), roles[root], ROLE_LIST)
    must_be_listed = _place(key) not in ("", root.namespace) and _exists(root, roles) and has_list(roles[root])
    if must_be_listed and not _is_listed(_place(key), roles[root], ROLE_NAMESPACES):
        return True
    return is_prune_role(key) and named_prune_role(main_binding(key), roles) != key.name


def is_stranded(key: Key, roles: Roles) -> bool:
    """Whether a role with a suffix has no root binding. `kubectl delete -f` leaves those of earlier outputs behind."""
    return split_name(key.name)[1].startswith((GRANT, WATCH)) and not _exists(root_binding(key), roles)


def is_edited_away(key: Key, roles: Roles) -> bool:
    """Whether a later output has replaced an object. A prune role also counts as replaced if its whole output is deleted."""
    return _exists(root_binding(key), roles) and is_replaced(key, roles)


def _is_listed(entry: str, root: Manifest, annotation: str) -> bool:
    return f",{entry}," in f",{text_at(root, 'metadata', 'annotations', annotation)},"


def naming_binding(key: Key, roles: Roles) -> Key:
    """The binding that names a prune role as the current one."""
    root = root_binding(key)
    return root if root in roles and _lists_roles(roles[root]) else main_binding(key)


def named_prune_role(main: Key, roles: Roles) -> str:
    """The name of the prune role in the annotation of a binding, or "" if it has none."""
    return text_at(roles[main], "metadata", "annotations", PRUNE_ROLE) if _exists(main, roles) else ""


def current_prune_bindings(root: Key, namespaces: Collection[str], roles: Roles) -> Iterator[Key]:
    """The bindings of the prune roles in these namespaces that are neither replaced nor deleted. "" stands for the cluster."""
    if _exists(root, roles) and _lists_roles(roles[root]):
        entries = _listed(roles[root], ROLE_LIST)
        named = [_binding_in(namespace, f"{root.name}:{suffix}") for namespace, suffix in entries if namespace in namespaces]
    else:
        named = [_binding_in(namespace, named_prune_role(_binding_in(namespace, root.name), roles)) for namespace in namespaces]
    return (key for key in named if is_prune_role(key) and _exists(key, roles) and not is_replaced(key, roles))


def _exists(key: Key, roles: Roles) -> bool:
    return key in roles and not terminating(roles[key])
