"""The spec of a parent as a manifest."""

import yaml

from tests.model.cluster import TENANT_LABEL
from tests.model.stakes.world import BOX, KINDS, LOCAL, PEOPLE, UNSCOPED, stem
from tests.support.api import ref
from tests.support.stage import RBAC

POLICIES = {
    "orphan": {"deletion": "Orphan"},
    "confirm": {"confirmDeletion": True},
    "disposable": {"disposable": True},
    "immediate": {"rollout": "Immediate"},
    "wait": {"wait": True},  # no claim is ever Bound
    "sourced": {},  # the group renders nothing while its source is missing
    "broken": {},  # its template has an error
}
"""The words of a policy. `default` is none of them."""

ROLLOUT = {"batchSize": 1, "interval": "50s", "timeout": "24h"}
"""About one wave for each burst. No history reaches the timeout, which would turn a hang into a halt."""

VERSIONS = {"RoleBinding": f"{RBAC}/v1", "Deployment": "apps/v1"}
SOURCE = "source"
HEALTHY = "object.spec.template.spec.containers[0].image != 'bad'"


def reference(stage, name, space=None):
    """The reference to a target."""
    kind = KINDS[stem(name)]
    if name == BOX:
        return ref("v1", kind, stage.name(BOX))
    return ref(VERSIONS.get(kind, "v1"), kind, name, space and stage.name(space))


def spec(stage, word, parent):
    """The spec has no resync, which would hide a missed trigger."""
    groups = [_group(stage, word, parent, name) for name in parent.groups]
    fields = {"resources": groups or [{"template": "# empty"}], "cordoned": parent.cordoned, "resyncPeriod": "0s"}
    if word == LOCAL:
        fields["serviceAccount"] = {"name": stage.account.name}
    elif word in UNSCOPED:
        fields["scope"] = "None"
    else:
        fields["tenantSelector"] = {"matchLabels": {parent.tenant_label: stage.mark}}
    if parent.dependency != "none":
        fields["dependsOn"] = [{"name": stage.name(parent.dependency)}]
    if parent.rollout:
        fields["rollout"] = ROLLOUT
    return fields


def _group(stage, word, parent, name):
    group = parent.groups[name]
    policy = {"protect": False} | ({"readyExpr": HEALTHY} if stem(name) == "app" else {})
    for choice in group.policy:
        policy |= POLICIES[choice]
    fields = {"name": group.title, "policy": policy}
    if word not in UNSCOPED:
        fields["namespaceSelector"] = {"matchLabels": {parent.namespace_label: stage.mark}}

    source = {"apiVersion": "v1", "namespace": stage.home, "name": SOURCE}
    if stem(name) == "secret":
        return fields | {"namespacedItems": [source | {"kind": "Secret", "as": name}]}

    target = _target(stage, word, parent, name)
    if group.value != "none" and not group.policy & {"sourced", "broken"}:
        return fields | {"targets": [target]}

    template = "# empty" if group.value == "none" else yaml.safe_dump(target)
    if "sourced" in group.policy:
        fields["context"] = {"resources": [source | {"kind": "ConfigMap", "index": "found", "optional": True}]}
        template = "{% if context.found %}\n" + template + "\n{% endif %}"
    if "broken" in group.policy:
        template += "\n# {{ context.absent.field }}"
    return fields | {"template": template}


def _target(stage, word, parent, name):
    value = parent.groups[name].value
    target = reference(stage, name, BOX if word in UNSCOPED else None)
    if "refused" in value:
        target["metadata"]["annotations"] = {"not a key": ""}

    match stem(name):
        case "box":
            target["metadata"]["labels"] = {TENANT_LABEL: stage.name("tenant"), "blue": stage.mark}
        case "claim":
            target["spec"] = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        case "team":
            target["roleRef"] = {"apiGroup": RBAC, "kind": "ClusterRole", "name": parent.groups[name].role}
            target["subjects"] = [_subject(stage, subject) for subject in value.split(",") if subject != "refused"]
        case "config":
            target["data"] = {"v": value}
        case "unwatched":
            target["template"] = {"spec": {"containers": [{"name": "app", "image": value}]}}
        case "app":
            secrets = sorted(other for other in parent.groups if stem(other) == "secret")
            volumes = [{"name": secret, "secret": {"secretName": secret}} for secret in secrets]
            pod = {"containers": [{"name": "app", "image": value}]} | ({"volumes": volumes} if volumes else {})
            template = {"metadata": {"labels": {"app": name}}, "spec": pod}
            target["spec"] = {"selector": {"matchLabels": {"app": name}}, "template": template}
    return target


def _subject(stage, name):
    if name in PEOPLE:
        return {"apiGroup": RBAC, "kind": PEOPLE[name], "name": name}
    return {"kind": "ServiceAccount", "name": name, "namespace": stage.home}
