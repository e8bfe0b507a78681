"""Records permits in the states that `record_data.py` omits: run `python -m tests.compatibility.record_permits CHECKOUT`.

The cluster, the webhook and the controller run from CHECKOUT, a copy of the source of release 0.1.0.
Each permit has a template of its own name, which grants a RoleBinding with that fixed name.
"""

import sys
from functools import partial
from pathlib import Path

import yaml

from tests.compatibility.record_data import NAMESPACE, binding, is_ready, permit, reaches, record
from tests.compatibility.recordings import HERE
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.stage import RBAC, VERSION

ARCHIVE = HERE / "releases/0.1.0/permits.tar.xz"
CONTEXT = ref("v1", "ConfigMap", "context", NAMESPACE)
"""The object that the permit `blocked` waits for."""

STATES = {
    "new": "",
    "finalizer": "finalizer",
    "blocked": "finalizer Created CreatedByUser TemplateContextFailed",
    "failed-preflight": "finalizer Failed Preflight",
    "failed-activation": "finalizer Failed Activation",
    "retrying": "finalizer Retrying Preflight",
    "begun": "finalizer Approved ActivationBegun",
    "unrecorded": "finalizer Approved ActivationBegun",
    "applied": "finalizer Approved ActivationBegun inventory",
    "quorum": "finalizer Requested ApprovalRecorded",
    "secret-requested": "finalizer Requested PendingReview",
    "secret-active": "finalizer Active inventory",
    "fixed": "finalizer Active inventory",
    "endless": "finalizer Active inventory",
}
"""The name of each permit, and the words that `state` must return for it. The policy in `cluster.yaml` uses these names."""

GRANTED = ("unrecorded", "applied", "secret-active", "fixed", "endless")
"""The permits whose RoleBinding exists. After a refused status write, the release created one without an inventory entry."""


def state(manifest: Manifest) -> set[str]:
    """The phase, failure stage and latest reasons of a permit, and whether it has a finalizer and an inventory."""
    status = manifest.get("status") or {}
    reasons = [each["reason"] for each in (*status.get("transitions", ())[-1:], *status.get("conditions", ()))]
    flags = {"finalizer": manifest["metadata"].get("finalizers"), "inventory": status.get("processedItems")}
    words = {status.get("phase"), status.get("failure", {}).get("stage"), *reasons, *(key for key in flags if flags[key])}
    return {word for word in words if word}


def is_recorded(manifest: Manifest) -> bool:
    """Whether a permit is in the state that `STATES` names."""
    wanted, found = set(STATES[manifest["metadata"]["name"]].split()), state(manifest)
    return wanted <= found if wanted - {"finalizer"} else wanted == found


def secret(name: str) -> Manifest:
    """The Secret that this permit grants, if its name begins with `secret`."""
    return ref("v1", "Secret", name, NAMESPACE)


def _template(name: str) -> Manifest:
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
    targets = [binding(name) | {"roleRef": role, "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "dave"}]}]
    spec: Manifest = {"impersonation": {"name": "runner"}, "keepFor": "30d", "resources": [{"targets": targets}]}
    if name.startswith("secret"):
        generated = secret(name) | {"stringData": {"password": "{{ random_string(24) }}"}}
        spec["resources"].append({"policy": {"condition": "object == null"}, "targets": [generated]})
    if name != "endless":
        spec["defaultDuration"] = "1h"
    if name == "quorum":
        spec["approvals"] = {"required": 2}
    if name == "blocked":
        source = {"index": "team", "apiVersion": "v1", "kind": "ConfigMap", "name": "context", "optional": False}
        spec["context"] = {"resources": [source]}
    return ref(VERSION, "ResourcePermitTemplate", name, NAMESPACE) | {"spec": spec}


def _fill(api: Api, _kubeconfig: Path) -> None:
    def review(name: str, before: str, after: str) -> None:
        reaches(api, permit(name), before)
        api.as_user("bob").merge_patch(permit(name), {"status": {"phase": after}}, subresource="status").expect(200)

    for manifest in yaml.safe_load_all((HERE / "permits/cluster.yaml").read_text()):
        api.create(manifest).expect(201)
    eventually(lambda: api.list("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration").body["items"])
    for name in STATES:
        template = api.create(_template(name)).expect(201).body
        eventually(partial(is_ready, api, template))
        spec = {"template": {"kind": template["kind"], "name": name}}
        api.as_user("alice").create(permit(name) | {"spec": spec}).expect(201)
    for name in ("failed-activation", "begun", "quorum", *GRANTED):
        review(name, "Requested", "Approved")
    review("retrying", "Failed", "Retrying")
    for name in STATES:
        eventually(lambda name=name: is_recorded(api.get(permit(name)).body))
    for name in GRANTED:
        eventually(lambda name=name: api.get(binding(name)).expect(200))


if __name__ == "__main__":
    record(ARCHIVE, _fill, "manager.cli", "up", source=Path(sys.argv[1]).resolve())
