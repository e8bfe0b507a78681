"""Targets with data or access, and what users do about their removal."""

import re

from copyhold.apis.meta import CONFIRM_PRUNE, RBAC
from tests.support.api import eventually, ref
from tests.support.stage import config_map

ORPHAN = {"deletion": "Orphan"}
CONFIRM = {"confirmDeletion": True}
DISPOSABLE = {"disposable": True}
REFUSED = config_map("refused", {"not a key": "1"})


def claim(name="data", namespace=None):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    return ref("v1", "PersistentVolumeClaim", name, namespace) | {"spec": spec}


def namespace(stage, word="made"):
    manifest = ref("v1", "Namespace", stage.name(word))
    stage.made.append(manifest)
    return manifest


def binding(*names, name="team", namespace=None, role="view"):
    """The name `robot` is a ServiceAccount."""
    robot = {"kind": "ServiceAccount", "name": "robot", "namespace": "default"}
    subjects = [robot if subject == "robot" else {"kind": "User", "name": subject} for subject in names]
    role_ref = {"apiGroup": RBAC, "kind": "ClusterRole", "name": role}
    return ref(f"{RBAC}/v1", "RoleBinding", name, namespace) | {"roleRef": role_ref, "subjects": subjects}


def subjects(stage, namespace, name="team"):
    reply = stage.api.get(binding(name=name, namespace=namespace))
    return [subject["name"] for subject in reply.body.get("subjects") or ()] if reply.status == 200 else None


def exists(stage, manifest):
    reply = stage.api.get(manifest)
    return reply.status == 200 and "deletionTimestamp" not in reply.body["metadata"]


def deleted(stage, manifest):
    eventually(lambda: not exists(stage, manifest))


def reports(stage, parent, type_, text=""):
    """Wait for a condition with this text, and return its message."""

    def check():
        message = stage.condition(parent, type_)["message"]
        assert text in message
        return message

    return eventually(check)


def confirm(stage, parent, text=""):
    digest = re.search(rf"{CONFIRM_PRUNE}=(\w+)", reports(stage, parent, "PruneBlocked", text))[1]
    stage.api.merge_patch(parent, {"metadata": {"annotations": {CONFIRM_PRUNE: digest}}}).expect(200)


def distribute(stage, *groups, count=1, **spec):
    """A Ready parent for a Tenant, and the Tenant's namespaces."""
    tenant = stage.tenant(of=stage.mark)
    spaces = [stage.namespace(f"n{number}", tenant) for number in range(count)]
    parent = for_tenant(stage, "owner", *groups, **spec)
    stage.ready(parent)
    return parent, *spaces


def for_tenant(stage, word, *groups, **spec):
    return stage.global_resource(word, *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, **spec)


def once(stage, word, *groups):
    """A Ready parent with the scope None."""
    parent = stage.global_resource(word, *groups, scope="None")
    stage.ready(parent)
    return parent
