"""Finds the roles that a permit template binds, without rendering it. Each role is a dict with the keys that are known:

| Key | Content |
| --- | --- |
| `kind` | Role or ClusterRole |
| `name` | the name, if it is fixed |
| `parameter`, `choices` | the parameter that chooses the name, and the possible names if it has an `enum` |
| `ownRole` | true if the template also defines the role |
| `rules` | the rules of such a role; `named` replaces `resourceNames`, and `unknown` replaces a rule with an expression |
| `clusterWide` | true for a ClusterRoleBinding |
| `unknown` | true for a part of the template that may bind any role, in any way |
"""

from collections.abc import Iterable

from copyhold.apis.intent import Group
from copyhold.apis.meta import Manifest, text_at
from copyhold.policy.permits.permissions.roles import BINDINGS, ROLES
from copyhold.policy.rbac.needs import targets_of
from copyhold.policy.rbac.placeholders import UNKNOWN, is_fixed, placeholder

UNKNOWN_ROLE: Manifest = {"unknown": True}
UNKNOWN_RULE: Manifest = {"unknown": True}
LONGEST_RULES = 4096


def bound_roles(groups: Iterable[Group], schema: Manifest) -> list[Manifest]:
    """Each role once, from all branches. The groups have placeholders for their expressions, and `schema` is `paramSchema`."""
    targets = [target for group in groups for target in targets_of(group)]
    defined: dict[tuple[str, str], list[Manifest]] = {}
    for target in targets:
        if (kind := text_at(target, "kind")) in ROLES:
            defined.setdefault((kind, text_at(target, "metadata", "name")), []).extend(_rules(target))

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
            is_own = role in defined and role[1] not in ("", UNKNOWN)
            known = {
                "kind": role[0] if role[0] in ROLES else "",
                **_name(role[1], parameters),
                "ownRole": is_own,
                "rules": is_own and _limited(defined[role]),
                "clusterWide": kind == "ClusterRoleBinding",
            }
            roles.append({key: value for key, value in known.items() if value})
        if not kind or not all(map(is_fixed, (kind, *target))):  # an expression gives the kind, or adds fields or manifests
            roles.append(UNKNOWN_ROLE)
    return list({str(role): role for role in roles}.values())


def _rules(role: Manifest) -> list[Manifest]:
    written = role.get("rules") or []
    rules = list(map(_rule, written)) if isinstance(written, list) else [UNKNOWN_RULE]
    return [*rules, UNKNOWN_RULE] if "aggregationRule" in role or not all(map(is_fixed, role)) else rules


def _rule(rule: object) -> Manifest:
    if not isinstance(rule, dict) or not all(map(is_fixed, rule)):
        return UNKNOWN_RULE
    public = {name: rule[name] for name in ("verbs", "apiGroups", "resources", "nonResourceURLs") if rule.get(name)}
    if not all(isinstance(words, list) and all(map(is_fixed, words)) for words in public.values()):
        return UNKNOWN_RULE
    names = rule.get("resourceNames")  # an expression for the whole list may give an empty one, which allows all names
    return public | {"named": True} if isinstance(names, list) and names else public


def _limited(rules: list[Manifest]) -> list[Manifest]:
    """Each binding repeats the rules of its role, so their size is limited."""
    return rules if len(str(rules)) <= LONGEST_RULES else [UNKNOWN_RULE]


def _name(text: str, parameters: dict[str, tuple[str, Manifest]]) -> Manifest:
    if is_fixed(text):
        return {"name": text}
    for stand_in, (name, spec) in parameters.items():
        if is_fixed(text.replace(stand_in, "")):
            values = spec.get("enum") or ()
            return {"parameter": name, "choices": [text.replace(stand_in, str(value)) for value in values]}
    return {}
