"""Prevents privilege escalation: a user cannot write or bind a role with permissions that the user does not have.

The verbs `escalate` (on the role) and `bind` (on the role that a binding refers to) lift this restriction
(https://kubernetes.io/docs/reference/access-authn-authz/rbac/#privilege-escalation-prevention-and-bootstrapping).
"""

from collections.abc import Iterable
from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.attributes import MASTERS, RequestAttributes
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.status import ObjectName, StatusError, forbidden, not_found
from copyhold.manager.embedded.auth.rbac import GROUP, RbacAuthorizer
from copyhold.manager.embedded.auth.refusal import quoted_list
from copyhold.manager.embedded.auth.rule import ALL, RbacRule

KINDS = frozenset({"roles", "clusterroles", "rolebindings", "clusterrolebindings"})
EVERYTHING = (RbacRule((ALL,), (ALL,), (ALL,)), RbacRule((ALL,), urls=(ALL,)))
_GC_FIELDS = ("ownerReferences", "finalizers", "selfLink", "managedFields")


def check_escalation(asked: RequestAttributes, new: Manifest, old: Manifest | None, authorizer: RbacAuthorizer) -> None:
    """Reject a write of a Role, ClusterRole or binding that grants more permissions than the user has.

    The name in `asked` comes from the request path, so it is empty for a POST. This runs before the object is validated.
    Raises 403. Raises 404 for a binding to a missing role, unless the user may `bind` that role.
    """
    if asked.group != GROUP or asked.resource not in KINDS or asked.subresource or MASTERS in asked.user.groups:
        return
    if asked.resource in ("roles", "clusterroles"):
        _check_role(asked, new, old, authorizer)
    else:
        _check_binding(asked, new, old, authorizer)


def _check_role(asked: RequestAttributes, new: Manifest, old: Manifest | None, authorizer: RbacAuthorizer) -> None:
    if authorizer.decide(replace(asked, verb="escalate", version="*")).allowed or _only_gc_fields_changed(new, old):
        return
    about = ObjectName(GROUP, asked.resource, new["metadata"].get("name", ""))
    _require_rules(asked, about, map(RbacRule.of, new.get("rules") or ()), authorizer)
    aggregates = _aggregates(new) or (old is not None and _aggregates(old))
    if asked.resource == "clusterroles" and aggregates and _missing_rules(asked, EVERYTHING, authorizer)[0]:
        raise forbidden(about, "must have cluster-admin privileges to use the aggregationRule")


def _check_binding(asked: RequestAttributes, new: Manifest, old: Manifest | None, authorizer: RbacAuthorizer) -> None:
    if _only_gc_fields_changed(new, old):
        return
    reference = new.get("roleRef") or {}
    if _may_bind(asked, reference, authorizer):
        return
    try:
        rules = authorizer.rules_of(reference, asked.namespace)
    except StatusError as error:
        # The real server reports the binding's resource together with the name of the missing role.
        raise not_found(ObjectName(GROUP, asked.resource, reference.get("name", ""))) if error.code == 404 else error from error
    _require_rules(asked, ObjectName(GROUP, asked.resource, new["metadata"].get("name", "")), rules, authorizer)


def _may_bind(asked: RequestAttributes, reference: Manifest, authorizer: RbacAuthorizer) -> bool:
    resource = {"ClusterRole": "clusterroles", "Role": "roles"}.get(reference.get("kind", ""))
    if resource is None:
        return False
    group, name = reference.get("apiGroup", ""), reference.get("name", "")
    bind = RequestAttributes(asked.user, "bind", group, "*", resource, namespace=asked.namespace, name=name)
    return authorizer.decide(bind).allowed


def _require_rules(asked: RequestAttributes, about: ObjectName, rules: Iterable[RbacRule], authorizer: RbacAuthorizer) -> None:
    missing, trouble = _missing_rules(asked, rules, authorizer)
    if not missing:
        return
    user = asked.user
    # Two rules can lack the same permission, so remove duplicates.
    listed = "\n".join(sorted(set(map(str, _compact(missing)))))
    who = f"user {quote(user.name)} (groups={quoted_list(user.groups)})"
    resolution = f"; resolution errors: [{trouble}]" if trouble else ""
    raise forbidden(about, f"{who} is attempting to grant RBAC permissions not currently held:\n{listed}{resolution}")


def _missing_rules(asked: RequestAttributes, rules: Iterable[RbacRule], authorizer: RbacAuthorizer) -> tuple[list[RbacRule], str]:
    held, trouble = authorizer.rules(asked.user, asked.namespace)
    parts = (part for rule in rules for part in rule.parts())
    return [part for part in parts if not any(own.covers(part) for own in held)], trouble


def _compact(parts: Iterable[RbacRule]) -> list[RbacRule]:
    """Merge the rules that differ only in their verb."""
    paths: list[RbacRule] = []
    verbs: dict[tuple[tuple[str, ...], ...], tuple[str, ...]] = {}
    for part in parts:
        if part.urls:
            paths.append(part)
            continue
        place = (part.groups, part.resources, part.names)
        verbs[place] = (*verbs.get(place, ()), *part.verbs)
    return paths + [RbacRule(said, *place) for place, said in verbs.items()]


def _aggregates(role: Manifest) -> bool:
    return bool((role.get("aggregationRule") or {}).get("clusterRoleSelectors"))


def _only_gc_fields_changed(new: Manifest, old: Manifest | None) -> bool:
    """Return True if the update changes only fields that the garbage collector writes."""
    return old is not None and _without_gc_fields(new) == _without_gc_fields(old)


def _without_gc_fields(manifest: Manifest) -> Manifest:
    metadata = {key: value for key, value in manifest["metadata"].items() if key not in _GC_FIELDS and value}
    rest = {key: value for key, value in manifest.items() if key not in ("metadata", "apiVersion", "kind") and value}
    return rest | {"metadata": metadata}
