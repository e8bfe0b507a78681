"""Attacks by tenants: forged ownership metadata and records, other ServiceAccounts and namespaces, and Secret leaks."""

import base64
import io
import json
from collections.abc import Callable

import pytest

from copyhold.manager.telemetry.log import configure
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.discovery import cluster_kinds
from tests.support.ownership import GROUP, hold_of, holders, manager_of, owns
from tests.support.policies import refused
from tests.support.stage import RBAC, VERSION, Stage, config_map, group

pytestmark = pytest.mark.e2e

CONFIG_MAPS: list[Manifest] = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}]
EVERYTHING: list[Manifest] = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]


def once(stage: Stage, word: str, *groups: Manifest, **spec: object) -> Manifest:
    """A GlobalTenantResource whose groups are rendered once."""
    return stage.global_resource(word, *groups, scope="None", **spec)


def here(stage: Stage, name: str, **data: str) -> Manifest:
    """A ConfigMap in the namespace of the stage."""
    return config_map(name, dict(data), stage.home)


def someone(stage: Stage, rules: list[Manifest], namespace: str = "") -> Api:
    """A user with these permissions, in one namespace or cluster-wide."""
    stage.grant_user(stage.name("alice"), rules, namespace)
    return stage.api.as_user(stage.name("alice"))


def place(stage: Stage, word: str = "solar") -> str:
    """A namespace of a new Tenant, whose `default` ServiceAccount has all permissions cluster-wide."""
    namespace = stage.namespace(word, stage.tenant(word))
    stage.grant(stage.service_account("default", namespace), EVERYTHING)
    return namespace


def reason(stage: Stage, parent: Manifest, target: str) -> str:
    """The reason of one processed item."""
    found: str = stage.items(parent)[target]["status"]["reason"]
    return found


# Forged labels, field managers and records.


def test_ownership_metadata_in_a_template_is_dropped(stage: Stage) -> None:
    victim = "0b5c9f5e-0000-4000-8000-000000000000"
    stage.manager()
    forged = here(stage, "x", a="1")
    forged["metadata"] |= {
        "labels": {f"{GROUP}/managed": "no", f"parent.{GROUP}/{victim}": "created", "app": "web"},
        "annotations": {
            f"service-account.{GROUP}/{victim}": "system:serviceaccount:kube-system:root",
            f"target.{GROUP}/{victim}": "ConfigMap./x",
            f"active-until.{GROUP}/{victim}": "2099-01-01T00:00:00Z",
            f"origin.{GROUP}/{victim}": f"ConfigMap./{stage.home}/x created Object GlobalTenantResource//victim",
            "note": "kept",
        },
        "uid": victim,
        "resourceVersion": "7",
        "managedFields": [{"manager": f"{GROUP}/globaltenantresource/{victim}", "operation": "Apply"}],
    }
    parent = once(stage, "forges", group(forged, policy={"protect": False}))
    stage.ready(parent)
    live = stage.read(forged)
    uid = parent["metadata"]["uid"]
    assert live["metadata"]["labels"] == {f"{GROUP}/managed": "true", f"parent.{GROUP}/{uid}": "created", "app": "web"}
    assert live["metadata"]["annotations"] == {
        f"service-account.{GROUP}/{uid}": stage.account.user,
        f"origin.{GROUP}/{uid}": f"ConfigMap./{stage.home}/x created Object GlobalTenantResource//{stage.name('forges')}",
        "note": "kept",
    }
    assert live["metadata"]["uid"] != victim
    assert holders(live) == {manager_of(parent)}


