"""Builds the webhook configurations for Template Operator's API groups. Those of v1 and legacy match the published ones.

| Webhook | Called for | Path |
| --- | --- | --- |
| `vtemplate.to.kb.io`, `vtemplate.kb.io` | deletion of a Template | `/validate-<group>-v1alpha1-template` |
| the others of v1 and legacy | creation of an instance, or a change of its spec | `/validate-<group>-v1alpha1-<kind>` |
| `parameters.<group>` | a new spec of a namespaced instance; in v2, only with special characters | `/parameters/<API group>` |
| `collection.<group>` | garbage collection of an object of a v1 or legacy instance | `/collection/<API group>` |
| `drift.templates.v2.stakater.com` | update or deletion of an output of a strict Template | `/drift` |

All fail closed. They are not called for the controller's own writes or for metadata changes of an instance, so an outage does not
block finalization. Each API group has its own configuration, so processes that serve different groups do not conflict.
The webhook for garbage collection has a separate one, because some clusters refuse its wildcard rule.
"""

from collections.abc import Mapping, Sequence

from copyhold.apis.instance_keys import STRICT
from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, NATIVE, Kind, kinds, parents
from copyhold.apis.meta import MANAGED, Manifest
from copyhold.apis.stakater import V2
from copyhold.manager.admission.policies import IS_MANAGER, MAY_WRITE_RECORDS, NOT_A_PERMIT, NOT_SYSTEM, VALIDATING
from copyhold.manager.admission.restores import UPDATES_FROM_BACKUP, restore_name
from copyhold.manager.admission.webhooks import EVERYWHERE, Place, WebhookScope, configuration, webhook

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
_NOT_A_RESTORED_INSTANCE = {
    "name": "not-a-restore",
    "expression": (
        f"!((request.operation == 'CREATE' ? {restore_name('object')} != '' : {UPDATES_FROM_BACKUP}) && {MAY_WRITE_RECORDS})"
    ),
}
# It selects every value of v2 that `policy.stakater.plain_values` refuses, so an outage does not block the other instances.
_HAS_SPECIAL_VALUE = {
    "name": "has-special-characters",
    "expression": (
        "object.?spec.?parameters.orValue([]).exists(p, ['value', 'defaultValue'].exists(f,"
        " f in p && type(p[f]) == string && !p[f].matches('^[-A-Za-z0-9._/:@=+]*$')))"
    ),
}

COLLECTOR = "system:serviceaccount:kube-system:generic-garbage-collector"
_BY_COLLECTOR = {
    # The chart's policy `copyhold-controller-webhooks` requires this expression.
    "name": "the-garbage-collector",
    "expression": f"request.userInfo.username in ['{COLLECTOR}', 'system:kube-controller-manager']",
}
# The namespace controller can have the same user name, but sends no preconditions.
_SINGLE_DELETE = {"name": "has-preconditions", "expression": "has(request.options.preconditions)"}
_NOT_ACCESS = {"name": "not-a-role-or-binding", "expression": "request.resource.group != 'rbac.authorization.k8s.io'"}

COLLECTED = frozenset({Family.V1, Family.LEGACY})
"""The API groups whose instances own their objects."""


def asked_kinds(families: frozenset[Family] = EVERY) -> list[Kind]:
    """The kinds of these API groups that have a validating webhook."""
    return [kind for kind in kinds(families) if (kind.family, kind.kind) in NAMES]


def path_of(kind: Kind) -> str:
    """The webhook path for a kind."""
    return f"/validate-{kind.group.replace('.', '-')}-{kind.version}-{kind.kind.lower()}"


