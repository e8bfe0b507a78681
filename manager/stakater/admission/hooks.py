"""Builds the webhook configurations for Template Operator's API groups. Those of v1 and legacy match the published ones.

| Webhook | Called for | Path |
| --- | --- | --- |
| `vtemplate.to.kb.io`, `vtemplate.kb.io` | deletion of a Template | `/validate-<group>-v1alpha1-template` |
| the others of v1 and legacy | creation of an instance, or a change of its spec | `/validate-<group>-v1alpha1-<kind>` |
| `drift.templates.v2.stakater.com` | update or deletion of an output of a strict Template | `/drift` |

All fail closed. They are not called for the controller's own writes or for metadata changes of an instance, so an outage does not
block finalization. Each API group has its own configuration, so processes that serve different groups do not conflict.
"""

from collections.abc import Mapping, Sequence

from apis.intent import Family
from apis.kind import EVERY, NATIVE, Kind, kinds
from apis.meta import Manifest
from apis.stakater import V2
from apis.stakater.marks import STRICT
from manager.admission.policies import IS_MANAGER, MAY_WRITE_RECORDS, NOT_A_PERMIT, NOT_SYSTEM, VALIDATING
from manager.admission.restores import UPDATES_FROM_BACKUP
from manager.admission.webhooks import EVERYWHERE, Place, WebhookScope, configuration, webhook

DRIFT = "/drift"
SECONDS = 10

NAMES: Mapping[tuple[Family, str], str] = {
    (Family.V1, "Template"): "vtemplate.to.kb.io",
    (Family.V1, "TemplateInstance"): "vtemplateinstance.to.kb.io",
    (Family.V1, "ClusterTemplateInstance"): "vclustertemplateinstance.to.kb.io",
    (Family.LEGACY, "Template"): "vtemplate.kb.io",
    (Family.LEGACY, "TemplateInstance"): "vtemplateinstance.kb.io",
    (Family.LEGACY, "TemplateGroupInstance"): "vtemplategroupinstance.kb.io",
}

_CHANGED = [
    {"name": "spec-changed", "expression": "request.operation == 'CREATE' || object.?spec != oldObject.?spec"},
    {"name": "not-ending", "expression": "!has(object.metadata.deletionTimestamp)"},
]
_NOT_SYSTEM_OR_CONTROLLER = [
    {"name": "not-a-system-component", "expression": NOT_SYSTEM},
    {"name": "not-the-manager", "expression": f"!{IS_MANAGER}"},
]
_NOT_A_RESTORE = {
    "name": "not-a-restore",
    "expression": f"!(request.operation == 'UPDATE' && {UPDATES_FROM_BACKUP} && {MAY_WRITE_RECORDS})",
}


def asked_kinds(families: frozenset[Family] = EVERY) -> list[Kind]:
    """The kinds of these API groups that have a validating webhook."""
    return [kind for kind in kinds(families) if (kind.family, kind.kind) in NAMES]


def path_of(kind: Kind) -> str:
    """The webhook path for a kind."""
    return f"/validate-{kind.group.replace('.', '-')}-{kind.version}-{kind.kind.lower()}"


def configurations(families: frozenset[Family], place: Place, bundle: str, reach: WebhookScope) -> Sequence[Manifest]:
    """One webhook configuration for each of these API groups that has webhooks. Pure.

    `bundle` has the PEM-encoded CAs with which the API server verifies the webhook. If `reach` is limited to namespaces, the
    webhooks are not called for cluster-scoped objects.
    """
    return [
        configuration(
            VALIDATING, name_of(family, reach), [_with_scope_labels(hook, reach) for hook in _hooks(family, place, bundle)], reach
        )
        for family in sorted(families - NATIVE)
    ]


def name_of(family: Family, reach: WebhookScope = EVERYWHERE) -> str:
    """The name of an API group's webhook configuration."""
    return f"{reach.name}-{family}"


def _hooks(family: Family, place: Place, bundle: str) -> list[Manifest]:
    if family is Family.V2:
        return [_drift_webhook(place, bundle)]
    return [_kind_webhook(kind, place, bundle) for kind in asked_kinds(frozenset({family}))]


def _kind_webhook(kind: Kind, place: Place, bundle: str) -> Manifest:
    operations = ["CREATE", "UPDATE"] if kind.lower is not None else ["DELETE"]
    rule = {"apiGroups": [kind.group], "apiVersions": [kind.version], "operations": operations, "resources": [kind.plural]}
    made = webhook(place, bundle, path_of(kind), NAMES[kind.family, kind.kind], seconds=SECONDS, failure="Fail")
    return made | {"rules": [rule], "sideEffects": "None"} | ({"matchConditions": _CHANGED} if kind.lower is not None else {})


def _drift_webhook(place: Place, bundle: str) -> Manifest:
    rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE", "DELETE"], "resources": ["*"]}
    return webhook(place, bundle, DRIFT, f"drift.{V2}", seconds=SECONDS, failure="Fail") | {
        "rules": [rule],
        "sideEffects": "None",
        "objectSelector": {"matchLabels": {STRICT: "true"}},
        "matchConditions": [*_NOT_SYSTEM_OR_CONTROLLER, _NOT_A_RESTORE, {"name": "not-a-permit", "expression": NOT_A_PERMIT}],
    }


def _with_scope_labels(hook: Manifest, reach: WebhookScope) -> Manifest:
    """Add the labels of `reach` to the webhook's `objectSelector`."""
    if not reach.labels:
        return hook
    return hook | {"objectSelector": {"matchLabels": hook["objectSelector"].get("matchLabels", {}) | dict(reach.labels)}}