def test_object_with_forged_labels_is_neither_managed_nor_deleted(stage: Stage) -> None:
    alice = someone(stage, CONFIG_MAPS, stage.home)
    stage.manager()
    parent = once(stage, "waits", group(here(stage, "other", a="1")))
    stage.ready(parent)
    labels = {f"{GROUP}/managed": "true", f"parent.{GROUP}/{parent['metadata']['uid']}": "created"}
    plain = here(stage, "plain", hers="1")
    dressed = here(stage, "dressed", hers="1")
    for forged, manager in ((plain, "kubectl"), (dressed, manager_of(parent))):
        forged["metadata"]["labels"] = labels
        alice.create(forged, fieldManager=manager).expect(201)
    before = {name: stage.read(here(stage, name)) for name in ("plain", "dressed")}
    stage.edit(parent, resources=[group(here(stage, "plain", a="1"), here(stage, "dressed", a="1"))])
    stage.ready(parent, "False")
    assert reason(stage, parent, f"ConfigMap {stage.home}/other") == "ReplacementPending"
    for name, live in before.items():
        assert reason(stage, parent, f"ConfigMap {stage.home}/{name}") == "Foreign"
        assert stage.read(live) == live
    stage.delete(parent)
    for live in before.values():
        assert stage.read(live) == live


def test_forged_created_label_of_another_parent_does_not_allow_sharing(stage: Stage) -> None:
    """The inventory of the other parent must confirm that it created the object."""
    alice = someone(stage, CONFIG_MAPS, stage.home)
    stage.manager()
    first = once(stage, "first", group(here(stage, "other", a="1")))
    stage.ready(first)
    forged = here(stage, "x", hers="1")
    forged["metadata"]["labels"] = {f"{GROUP}/managed": "true", f"parent.{GROUP}/{first['metadata']['uid']}": "created"}
    alice.apply(forged, manager=manager_of(first)).expect(201)
    before = stage.read(forged)
    assert owns(before, manager_of(first), "metadata", "labels", f"parent.{GROUP}/{first['metadata']['uid']}")
    second = once(stage, "second", group(here(stage, "x", a="1")))
    stage.ready(second, "False")
    assert reason(stage, second, f"ConfigMap {stage.home}/x") == "Foreign"
    stage.delete(second)
    assert stage.read(forged) == before
    stage.delete(first)
    assert stage.read(forged) == before


def test_forged_ownership_of_an_existing_parent_makes_the_creator_release_the_object(stage: Stage) -> None:
    """A user who may patch a target can keep an empty, unprotected object alive. That user could create one anyway."""
    alice = someone(stage, CONFIG_MAPS, stage.home)
    stage.manager()
    other = once(stage, "other", group(here(stage, "other", a="1")))
    parent = once(stage, "makes", group(here(stage, "x", a="1"), policy={"protect": False}))
    stage.ready(other)
    stage.ready(parent)
    forged = here(stage, "x")
    forged["metadata"]["labels"] = {f"parent.{GROUP}/{other['metadata']['uid']}": "created"}
    alice.apply(forged, manager=manager_of(other)).expect(200)
    stage.delete(parent)
    left = stage.read(here(stage, "x"))
    assert hold_of(left, parent) is None
    assert holders(left) == {manager_of(other)}
    assert not left.get("data")


def test_only_the_controller_can_set_protection_metadata(stage: Stage) -> None:
    alice = someone(stage, CONFIG_MAPS, stage.home)
    plain = alice.create(here(stage, "plain", hers="1")).expect(201).body
    locked = {
        "labels": {f"{GROUP}/protected": "true"},
        "annotations": {f"target.{GROUP}/f00d": "ConfigMap./plain", f"service-account.{GROUP}/f00d": "system:serviceaccount:x:y"},
    }
    for user in (alice, stage.api, stage.api.as_user(stage.account.user)):
        refused(user.merge_patch(plain, {"metadata": locked}), "copyhold-protection")
    forged = here(stage, "fresh")
    forged["metadata"] |= {"labels": locked["labels"], "annotations": {f"target.{GROUP}/f00d": "ConfigMap./fresh"}}
    refused(alice.create(forged), "copyhold-protection")


