"""What a set of generated roles and bindings grants, and how it changes."""

from collections.abc import Mapping

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.policy.rbac.generated import is_for_controller, is_generated, role_name, split_name
from copyhold.policy.rbac.permissions import WATCH_LABEL, Permission, permissions_of
from copyhold.policy.rbac.root_binding import has_list, is_edited_away, listed_namespaces, listing, root_binding
from copyhold.policy.tenancy import labels_of

Objects = Mapping[Key, Manifest]
Grants = dict[Key, set[Permission]]
"""The permissions of each subject."""

CONTROLLER = Key("", "Copyhold's", "", "controller")
"""The subject of the watch roles."""


def belongs_to(key: Key, parent: Parent) -> bool:
    """Whether a generated role or binding is one of this parent. The controller uses the same rule."""
    return f"{key.name}:".startswith(f"{role_name(parent)}:")


def is_elsewhere(key: Key) -> bool:
    """Whether a generated object is in a namespace that is not its parent's. The admins of that namespace can change it."""
    return key.namespace not in ("", root_binding(key).namespace)


def is_recorded(key: Key, parent: Parent, found: Objects) -> bool:
    """Whether an object that `belongs_to` a parent can be from an output for it. `found` has all such objects."""
    if not is_generated(found[key]):
        return False
    if not key.namespace:
        return True
    names = {role_name(parent), *(f"{role_name(parent)}:{family}" for family in Family)}
    if split_name(key.name)[0] not in names:
        return False
    root = found.get(root_binding(key))
    if is_elsewhere(key) and root is not None and has_list(root):  # a team could have created an object with this name
        return key.namespace in listed_namespaces(root)
    return True


def role_of(key: Key, binding: Manifest) -> Key:
    """The role to which a binding refers."""
    kind, name = (text_at(binding, "roleRef", field) for field in ("kind", "name"))
    return Key(key.group, kind, key.namespace if kind == "Role" else "", name)


def grants_of(objects: Objects) -> Grants:
    """The permissions that these bindings grant through these roles."""
    grants: Grants = {}
    for key, manifest in objects.items():
        if WATCH_LABEL in labels_of(manifest):
            grants.setdefault(CONTROLLER, set()).update(permissions_of(manifest))
        for subject in manifest.get("subjects") or ():
            named = Key("", subject["kind"], subject.get("namespace", ""), subject["name"])
            holder = CONTROLLER if is_for_controller(key.name) else named
            grants.setdefault(holder, set()).update(permissions_of(objects.get(role_of(key, manifest), {}), key.namespace))
    return grants


def gained_permissions(before: Objects, after: Objects) -> Grants:
    """The permissions that only `after` grants."""
    known = grants_of(before)
    added: Grants = {}
    for holder, permissions in grants_of(after).items():
        if new := {permission for permission in permissions if not permission.is_among(known.get(holder, ()))}:
            added[holder] = new
    return added


def interim_roles(live: Objects, wanted: Objects) -> dict[Key, Manifest]:
    """The wanted objects until the parents are Ready. A root binding still lists the old roles, which keeps them."""
    interim = {}
    for key, manifest in wanted.items():
        if has_list(manifest):
            interim[key] = listing(manifest, [*_keys_to_keep(live, manifest), *wanted])
        else:
            interim[key] = with_old_rules(live.get(key), manifest)
    return interim


def _keys_to_keep(live: Objects, root: Manifest) -> list[Key]:
    """The current objects without those of a former ServiceAccount, which a tenant could keep by making the parent fail."""
    subjects = root["subjects"]
    former = {(key.namespace, key.name) for key, manifest in live.items() if manifest.get("subjects", subjects) != subjects}
    current = (key for key in live if not is_edited_away(key, live))
    return [key for key in current if (key.namespace, key.name) not in former]  # a role and its binding share their entry


def with_old_rules(live: Manifest | None, wanted: Manifest) -> Manifest:
    """A role that also keeps its old rules, which the parent needs until it has applied its new spec."""
    if live is None or "rules" not in wanted:
        return wanted
    old = live.get("rules") or []
    if permissions_of(live) <= permissions_of(wanted):
        return wanted
    if permissions_of(wanted) <= permissions_of(live):
        return wanted | {"rules": old}
    return wanted | {"rules": old + [rule for rule in wanted["rules"] if rule not in old]}
