"""Records `access.tar.xz`: the targets of `forEach` items, access with several sharers, and a permit with `failSafe`."""

from functools import partial
from pathlib import Path

from copyhold.apis.meta import FAIL_SAFE_PREFIX
from tests.compatibility.changes.record import FORMS, create_parent, parent
from tests.compatibility.controller import controller, load
from tests.compatibility.folder import run_permit
from tests.compatibility.record_data import NAMESPACE, is_ready, permit, reaches, record
from tests.compatibility.recordings import HERE
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.permits import role_binding
from tests.support.stage import RBAC, VERSION, config_map, group

SPACES = (NAMESPACE, "solar-prod")
ITEMS = ((NAMESPACE, "cart"), (NAMESPACE, "search"), ("solar-prod", "cart"))
"""The namespace and the name of each item. Each form of inventory has its own ConfigMaps `FORM-NAME`."""

FAIL_SAFE = "fail-safe"
"""The name of the permit, of its template and of its RoleBinding."""


def item(form: str, namespace: str, name: str) -> Manifest:
    """An item of the parent `form`."""
    return config_map(f"{form}-{name}", {"user": name}, namespace, labels={"example.com/item-of": form})


def member_label(form: str) -> str:
    """The label of the namespaces that render the targets in `shared_by_namespaces`."""
    return f"example.com/{form}"


def shared_by_namespaces(form: str) -> list[Manifest]:
    """The role and the binding that each namespace renders with the same content."""
    name = f"{form}-namespaces"
    return [
        ref(f"{RBAC}/v1", "ClusterRole", name) | {"rules": [{"apiGroups": [""], "resources": ["namespaces"], "verbs": ["get"]}]},
        role_binding(name, "", name, "carol") | ref(f"{RBAC}/v1", "ClusterRoleBinding", name),
    ]


def job_of(stored_permit: Manifest) -> Manifest:
    """The Job that owns the targets of a permit."""
    return ref("batch/v1", "Job", FAIL_SAFE_PREFIX + stored_permit["metadata"]["uid"], NAMESPACE)


def _parent(api: Api, form: str) -> None:
    """Each item has a ConfigMap and a RoleBinding. The items of a namespace share the RoleBinding and the Secret `FORM-items`."""
    for namespace, name in ITEMS:
        api.create(item(form, namespace, name)).expect(201)
    for namespace in SPACES:
        api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": {member_label(form): "member"}}}).expect(200)
    for_items = group(
        config_map("{{ item.metadata.name }}-settings", {"user": "{{ item.data.user }}"}),
        role_binding("{{ item.metadata.name }}", "", "view", "{{ item.data.user }}"),
        role_binding(f"{form}-items", "", "view", "carol"),
        ref("v1", "Secret", f"{form}-items") | {"stringData": {"note": "not a credential"}},
        forEach={"apiVersion": "v1", "kind": "ConfigMap", "selector": {"matchLabels": {"example.com/item-of": form}}},
    )
    for_namespaces = group(*shared_by_namespaces(form), namespaceSelector={"matchLabels": {member_label(form): "member"}})
    others = group(*(config_map(f"{form}-{number}") for number in range(FORMS[form])), namespaceNames={"include": [NAMESPACE]})
    create_parent(api, form, [for_items, for_namespaces, others])
    eventually(partial(is_ready, api, parent(form)), timeout=60)


def _permit(api: Api, kubeconfig: Path) -> None:
    eventually(partial(is_ready, api, ref(VERSION, "ResourcePermitTemplate", FAIL_SAFE, NAMESPACE)))
    run_permit(kubeconfig, "request", FAIL_SAFE, "--name", FAIL_SAFE, user="alice")
    reaches(api, permit(FAIL_SAFE), "Requested")
    run_permit(kubeconfig, "approve", FAIL_SAFE, "--yes", "--wait")

    # The embedded cluster has no Job controller, so this writes the status that a real cluster would write.
    job = api.get(job_of(api.get(permit(FAIL_SAFE)).expect(200).body)).expect(200).body
    now = job["metadata"]["creationTimestamp"]
    conditions = [{"type": kind, "status": "True", "lastTransitionTime": now} for kind in ("SuccessCriteriaMet", "Complete")]
    status = {"startTime": now, "completionTime": now, "conditions": conditions}
    job_controller = api.as_user("system:serviceaccount:kube-system:job-controller", groups=["system:masters"])
    job_controller.merge_patch(job, {"status": status}, subresource="status").expect(200)
    eventually(partial(is_ready, api, permit(FAIL_SAFE)))


def _fill(api: Api, kubeconfig: Path) -> None:
    api.create(ref("v1", "Namespace", "copyhold-system")).expect(201)
    with controller(api, kubeconfig):
        load(api, HERE / "manifests/cluster/platform.yaml", HERE / "access/cluster.yaml")
        _permit(api, kubeconfig)
        for form in FORMS:
            _parent(api, form)


def record_access(archive: Path) -> None:
    """Write the archive with the code of this checkout."""
    record(archive, _fill, "copyhold.manager.embedded")