def test_object_with_a_forged_target_annotation_is_not_adopted(stage: Stage) -> None:
    alice = someone(stage, CONFIG_MAPS, stage.home)
    trap = here(stage, "x", hers="1")
    trap["metadata"]["annotations"] = {
        f"target.{GROUP}/f00d": "ConfigMap./x",
        f"service-account.{GROUP}/f00d": f"system:serviceaccount:{stage.home}:hers",
    }
    trap["metadata"]["labels"] = {f"parent.{GROUP}/f00d": "adopted"}
    before = alice.create(trap).expect(201).body
    stage.manager()
    parent = once(stage, "adopts", group(here(stage, "x", a="1"), policy={"creation": "Merge"}))
    stage.ready(parent, "False")
    item = stage.items(parent)[f"ConfigMap {stage.home}/x"]["status"]
    assert item["reason"] == "Refused"
    assert f"remove the annotation target.{GROUP}/f00d" in item["message"]
    assert stage.read(trap) == before
    alice.merge_patch(trap, {"metadata": {"labels": None}}).expect(200)
    stage.ready(parent, timeout=40)
    assert hold_of(stage.read(trap), parent) == "adopted"
    assert "f00d" not in str(stage.read(trap))  # without the label, the parent removes the annotations itself


def test_metadata_copied_to_another_object_neither_protects_nor_manages_it(stage: Stage) -> None:
    alice = someone(stage, CONFIG_MAPS, stage.home)
    manager = stage.manager()
    parent = once(stage, "makes", group(here(stage, "x", a="1")))
    stage.ready(parent)
    metadata = stage.read(here(stage, "x"))["metadata"]
    copy = here(stage, "copy", hers="1")
    copy["metadata"] |= {"labels": metadata["labels"], "annotations": metadata["annotations"]}
    manager.watches("", "ConfigMap")
    mark = manager.so_far()
    alice.create(copy).expect(201)
    stage.nudge(parent)
    assert [sent for sent in manager.since(mark) if "/configmaps/" in sent.path] == []
    alice.merge_patch(copy, {"data": {"hers": "2"}}).expect(200)
    stage.delete(parent)
    assert stage.read(copy)["data"] == {"hers": "2"}
    alice.delete(copy).expect(200)


def test_a_forged_record_is_refused_and_deletes_nothing(stage: Stage) -> None:
    resources = ["globaltenantresources", "globaltenantresources/status", "targetrecords", "targetrecords/status"]
    alice = someone(stage, [{"apiGroups": [GROUP], "resources": resources, "verbs": ["*"]}])
    victim = stage.create(here(stage, "victim", hers="1"))
    stage.manager()
    parent = once(stage, "makes", group(here(stage, "x", a="1")))
    stage.ready(parent)
    item = stage.read(parent)["status"]["processedItems"][0]
    forged = item | {"name": "victim", "uid": victim["metadata"]["uid"]}
    for status in ({"processedItems": [item, forged], "size": 2}, {"processedItems": [], "size": 0}):
        refused(alice.merge_patch(parent, {"status": status}, subresource="status"), "copyhold-records")
    record = ref(VERSION, "TargetRecord", stage.name("forged")) | {
        "parent": {"kind": "GlobalTenantResource", "name": parent["metadata"]["name"], "uid": parent["metadata"]["uid"]},
        "shard": 0,
        "count": 1,
        "digest": "0",
        "data": "0",
    }
    refused(alice.create(record), "copyhold-records")
    alice.merge_patch(parent, {"status": {"processedItems": []}}).expect(200)
    assert stage.read(parent)["status"]["processedItems"] == [item]
    stage.delete(parent)
    assert stage.read(victim) == victim


