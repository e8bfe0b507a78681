"""Recognises the namespace exclusions that AKS and GKE add to every webhook. Removing them would only start a write loop."""

from copyhold.apis.meta import Manifest

AKS_MANAGER = "admissionsenforcer"
AKS_DISABLED = "admissions.enforcer/disabled"
"""The annotation with which an administrator tells AKS to leave a webhook configuration alone."""

_AKS_LABELS = ("control-plane", "kubernetes.azure.com/managedby")
_NAME = "kubernetes.io/metadata.name"
_SYSTEM_PREFIXES = ("kube-", "gke-", "aks-")


def with_platform_selectors(wanted: Manifest, live: Manifest) -> Manifest:
    """`wanted` with the exclusions that the platform added to the webhooks of `live`. No other change of `live` is kept."""
    if "webhooks" not in wanted or (live["metadata"].get("annotations") or {}).get(AKS_DISABLED) == "true":
        return wanted
    selectors = {webhook["name"]: webhook.get("namespaceSelector") or {} for webhook in live.get("webhooks") or ()}
    webhooks = []
    for webhook in wanted["webhooks"]:
        selector = webhook["namespaceSelector"]
        own = selector.get("matchExpressions", [])
        by_aks = _written_by_aks(live, webhook["name"])
        found = selectors.get(webhook["name"], {}).get("matchExpressions") or ()
        kept = [each for each in found if each in own or _is_exclusion(each, by_aks=by_aks)]
        expressions = [*(each for each in own if each not in kept), *kept]
        webhooks.append(webhook | {"namespaceSelector": selector | {"matchExpressions": expressions}} if kept else webhook)
    return wanted | {"webhooks": webhooks}


def _is_exclusion(expression: Manifest, *, by_aks: bool) -> bool:
    key, operator = expression["key"], expression["operator"]
    if key == _NAME:  # every namespace has this label, so DoesNotExist would disable the webhook
        return operator == "NotIn" and all(name.startswith(_SYSTEM_PREFIXES) for name in expression.get("values") or ())
    return operator in ("NotIn", "DoesNotExist") and (by_aks or key in _AKS_LABELS)


def _written_by_aks(live: Manifest, name: str) -> bool:
    entries = (entry for entry in live["metadata"].get("managedFields") or () if entry.get("manager") == AKS_MANAGER)
    key = f'k:{{"name":"{name}"}}'
    return any("f:namespaceSelector" in entry.get("fieldsV1", {}).get("f:webhooks", {}).get(key, {}) for entry in entries)
