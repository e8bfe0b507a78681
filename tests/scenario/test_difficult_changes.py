"""Manifests and changes that a plain server-side apply gets wrong: defaults, immutable fields, placeholders and nulls."""

from typing import Any

import pytest

from copyhold.policy.account import Accounts
from tests.scenario.cases.reconciles import target_writes, writes_of_another_look
from tests.support.api import Manifest, ref
from tests.support.ownership import hold_of, marks
from tests.support.stage import RBAC, Stage, config_map, group

RECREATE = {"recreate": True}


def workload(kind: str, app: str = "web", **spec: Any) -> Manifest:
    """A Deployment or StatefulSet with these additional fields."""
    pod = {"metadata": {"labels": {"app": app}}, "spec": {"containers": [{"name": "web", "image": "web:1"}]}}
    return ref("apps/v1", kind, "web") | {"spec": {"selector": {"matchLabels": {"app": app}}, "template": pod, **spec}}


def binding(role: str) -> Manifest:
    """A RoleBinding to a ClusterRole."""
    return ref(f"{RBAC}/v1", "RoleBinding", "team") | {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role}}


def job(image: str) -> Manifest:
    """A Job with one container."""
    pod = {"spec": {"restartPolicy": "Never", "containers": [{"name": "once", "image": image}]}}
    return ref("batch/v1", "Job", "once") | {"spec": {"template": pod}}


def service(**spec: Any) -> Manifest:
    """A Service with these additional fields."""
    return ref("v1", "Service", "web") | {"spec": {"ports": [{"port": 80}], **spec}}


def here(stage: Stage, target: Manifest) -> Manifest:
    """The target in the namespace of the stage."""
    return target | {"metadata": target["metadata"] | {"namespace": stage.home}}


def applied(stage: Stage, target: Manifest, **policy: Any) -> Manifest:
    """A Ready parent with one target."""
    parent = stage.global_resource("parent", group(target, policy=policy), scope="None")
    stage.ready(parent)
    return parent


@pytest.mark.e2e(but="Deployment-before0-after0")
@pytest.mark.parametrize(
    ("kind", "before", "after"),
    [
        ("Deployment", {}, {"strategy": {"type": "Recreate"}}),
        ("Deployment", {"strategy": {"rollingUpdate": {"maxSurge": 1}}}, {"strategy": {"type": "Recreate"}}),
        ("StatefulSet", {}, {"updateStrategy": {"type": "OnDelete"}}),
    ],
)
def test_a_default_that_contradicts_the_new_manifest_is_removed(
    stage: Stage, kind: str, before: Manifest, after: Manifest
) -> None:
    stage.manager()
    parent = applied(stage, here(stage, workload(kind, **before)))
    old = stage.read(here(stage, workload(kind)))
    stage.edit(parent, resources=[group(here(stage, workload(kind, **after)))])
    stage.ready(parent)
    new = stage.read(old)
    assert (new["metadata"]["uid"], {key: new["spec"][key] for key in after}) == (old["metadata"]["uid"], after)


@pytest.mark.parametrize("force", [False, True])
@pytest.mark.soak
def test_a_contradicting_field_of_another_field_manager_is_removed_only_with_force(stage: Stage, force: bool) -> None:
    """A value that a user has chosen is not a default."""
    stage.manager()
    web = here(stage, workload("Deployment"))
    parent = applied(stage, web, protect=False)
    stage.api.merge_patch(web, {"spec": {"strategy": {"rollingUpdate": {"maxSurge": 3}}}}).expect(200)
    changed = here(stage, workload("Deployment", strategy={"type": "Recreate"}))
    stage.edit(parent, resources=[group(changed, policy={"protect": False, "force": force})])
    stage.ready(parent, str(force))
    assert ("rollingUpdate" not in stage.read(web)["spec"]["strategy"]) == force


IMMUTABLE = {
    "Job": (job("once:1"), job("once:2")),
    "Deployment": (workload("Deployment"), workload("Deployment", "other")),
    "StatefulSet": (workload("StatefulSet", serviceName="a"), workload("StatefulSet", serviceName="b")),
    "Service": (service(), service(clusterIP="None")),
    "ConfigMap": tuple(config_map("x", {"a": value}) | {"immutable": True} for value in "12"),
    "Secret": tuple(ref("v1", "Secret", "x") | {"type": kind} for kind in ("Opaque", "example.com/other")),
}


@pytest.mark.e2e(but="ConfigMap")
@pytest.mark.parametrize("kind", IMMUTABLE)
def test_recreate_is_a_remedy_that_works_for_an_immutable_field(stage: Stage, kind: str) -> None:
    """Each kind reports an immutable field with a different message."""
    before, after = (here(stage, target) for target in IMMUTABLE[kind])
    stage.manager()
    parent = applied(stage, before)
    policy = {"disposable": kind == "StatefulSet"}  # data would also need a confirmation
    stage.ready(stage.edit(parent, resources=[group(before, policy=policy)]))
    uid = stage.read(before)["metadata"]["uid"]
    stage.edit(parent, resources=[group(after, policy=policy)])
    assert "policy.recreate: true" in stage.ready(parent, "False")["message"]
    assert stage.read(before)["metadata"]["uid"] == uid
    stage.edit(parent, resources=[group(after, policy=policy | RECREATE)])
    stage.ready(parent)
    new = stage.read(after)
    assert (new["metadata"]["uid"] != uid, hold_of(new, parent)) == (True, "created")