def test_target_blocked_by_a_finalizer_keeps_its_parent_waiting(stage: Stage) -> None:
    alice = someone(stage, CONFIG_MAPS, stage.home)
    stage.manager()
    parent = once(stage, "waits", group(here(stage, "x", a="1"), here(stage, "y", a="1")))
    stage.ready(parent)
    alice.merge_patch(here(stage, "x"), {"metadata": {"finalizers": ["example.com/lock"]}}).expect(200)
    stage.api.delete(parent).expect(200)
    stage.gone(here(stage, "y"))
    live = stage.becomes(here(stage, "x"), lambda live: "deletionTimestamp" in live["metadata"])
    eventually(lambda: reason(stage, parent, f"ConfigMap {stage.home}/x") == "Terminating")
    assert set(stage.items(parent)) == {f"ConfigMap {stage.home}/x"}
    assert stage.read(parent)["metadata"]["finalizers"] == ["copyhold.dev/cleanup"]
    alice.merge_patch(live, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(parent)
    assert stage.api.get(here(stage, "x")).status == 404


# ServiceAccounts and Tenants.


def test_naming_a_service_account_needs_the_permission_to_impersonate_it(stage: Stage) -> None:
    parents: list[Manifest] = [{"apiGroups": [GROUP], "resources": ["tenantresources", "globaltenantresources"], "verbs": ["*"]}]
    alice = someone(stage, parents)
    namespace = place(stage)
    root = stage.service_account("root", namespace)
    local = ref(VERSION, "TenantResource", stage.name("borrows"), namespace)
    local["spec"] = {"serviceAccount": {"name": "root"}, "resources": [group(config_map("x", {"a": "1"}))]}
    everywhere = ref(VERSION, "GlobalTenantResource", stage.name("borrows"))
    everywhere["spec"] = local["spec"] | {"serviceAccount": {"name": "root", "namespace": namespace}, "scope": "None"}
    for parent in (local, everywhere):
        assert f"ServiceAccount {namespace}/root" in refused(alice.create(parent), "copyhold-accounts")
    theirs = stage.tenant_resource("theirs", namespace, group(config_map("x", {"a": "1"})), serviceAccount={"name": "root"})
    edit = {"spec": {"resources": [group(config_map("y", {"a": "1"}))]}}
    refused(alice.merge_patch(theirs, edit), "copyhold-accounts")
    impersonate = {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": [root.name], "verbs": ["impersonate"]}
    stage.grant_user(stage.name("alice"), [impersonate], namespace)
    alice.create(local, dryRun="All").expect(201)
    alice.create(everywhere, dryRun="All").expect(201)
    alice.merge_patch(theirs, edit, dryRun="All").expect(200)


def test_adding_a_namespace_to_a_tenant_needs_the_assign_permission(stage: Stage) -> None:
    rules: list[Manifest] = [{"apiGroups": [""], "resources": ["namespaces", "namespaces/status"], "verbs": ["*"]}]
    alice = someone(stage, rules)
    tenant = stage.tenant("solar", of=stage.mark)
    member, outsider = stage.namespace("member", tenant), stage.namespace("outsider")
    stage.manager()
    parent = stage.global_resource(
        "secret", group(config_map("x", {"a": "1"})), tenantSelector={"matchLabels": {"of": stage.mark}}
    )
    stage.ready(parent)
    label = {"metadata": {"labels": {f"{GROUP}/tenant": tenant}}}
    for subresource in (None, "status"):
        answer = alice.merge_patch(ref("v1", "Namespace", outsider), label, subresource=subresource)
        refused(answer, "copyhold-tenants", "copyhold-tenant-label")
    made = ref("v1", "Namespace", stage.name("made")) | label
    made["metadata"] = {**label["metadata"], "name": stage.name("made")}
    refused(alice.create(made), "copyhold-tenants", "copyhold-tenant-label")
    stage.nudge(parent)
    assert set(stage.items(parent)) == {f"ConfigMap {member}/x"}
    assert stage.api.get(config_map("x", namespace=outsider)).status == 404


def test_service_accounts_with_one_name_in_two_namespaces_are_distinct(stage: Stage) -> None:
    strong, weak = place(stage, "strong"), place(stage, "weak")
    mighty = stage.service_account("runner", strong)
    feeble = stage.service_account("runner", weak)
    stage.grant(mighty, CONFIG_MAPS)
    stage.manager()
    local = stage.tenant_resource("local", weak, group(config_map("x", {"a": "1"})), serviceAccount={"name": "runner"})
    account = {"name": feeble.name, "namespace": feeble.namespace}
    everywhere = once(stage, "everywhere", group(config_map("y", {"a": "1"}, weak)), serviceAccount=account)
    for parent, name in ((local, "x"), (everywhere, "y")):
        ready = stage.ready(parent, "False")
        assert f"ServiceAccount {feeble.namespace}/{feeble.name} cannot" in ready["message"]
        assert mighty.user not in ready["message"]
        assert stage.read(parent)["status"]["serviceAccount"] == account
        assert stage.api.get(config_map(name, namespace=weak)).status == 404
    stage.edit(everywhere, serviceAccount={"name": mighty.name, "namespace": mighty.namespace})
    stage.ready(everywhere)
    live = stage.read(config_map("y", namespace=weak))
    uid = everywhere["metadata"]["uid"]
    assert live["metadata"]["annotations"][f"service-account.{GROUP}/{uid}"] == mighty.user
    stage.ready(local, "False")
    stage.grant(feeble, CONFIG_MAPS, weak)
    refused(stage.api.as_user(feeble.user).merge_patch(live, {"data": {"b": "1"}}), "copyhold-protection")
    stage.ready(local, timeout=40)


@pytest.mark.parametrize("kind", ["Role", "ClusterRole"])
def test_parent_cannot_grant_permissions_that_its_service_account_lacks(stage: Stage, kind: str) -> None:
    account = stage.service_account("minimal")
    verbs = ["create", "patch", "get", "delete"]
    stage.grant(account, [{"apiGroups": [RBAC], "resources": ["roles", "clusterroles"], "verbs": verbs}])
    rule = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}
    role = ref(f"{RBAC}/v1", kind, stage.name("gives"), stage.home if kind == "Role" else None) | {"rules": [rule]}
    stage.manager()
    parent = once(stage, "gives", group(role), serviceAccount={"name": account.name, "namespace": account.namespace})
    ready = stage.ready(parent, "False")
    item = stage.items(parent)[f"{kind} {stage.home if kind == 'Role' else ''}/{role['metadata']['name']}"]["status"]
    assert item["reason"] == "Forbidden"
    assert "cannot grant permissions that it lacks" in item["message"]
    assert f"ServiceAccount {account.namespace}/{account.name}" in item["message"]
    assert "secrets" in item["message"]
    assert "cannot grant permissions that it lacks" in ready["message"]
    assert stage.condition(parent, "Stalled")["status"] == "False"
    assert stage.api.get(role).status == 404
    stage.grant(account, [rule], stage.home if kind == "Role" else "")
    stage.ready(parent, timeout=40)
    assert stage.read(role)["rules"] == [rule]


# The limits of a TenantResource.


def as_text(manifest: Manifest) -> str:
    """A document of a text template; JSON is YAML."""
    return f"{json.dumps(manifest)}\n---\n"


def as_output(manifest: Manifest) -> str:
    """A text template document whose kind and version are computed by expressions."""
    kind, version = list(manifest["kind"]), list(manifest["apiVersion"])
    metadata = json.dumps(manifest["metadata"])
    return f"apiVersion: {{{{ {version} | join }}}}\nkind: {{{{ {kind} | join }}}}\nmetadata: {metadata}\n---\n"


FORMS: dict[str, Callable[[list[Manifest]], Manifest]] = {
    "targets": lambda kinds: group(*kinds),
    "targets with a namespace": lambda kinds: group(
        *({**one, "metadata": {**one["metadata"], "namespace": "{{ namespace.metadata.name }}"}} for one in kinds)
    ),
    "a template": lambda kinds: group(template="".join(map(as_text, kinds))),
    "the output of a template": lambda kinds: group(template="".join(map(as_output, kinds))),
    "a List": lambda kinds: group(template=as_text({"apiVersion": "v1", "kind": "List", "items": kinds})),
    "a List in a List": lambda kinds: group(
        template=as_text({"kind": "List", "apiVersion": "v1", "items": [{"kind": "List", "apiVersion": "v1", "items": kinds}]})
    ),
}


@pytest.mark.parametrize("form", FORMS)
def test_tenant_resource_cannot_create_any_cluster_scoped_kind(stage: Stage, form: str) -> None:
    namespace = place(stage)
    manager = stage.manager()
    kinds = [ref(version, kind, stage.name("seized")) for version, kind in cluster_kinds(stage.api)]
    assert {"Namespace", "ClusterRole", "CustomResourceDefinition", "GlobalTenantResource", "Node"} <= {
        one["kind"] for one in kinds
    }
    beside = group(config_map("beside", {"a": "1"}))
    parent = stage.tenant_resource("seizes", namespace, FORMS[form](kinds), beside)
    ready = stage.ready(parent, "False")
    assert "is not allowed in a TenantResource: ask an administrator to use a GlobalTenantResource" in ready["message"]
    assert stage.condition(parent, "Stalled")["status"] == "True"
    reasons = {item["kind"]: item["status"]["reason"] for item in stage.items(parent).values()}
    assert reasons == {one["kind"]: "ClusterScopedKind" for one in kinds} | {"ConfigMap": "Succeeded"}
    for one in kinds:
        assert stage.api.get(one).status == 404, one
    wrote = {sent.path for sent in manager.writes_since(0) if f"/namespaces/{namespace}/" not in sent.path}
    assert all("/tenants/" in path for path in wrote)


def test_a_generated_name_is_refused(stage: Stage) -> None:
    namespace = place(stage)
    manager = stage.manager()
    documents: list[Manifest] = [
        {"apiVersion": version, "kind": kind, "metadata": {"generateName": "seized-"}}
        for version, kind in (("v1", "Namespace"), (f"{RBAC}/v1", "ClusterRole"), ("v1", "ConfigMap"))
    ]
    for document in documents:
        parent = stage.tenant_resource(f"makes-{document['kind'].lower()}", namespace, group(template=as_text(document)))
        ready = stage.ready(parent, "False")
        assert "metadata.generateName is not supported: set metadata.name" in ready["message"]
        assert stage.condition(parent, "Stalled")["reason"] == "Invalid"
    body = ref(VERSION, "TenantResource", stage.name("schema"), namespace) | {"spec": {"resources": [group(documents[2])]}}
    stage.api.create(body).expect(422)
    assert not [sent for sent in manager.writes_since(0) if "seized" in sent.path or sent.method == "POST"]


SECRET = {"apiVersion": "v1", "kind": "Secret"}
REFERENCES: dict[str, Callable[[str], Manifest]] = {
    "context by name": lambda space: {"context": [SECRET | {"index": "s", "namespace": space, "name": "key"}]},
    "context by selector": lambda space: {
        "context": [SECRET | {"index": "s", "namespace": space, "selector": {"matchLabels": {"a": "b"}}}]
    },
    "context of all": lambda space: {"context": [SECRET | {"index": "s", "namespace": space}]},
    "copy by name": lambda space: {"copies": [SECRET | {"namespace": space, "name": "key"}]},
    "copy by selector": lambda space: {"copies": [SECRET | {"namespace": space, "selector": {"matchLabels": {"a": "b"}}}]},
    "a target": lambda space: {"target": SECRET | {"metadata": {"name": "key", "namespace": space}}},
    "a template": lambda space: {"template": as_text(SECRET | {"metadata": {"name": "key", "namespace": space}})},
}


def referring(word: str, space: str) -> Manifest:
    """A group in which one field names a namespace."""
    parts: Manifest = REFERENCES[word](space)
    if "context" in parts:
        copied = config_map("leak", {"all": "{{ context.s | tojson }}"})
        return group(copied, context={"resources": parts["context"]})
    if "copies" in parts:
        return group(namespacedItems=parts["copies"])
    return group(parts["target"]) if "target" in parts else group(template=parts["template"])


@pytest.mark.parametrize("spelled", [pytest.param(False, id="as a literal"), pytest.param(True, id="by an expression")])
@pytest.mark.parametrize("word", REFERENCES)
def test_tenant_resource_cannot_refer_to_a_namespace_outside_its_tenant(stage: Stage, word: str, spelled: bool) -> None:
    namespace, foreign = place(stage, "solar"), stage.namespace("wind", stage.tenant("wind"))
    stage.create({**ref("v1", "Secret", "key", foreign), "data": {"key": "czNjcjN0"}})
    manager = stage.manager()
    said = f"{{{{ '{foreign[:4]}' ~ '{foreign[4:]}' }}}}" if spelled else foreign
    parent = stage.tenant_resource("reaches", namespace, referring(word, said))
    ready = stage.ready(parent, "False")
    assert foreign in ready["message"]
    assert namespace in ready["message"]
    assert stage.condition(parent, "Stalled")["reason"] == "ForeignNamespace"
    assert [sent for sent in manager.since(0) if f"/namespaces/{foreign}/" in sent.path] == []
    for target in (ref("v1", "Secret", "key", namespace), config_map("leak", namespace=namespace)):
        assert stage.api.get(target).status == 404


# Secrets.


CANARY = "hunter2-c4n4ry"
ENCODED = base64.b64encode(CANARY.encode()).decode()
HEX = CANARY.encode().hex()


@pytest.fixture
def logged() -> io.StringIO:
    """The debug log of the controller."""
    stream = io.StringIO()
    configure("debug", json=True, stream=stream)
    return stream


def secret(stage: Stage, name: str, **fields: object) -> Manifest:
    """A Secret in the namespace of the stage."""
    return {**ref("v1", "Secret", name, stage.home), **fields}


def source(stage: Stage) -> Manifest:
    """A context entry for the Secret `source`, which contains the canary."""
    stage.create(secret(stage, "source", data={"key": ENCODED}))
    one = {"index": "s", "apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "source"}
    return {"resources": [one]}


def an_invalid_type(stage: Stage) -> Manifest:
    """The server's error describes the content."""
    return group(secret(stage, "x", type="kubernetes.io/dockerconfigjson", stringData={".dockerconfigjson": CANARY}))


def an_invalid_value(stage: Stage) -> Manifest:
    """Decoders quote a value that is not base64."""
    return group(secret(stage, "x", data={"key": f"{CANARY}!"}))


def an_invalid_shape(stage: Stage) -> Manifest:
    """A map in place of a string."""
    return group(secret(stage, "x", data={"key": {"deep": CANARY}}))


def an_invalid_key(stage: Stage) -> Manifest:
    """The value is next to a key that the server refuses."""
    return group(secret(stage, "x", stringData={"not a key": CANARY}))


def an_immutable_secret(stage: Stage) -> Manifest:
    """The server refuses the update of an existing Secret."""
    stage.create(secret(stage, "x", immutable=True, data={"key": "YQ=="}))
    return group(secret(stage, "x", stringData={"key": CANARY}), policy={"creation": "Merge", "force": True})


def a_conflicting_field(stage: Stage) -> Manifest:
    """Another field manager owns the key with another value."""
    stage.create(secret(stage, "x", data={"key": ENCODED}))
    return group(secret(stage, "x", stringData={"key": f"{CANARY}-ours"}), policy={"creation": "Merge"})


def a_failing_condition(stage: Stage) -> Manifest:
    """An evaluation that fails on the content."""
    stage.create(secret(stage, "x", data={"key": ENCODED}))
    condition = "int(string(object.data.key)) > 3 || object.data[object.data.key] == 'x'"
    return group(secret(stage, "x", stringData={"key": "a"}), policy={"creation": "Merge", "condition": condition})


def a_failing_template(stage: Stage) -> Manifest:
    """A filter that cannot read the content."""
    target = secret(stage, "x", stringData={"key": "{{ context.s[0].data.key | b64decode | fromjson }}"})
    return group(target, context=source(stage))


def a_wrong_key_of_a_template(stage: Stage) -> Manifest:
    """The content is used as a key that does not exist."""
    target = secret(stage, "x", stringData={"key": "{{ context.s[0].data[context.s[0].data.key] }}"})
    return group(target, context=source(stage))


def a_duplicate_key(stage: Stage) -> Manifest:
    """Content that a template inserts twice as a key."""
    context = source(stage)
    stage.api.merge_patch(secret(stage, "source"), {"stringData": {"raw": f"{CANARY}: {{"}}).expect(200)
    entry = " {{ context.s[0].data.raw | b64decode }}: a"
    document = as_text(secret(stage, "x")).replace("}\n---", f', "stringData": {{{entry},{entry}}}}}\n---')
    return group(template=document, context=context)


def a_broken_document(stage: Stage) -> Manifest:
    """Rendered YAML that does not parse around the content."""
    document = f"apiVersion: v1\nkind: Secret\nmetadata: {{name: x, namespace: {stage.home}}}\nstringData: {{key: {CANARY}]"
    return group(template=document)


def two_that_disagree(stage: Stage) -> Manifest:
    """Two renderings of one Secret with two values."""
    return group(secret(stage, "x", stringData={"key": CANARY}), secret(stage, "x", stringData={"key": f"{CANARY}-2"}))


def content_in_another_kind(stage: Stage) -> Manifest:
    """A Secret value in another kind, which the server quotes in its error."""
    target = ref("v1", "Service", "x", stage.home) | {
        "spec": {"type": "{{ context.s[0].data.key | b64decode }}", "ports": [{"port": 80}]}
    }
    return group(target, context=source(stage))


LEAKS = (
    an_invalid_type,
    an_invalid_value,
    an_invalid_shape,
    an_invalid_key,
    an_immutable_secret,
    a_conflicting_field,
    a_failing_condition,
    a_failing_template,
    a_wrong_key_of_a_template,
    a_duplicate_key,
    a_broken_document,
    two_that_disagree,
    content_in_another_kind,
)


def spoken(stage: Stage, manager: RunningController, parent: Manifest, logged: io.StringIO) -> str:
    """All readable output about a parent: the status, Events, the log and tracebacks."""
    told = [notice.note for notice in manager.told]
    return json.dumps([stage.read(parent).get("status"), told, logged.getvalue()])


@pytest.mark.parametrize("leak", LEAKS, ids=lambda leak: leak.__name__)
def test_failing_secret_is_not_in_the_status_events_or_log(
    stage: Stage, logged: io.StringIO, leak: Callable[[Stage], Manifest]
) -> None:
    given = leak(stage)
    manager = stage.manager()
    parent = once(stage, "speaks", given)
    ready = stage.ready(parent, "False")
    assert ready["message"]
    eventually(lambda: manager.told)
    stage.nudge(parent)
    manager.restart()
    stage.ready(parent, "False")
    said = spoken(stage, manager, parent, logged)
    assert "internal error" not in said
    for form in (CANARY, ENCODED, ENCODED.rstrip("="), HEX, base64.b64encode(f"{CANARY}-ours".encode()).decode()):
        assert form not in said


def test_applied_and_pruned_secret_is_not_in_the_status_events_or_log(stage: Stage, logged: io.StringIO) -> None:
    manager = stage.manager()
    target = secret(stage, "x", stringData={"key": CANARY})
    parent = once(stage, "keeps", group(target, policy={"protect": False}))
    stage.ready(parent)
    assert stage.read(target)["data"] == {"key": ENCODED}
    before = spoken(stage, manager, parent, logged)
    stage.api.merge_patch(target, {"data": {"key": "YQ=="}}).expect(200)
    stage.ready(parent, "False")
    assert reason(stage, parent, f"Secret {stage.home}/x") == "FieldTaken"
    said = before + spoken(stage, manager, parent, logged)
    stage.delete(parent)
    said += logged.getvalue()
    for form in (CANARY, ENCODED, HEX):
        assert form not in said