def configurations(families: frozenset[Family], place: Place, bundle: str, reach: WebhookScope) -> Sequence[Manifest]:
    """The webhook configurations of these API groups. Pure.

    `bundle` has the PEM-encoded CAs with which the API server verifies the webhook. If `reach` is limited to namespaces, the
    webhooks are not called for cluster-scoped objects.
    """
    named = {name_of(family, reach): _hooks(family, place, bundle) for family in sorted(families - NATIVE)}
    for family in sorted(families & COLLECTED):
        named[collection_name(family, reach)] = [_collection_webhook(family, place, bundle)]
    return [
        configuration(VALIDATING, name, [_with_scope_labels(hook, reach) for hook in hooks], reach)
        for name, hooks in named.items()
    ]


def name_of(family: Family, reach: WebhookScope = EVERYWHERE) -> str:
    """The name of an API group's webhook configuration."""
    return f"{reach.name}-{family}"


def collection_name(family: Family, reach: WebhookScope = EVERYWHERE) -> str:
    """The name of the configuration with an API group's webhook for garbage collection."""
    return f"{name_of(family, reach)}-collection"


def collection_path(family: Family) -> str:
    """The path of that webhook."""
    return f"/collection/{family}"


def parameters_path(family: Family) -> str:
    """The path of an API group's webhook for the parameters of namespaced instances."""
    return f"/parameters/{family}"


def namespaced_instance(family: Family) -> Kind:
    """The kind TemplateInstance of an API group."""
    return next(kind for kind in parents(frozenset({family})) if kind.namespaced)


def _collection_webhook(family: Family, place: Place, bundle: str) -> Manifest:
    kind, *_ = parents(frozenset({family}))
    is_owned = f"oldObject.metadata.?ownerReferences.orValue([]).exists(r, r.apiVersion == '{kind.api_version}')"
    has_moved = f"request.userInfo.username == '{COLLECTOR}' && !has(oldObject.metadata.ownerReferences)"
    concerned = {"name": "owned-by-the-api-group-or-moved", "expression": f"{is_owned} || {has_moved}"}
    return webhook(place, bundle, collection_path(family), f"collection.{kind.group}", seconds=SECONDS, failure="Fail") | {
        "rules": [{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["DELETE"], "resources": ["*"]}],
        "sideEffects": "None",
        "objectSelector": {"matchExpressions": [{"key": MANAGED, "operator": "Exists"}]},
        "matchConditions": [_BY_COLLECTOR, _SINGLE_DELETE, _NOT_ACCESS, concerned],
    }


def _hooks(family: Family, place: Place, bundle: str) -> list[Manifest]:
    parameters = _parameters_webhook(namespaced_instance(family), place, bundle)
    if family is Family.V2:
        return [_drift_webhook(place, bundle), parameters]
    return [*(_kind_webhook(kind, place, bundle) for kind in asked_kinds(frozenset({family}))), parameters]


def _parameters_webhook(kind: Kind, place: Place, bundle: str) -> Manifest:
    rule = {"apiGroups": [kind.group], "apiVersions": [kind.version], "operations": ["CREATE", "UPDATE"]}
    return webhook(place, bundle, parameters_path(kind.family), f"parameters.{kind.group}", seconds=SECONDS, failure="Fail") | {
        "rules": [rule | {"resources": [kind.plural]}],
        "sideEffects": "None",
        "matchConditions": [*_CHANGED, *([_HAS_SPECIAL_VALUE] if kind.family is Family.V2 else []), _NOT_A_RESTORED_INSTANCE],
    }


def _kind_webhook(kind: Kind, place: Place, bundle: str) -> Manifest:
    operations = ["CREATE", "UPDATE"] if kind.is_parent else ["DELETE"]
    rule = {"apiGroups": [kind.group], "apiVersions": [kind.version], "operations": operations, "resources": [kind.plural]}
    made = webhook(place, bundle, path_of(kind), NAMES[kind.family, kind.kind], seconds=SECONDS, failure="Fail")
    return made | {"rules": [rule], "sideEffects": "None"} | ({"matchConditions": _CHANGED} if kind.is_parent else {})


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
    selector = hook["objectSelector"]
    return hook | {"objectSelector": selector | {"matchLabels": selector.get("matchLabels", {}) | dict(reach.labels)}}
