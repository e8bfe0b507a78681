"""The namespace of the platform's ServiceAccounts. It is reserved, unless a team has created a namespace of that name."""

from collections.abc import Mapping

from copyhold.apis import capsule
from copyhold.apis.intent import Identity
from copyhold.apis.meta import ACCOUNTS_LABEL, ACCOUNTS_NAMESPACE, TENANT_LABEL, Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason

TENANT_LABELS = (TENANT_LABEL, capsule.TENANT_LABEL)


def namespace_manifest() -> Manifest:
    """The namespace as an installation creates it."""
    labels = {ACCOUNTS_LABEL: "true", "pod-security.kubernetes.io/enforce": "restricted"}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": ACCOUNTS_NAMESPACE, "labels": labels}}


def is_accounts_namespace(namespace: Manifest) -> bool:
    """Whether this is the platform's namespace. Admission lets only an administrator set its label."""
    metadata = namespace["metadata"]
    if metadata["name"] != ACCOUNTS_NAMESPACE:
        return False
    labels = metadata.get("labels") or {}
    return labels.get(ACCOUNTS_LABEL) == "true" and labels.keys().isdisjoint(TENANT_LABELS)


def is_taken(namespaces: Mapping[str, Manifest]) -> bool:
    """Whether another namespace has the name. Parents keep serving that one, so that an upgrade prunes nothing."""
    found = namespaces.get(ACCOUNTS_NAMESPACE)
    return found is not None and not is_accounts_namespace(found)


def refusal(cause: str, otherwise: str) -> Blocked:
    """The problem of a ServiceAccount in a namespace that a team may control. `otherwise` is the remedy if none does."""
    remedy = f"if a team has created it, move its contents and delete it; otherwise {otherwise}"
    message = f"namespace {ACCOUNTS_NAMESPACE} cannot have the platform's ServiceAccounts, because {cause}: {remedy}"
    return Blocked(Reason.ACCOUNT_REFUSED, message)


def taken_refusal(account: Identity | None, namespaces: Mapping[str, Manifest]) -> Blocked | None:
    """The problem of a cluster-scoped parent with this ServiceAccount, if a team has taken the name of the namespace."""
    if account is None or account.namespace != ACCOUNTS_NAMESPACE or not is_taken(namespaces):
        return None
    labels = namespaces[ACCOUNTS_NAMESPACE]["metadata"].get("labels") or {}
    if tenant_label := next((label for label in TENANT_LABELS if label in labels), None):
        return refusal(f"it has the label {tenant_label}", "remove that label")
    return refusal(f"it lacks the label {ACCOUNTS_LABEL}=true", "add that label")


def check_outside(ref: Ref, reserved: frozenset[str], source: str) -> None:
    """Raise Invalid for a target that is the namespace, or is in it. A binding or a token there would expose all accounts."""
    namespace = ref.name if (ref.group, ref.kind) == ("", "Namespace") else ref.namespace
    if namespace == ACCOUNTS_NAMESPACE and namespace in reserved:
        fault = f"namespace {namespace} is reserved for the platform's ServiceAccounts"
        raise Invalid(Reason.FOREIGN_NAMESPACE, f"{source}: {ref}: {fault}: name another namespace")
