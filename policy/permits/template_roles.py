"""Finds the roles that a permit template binds, without rendering it. Each role is a dict with the keys that are known:

| Key | Content |
| --- | --- |
| `kind` | Role or ClusterRole |
| `name` | the name, if it is fixed |
| `parameter`, `choices` | the parameter that chooses the name, and the possible names if it has an `enum` |
| `ownRole` | true if the template also defines the role |
| `clusterWide` | true for a ClusterRoleBinding |
| `unknown` | true for a part of the template that may bind any role, in any way |
"""

from collections.abc import Iterable

from apis.intent import Group
from apis.meta import Manifest, text_at
from policy.permits.roles import BINDINGS, ROLES
from policy.rbac.needs import targets_of
from policy.rbac.placeholders import UNKNOWN, is_fixed, placeholder

UNKNOWN_ROLE: Manifest = {"unknown": True}


def bound_roles(groups: Iterable[Group], schema: Manifest) -> list[Manifest]:
    """Each role once, from all branches. The groups have placeholders for their expressions, and `schema` is `paramSchema`."""
    targets = [target for group in groups for target in targets_of(group)]
    defined = {(text_at(each, "kind"), text_at(each, "metadata", "name")) for each in targets}
    parameters = {
        placeholder(expression): (name, spec)
        for name, spec in (schema.get("properties") or {}).items()
        for expression in (f"params.{name}", f"params['{name}']", f'params["{name}"]')
    }
    roles: list[Manifest] = []
    for target in targets:
        kind = text_at(target, "kind")
        if kind in BINDINGS:
            role = text_at(target, "roleRef", "kind"), text_at(target, "roleRef", "name")
            known = {
                "kind": role[0] if role[0] in ROLES else "",
                **_name(role[1], parameters),
                "ownRole": role[0] in ROLES and role in defined and role[1] not in ("", UNKNOWN),
                "clusterWide": kind == "ClusterRoleBinding",
            }
            roles.append({key: value for key, value in known.items() if value})
        if not kind or not all(map(is_fixed, (kind, *target))):  # an expression gives the kind, or adds fields or manifests
            roles.append(UNKNOWN_ROLE)
    return list({str(role): role for role in roles}.values())


def _name(text: str, parameters: dict[str, tuple[str, Manifest]]) -> Manifest:
    if is_fixed(text):
        return {"name": text}
    for stand_in, (name, spec) in parameters.items():
        if is_fixed(text.replace(stand_in, "")):
            values = spec.get("enum") or ()
            return {"parameter": name, "choices": [text.replace(stand_in, str(value)) for value in values]}
    return {}
