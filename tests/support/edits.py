"""A Tenant and its parents, for the tests of what an edit deletes."""

import re

from copyhold.apis.meta import CONFIRM_PRUNE
from tests.support.api import eventually, ref
from tests.support.stage import RBAC, config_map, group

OLD, OTHER = config_map("old", {"v": "1"}), config_map("other")
REFUSED = config_map("new", {"not a key": ""})
ORPHAN = {"deletion": "Orphan"}
MISSING = {"resources": [{"index": "found", "apiVersion": "v1", "kind": "Secret", "name": "missing", "optional": False}]}
"""A context that makes a group fail to render."""

BINDING = ref(f"{RBAC}/v1", "RoleBinding", "team") | {
    "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"},
    "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "alice"}],
}


def claim(storage_class, size="1Gi", **policy):
    """A group with a PersistentVolumeClaim and `recreate`."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}, "storageClassName": storage_class}
    return group(ref("v1", "PersistentVolumeClaim", "data") | {"spec": spec}, policy={"recreate": True, **policy})


class Edits:
    """A running controller without the delay of deletions, and with generated roles. The methods look at `space`."""

    def __init__(self, stage, wrap=lambda cluster: cluster):
        self.stage, self.tenant = stage, stage.tenant(of=stage.mark)
        stage.use_generated_roles()
        self.space = stage.namespace("space", self.tenant)
        self.manager = stage.stopped_manager(patience=0)
        self.manager.wrap = wrap
        stage.stack.enter_context(self.manager)

    def parent(self, word, *groups, ready="True", **spec):
        """Create a GlobalTenantResource for the Tenant, and wait for its result."""
        parent = self.stage.global_resource(word, *groups, tenantSelector={"matchLabels": {"of": self.stage.mark}}, **spec)
        if ready:
            self.stage.ready(parent, ready)
        return parent

    def edit(self, parent, *groups, ready="True", **spec):
        """Replace the groups, and return the Ready message."""
        self.stage.edit(parent, resources=list(groups), **spec)
        self.stage.ready(parent, ready)
        self.manager.idle()
        return self.stage.ready(parent, ready)["message"]

    def at(self, target):
        """The target in the namespace."""
        return target | {"metadata": target["metadata"] | {"namespace": self.space}}

    def uid(self, target):
        """The UID of a target, or None if it is absent or being deleted."""
        metadata = self.stage.api.get(self.at(target)).expect(200, 404).body["metadata"]
        return None if "deletionTimestamp" in metadata else metadata.get("uid")

    def reports(self, parent, target, reason):
        """Wait until a target has this reason."""
        name = f"{target['kind']} {self.space}/{target['metadata']['name']}"
        eventually(lambda: self.stage.items(parent)[name]["status"]["reason"] == reason)

    def confirm(self, parent, message):
        """Set the annotation that a message asks for."""
        digest = re.search(rf"{CONFIRM_PRUNE}=(\w+)", message)[1]
        self.stage.api.merge_patch(parent, {"metadata": {"annotations": {CONFIRM_PRUNE: digest}}}).expect(200)

    def leave(self):
        """Remove the namespace from its Tenant."""
        self.stage.api.merge_patch(ref("v1", "Namespace", self.space), {"metadata": {"labels": None}}).expect(200)