@pytest.mark.e2e(but="adopted")
@pytest.mark.parametrize("case", ["adopted", "invalid"])
def test_recreate_keeps_an_adopted_object_and_one_whose_replacement_is_invalid(stage: Stage, case: str) -> None:
    before, after = here(stage, binding("view")), here(stage, binding("edit"))
    if case == "adopted":
        stage.create(before)
    else:
        after["subjects"] = [{"kind": "Robot", "name": "r2"}]
    policy = RECREATE | {"creation": "Merge", "force": True}
    manager = stage.manager()
    parent = applied(stage, before, **policy)
    mark = manager.so_far()
    stage.edit(parent, resources=[group(after, policy=policy)])
    assert {"adopted": "this parent created", "invalid": "subjects[0].kind"}[case] in stage.ready(parent, "False")["message"]
    assert [sent for sent in manager.since(mark) if sent.method == "DELETE"] == []


@pytest.mark.soak
def test_recreate_waits_for_the_finalizers_of_the_old_object(stage: Stage) -> None:
    before, after = here(stage, binding("view")), here(stage, binding("edit"))
    stage.manager()
    parent = applied(stage, before)
    stage.api.merge_patch(before, {"metadata": {"finalizers": ["example.com/wait"]}}).expect(200)
    stage.edit(parent, resources=[group(after, policy=RECREATE)])
    assert "Terminating" in stage.ready(parent, "False")["message"]
    stage.api.merge_patch(before, {"metadata": {"finalizers": None}}).expect(200)
    stage.ready(parent)
    assert stage.read(after)["roleRef"]["name"] == "edit"


@pytest.mark.e2e(but="ClusterRole-False")
@pytest.mark.parametrize("force", [False, True])
@pytest.mark.parametrize("kind", ["ClusterRole", "Secret"])
def test_a_placeholder_is_left_to_the_controller_that_fills_it(stage: Stage, kind: str, force: bool) -> None:
    selected = {"clusterRoleSelectors": [{"matchLabels": {"aggregate": stage.mark}}]}
    rules = {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}
    part = ref(f"{RBAC}/v1", "ClusterRole", stage.name("part"))
    stage.create(part | rules | {"metadata": part["metadata"] | {"labels": {"aggregate": stage.mark}}})
    target, filled = {
        "ClusterRole": (ref(f"{RBAC}/v1", "ClusterRole", stage.name("all")) | {"aggregationRule": selected, "rules": []}, rules),
        "Secret": (
            ref("v1", "Secret", "tls", stage.home) | {"type": "kubernetes.io/tls", "data": {"tls.crt": "", "tls.key": ""}},
            {"data": {"tls.crt": "YQ==", "tls.key": "Yg=="}},
        ),
    }[kind]
    manager = stage.manager()
    parent = applied(stage, target, protect=False, force=force)
    stage.api.merge_patch(target, filled).expect(200)
    target["metadata"]["labels"] = {"edited": "true"}
    stage.edit(parent, resources=[group(target, policy={"protect": False, "force": force})])
    stage.ready(parent)
    assert filled.items() <= stage.read(target).items()
    assert target_writes(writes_of_another_look(stage, manager, parent)) == []


@pytest.mark.e2e
def test_null_is_stored_where_the_schema_accepts_it(stage: Stage) -> None:
    number = {"type": "integer", "nullable": True, "default": 5}
    fields = {
        "limit": number,
        "strict": {"type": "integer"},
        "defaulted": {"type": "integer", "default": 5},
        "rules": {"type": "array", "items": {"type": "object", "properties": {"limit": number}}},
        "values": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
    }
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": fields}}}
    api_group = f"{stage.mark}.example.com"
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    spec = {"group": api_group, "scope": "Namespaced", "names": {"kind": "Knob", "plural": "knobs"}, "versions": [version]}
    stage.established(
        stage.create(ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"knobs.{api_group}") | {"spec": spec})
    )
    values = {"limit": None, "rules": [{"limit": None}], "values": {"probe": None}}
    knob = ref(f"{api_group}/v1", "Knob", "knob", stage.home) | {"spec": values | {"strict": None, "defaulted": None}}
    stage.manager()
    parent = applied(stage, knob)
    assert stage.read(knob)["spec"] == values | {"defaulted": 5}
    stage.delete(parent)


@pytest.mark.e2e(but="ConfigMap")
@pytest.mark.parametrize("kind", ["ConfigMap", "Namespace"])
def test_an_object_that_the_cluster_or_copyhold_needs_is_released(stage: Stage, kind: str) -> None:
    """The ConfigMap replaces the `default` ServiceAccount here, which Kubernetes would usually create before Copyhold."""
    own = stage.name("own")
    target = ref("v1", "Namespace", own) if kind == "Namespace" else config_map("openshift-service-ca.crt", {}, stage.home)
    stage.manager(accounts=Accounts(stage.account, manager_namespace=own))
    parent = applied(stage, target)
    stage.made.append(target)
    assert hold_of(stage.read(target), parent) == "created"
    stage.delete(parent)
    live = stage.read(target)
    assert ("deletionTimestamp" in live["metadata"], marks(live)) == (False, set())
