"""Manifests and steps for the rollouts of groups with `forEach`."""

from tests.support.api import eventually, ref
from tests.support.stage import RBAC

SLOWLY = {"batchSize": 1, "interval": "1h"}


def edit(stage, parent, one, spaces, **spec):
    return stage.edit(parent, resources=[one | {"namespaceNames": {"include": spaces}}], **spec)


def pause(stage, parent, one, spaces):
    edit(stage, parent, one, spaces, rollout=SLOWLY)
    eventually(lambda: stage.read(parent)["status"].get("rollout", {}).get("waitingFor") == "Interval")


def rollout(stage, parent):
    return stage.read(parent)["status"]["rollout"]


def binding(*users, role="view"):
    return ref(f"{RBAC}/v1", "RoleBinding", "{{ item.metadata.name }}") | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": user} for user in users],
    }


def users(stage, name, space):
    return [subject["name"] for subject in stage.read(ref(f"{RBAC}/v1", "RoleBinding", name, space)).get("subjects", ())]


ACCESS = {
    "rules": ref(f"{RBAC}/v1", "Role", "x")
    | {"rules": [{"apiGroups": [""], "resources": ["{{ item.data.v }}"], "verbs": ["get"]}]},
    "roleRef": binding("bob", role="{{ item.data.v }}"),
    "subjects": binding() | {"subjects": [{"kind": "ServiceAccount", "name": "{{ item.data.v }}"}]},
}
