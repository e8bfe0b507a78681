"""Enforces `spec.targetNamespaces` of a v2 Template, and keeps its objects out of reserved namespaces."""

from collections.abc import Mapping

from apis.meta import Ref
from apis.problems import Blocked, Invalid
from apis.reasons import Reason
from apis.stakater.v2template import EVERYWHERE, NamespaceList, TargetNamespaces
from policy.accounts_namespace import check_outside


def check_target(targets: TargetNamespaces | None, template: Ref, namespace: str, labels: Mapping[str, str]) -> None:
    """Raise Blocked(NamespaceNotPermitted) when an instance in this namespace may not use the Template."""
    if not is_permitted(targets, template, namespace, labels):
        message = (
            f"Namespace {namespace} is not permitted to instantiate Template {template.namespace}/{template.name}. "
            "Check Template's targetNamespaces configuration"
        )
        raise Blocked(Reason.NAMESPACE_NOT_PERMITTED, message)


def is_permitted(targets: TargetNamespaces | None, template: Ref, namespace: str, labels: Mapping[str, str]) -> bool:
    """Whether a namespace may use the Template: `explicit` or the selector allows it, and `explicit.deny` does not list it.

    Without `targetNamespaces`, only the Template's own namespace may. An `explicit` without `allow` allows all namespaces.
    """
    if targets is None:
        return namespace == template.namespace
    if (explicit := targets.explicit) is not None:
        if explicit.deny is not None and _lists(explicit.deny, namespace):
            return False
        if explicit.allow is None or _lists(explicit.allow, namespace):
            return True
    return targets.selector is not None and targets.selector.lower().matches(labels)


def _lists(names: NamespaceList, namespace: str) -> bool:
    return EVERYWHERE in names.literal or namespace in names.literal


def check_output(ref: Ref, reserved: frozenset[str], source: str) -> None:
    """Raise Invalid for a `reserved` namespace or an object in it. Otherwise any Template author could replace Copyhold's keys.

    For all other namespaces, the ServiceAccount's permissions decide.
    """
    check_outside(ref, reserved, source)
    namespace = ref.name if (ref.group, ref.kind) == ("", "Namespace") else ref.namespace
    if namespace in reserved:
        what = f"{source}: {ref.api_version}/{ref.kind} {ref.name}"
        message = f"{what}: Templates cannot write to {namespace}, the controller's namespace: name another one"
        raise Invalid(Reason.TEMPLATE_EXECUTION_FAILED, message)
