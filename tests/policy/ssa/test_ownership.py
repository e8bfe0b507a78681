"""Field sets from a server: the proof of ownership, the extraction of owned fields, and the patch that orphans a target."""

from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.orphaning import disowning, orphan_patch
from copyhold.policy.ssa.ownership import Holding, Live, entry_of, extract, observe, paths
from copyhold.policy.ssa.payload import digest_of
from tests.support.build import MANAGER, ME, OTHER, applied, entry, hold, stored

MANAGED = "copyhold.dev/managed"
PROTECTED = "copyhold.dev/protected"
MARK = f"parent.copyhold.dev/{ME}"
OTHERS_MARK = f"parent.copyhold.dev/{OTHER}"
KUBECTL = entry("kubectl-edit", {"f:data": {"f:b": {}}}, operation="Update")


def fields_of(one: Manifest) -> str:
    """The digest of an entry's field set."""
    return digest_of([one["fieldsV1"], one.get("time")])


# Proof.


def test_apply_entry_and_label_together_prove_ownership() -> None:
    mine = applied(f_data={"f:a": {}})
    seen = observe(stored(KUBECTL, mine, labels={MANAGED: "true", MARK: "created"}))
    assert seen == Live("u1", "10", False, (Holding(MANAGER, "created", fields_of(mine)),), writers=seen.writers)
    assert (seen.holdings[0].parent, seen.holdings[0].manager_prefix) == (ME, "copyhold.dev/globaltenantresource")


MINE = applied()
PLAIN: Manifest = {"f:metadata": {"f:labels": {f"f:{MARK}": {}}}}


@pytest.mark.parametrize(
    ("manifest", "reason"),
    [
        pytest.param(stored(labels={MARK: "created"}), "any user can copy a label", id="a label alone"),
        pytest.param(
            stored(MINE),
            "without the label, it is unknown whether the object was created or adopted",
            id="an entry without the label",
        ),
        pytest.param(
            stored(entry(MANAGER, {"f:metadata": {"f:labels": {"f:app": {}}}}), labels={MARK: "created"}),
            "Copyhold no longer owns the label, so its value is not trusted",
            id="an entry that does not own the label",
        ),
        pytest.param(
            stored(entry(MANAGER, PLAIN, operation="Update"), labels={MARK: "created"}),
            "an Update entry with Copyhold's name does not come from an apply by Copyhold",
            id="an Update entry",
        ),
        pytest.param(
            stored(entry(MANAGER, PLAIN, subresource="status"), labels={MARK: "created"}),
            "an apply to the status subresource creates a separate entry",
            id="a status entry",
        ),
        pytest.param(
            stored(entry("kubectl", PLAIN), labels={MARK: "created"}),
            "another field manager owns the label",
            id="another field manager",
        ),
        pytest.param(
            stored(entry(f"copyhold.dev/{ME}", PLAIN), labels={MARK: "created"}),
            "the name of Copyhold's field manager must have three parts",
            id="not the field manager of a parent",
        ),
        pytest.param(
            stored(entry(f"copyhold.dev/globaltenantresource/{OTHER}", PLAIN), labels={MARK: "created"}),
            "each parent proves ownership with its own label",
            id="another parent's entry owns the label",
        ),
        pytest.param(stored(entry(MANAGER, {}), labels={MARK: "created"}), "the entry owns no field", id="an empty entry"),
    ],
)
def test_entry_or_label_alone_proves_nothing(manifest: Manifest, reason: str) -> None:
    assert observe(manifest).holdings == (), reason


def test_several_parents_can_own_one_object() -> None:
    seen = observe(stored(applied(), applied(OTHER), labels={MARK: "created", OTHERS_MARK: "adopted"}))
    mine, other = seen.holdings
    assert (seen.held_by(MANAGER), seen.others(MANAGER)) == (mine, (other,))
    assert (mine.mark, other.mark) == ("created", "adopted")


def test_object_without_managed_fields_has_no_proven_owner() -> None:
    manifest = stored(labels={MARK: "created"})
    del manifest["metadata"]["managedFields"]
    assert observe(manifest).holdings == ()
    assert entry_of(manifest, MANAGER) is None


def test_a_deletion_timestamp_means_terminating() -> None:
    assert observe(stored(deletionTimestamp="2026-01-01T00:00:00Z")).terminating


def test_change_of_the_owned_field_set_changes_the_digest() -> None:
    """This detects drift without the body, because another client's write takes the field out of Copyhold's entry."""
    labels = {MARK: "created"}
    before = observe(stored(applied(f_data={"f:a": {}, "f:b": {}}), labels=labels))
    after = observe(stored(applied(f_data={"f:a": {}}), labels=labels))
    assert before.holdings[0].fields != after.holdings[0].fields


def test_change_of_another_field_manager_keeps_the_digest() -> None:
    labels = {MARK: "created"}
    alone, beside = observe(stored(applied(), labels=labels)), observe(stored(KUBECTL, applied(), labels=labels))
    assert alone.holdings == beside.holdings


def test_own_entry_is_found_even_without_the_label() -> None:
    plain = entry(MANAGER, {"f:data": {"f:a": {}}})
    other = entry(MANAGER, {"f:status": {}}, subresource="status")
    assert entry_of(stored(KUBECTL, other, plain), MANAGER) == {"f:data": {"f:a": {}}}
    assert entry_of(stored(KUBECTL, other), MANAGER) is None


# Extraction.

SERVICE: Manifest = {
    "apiVersion": "v1",
    "kind": "Service",
    "metadata": {"name": "web", "labels": {"app": "web", "team": "x"}, "finalizers": ["a/b", "c/d"], "uid": "u1"},
    "spec": {
        "clusterIP": "10.0.0.1",
        "selector": {"app": "web"},
        "ports": [
            {"name": "http", "port": 80, "protocol": "TCP", "targetPort": 8080},
            {"name": "dns", "port": 53, "protocol": "UDP", "targetPort": 53},
        ],
    },
    "status": {"loadBalancer": {}},
}
HTTP = 'k:{"port":80,"protocol":"TCP"}'


@pytest.mark.parametrize(
    ("fields", "expected", "reason"),
    [
        pytest.param({}, {}, "an empty field set extracts only the object's identity", id="nothing"),
        pytest.param(
            {"f:metadata": {"f:labels": {".": {}, "f:app": {}}}},
            {"metadata": {"labels": {"app": "web"}}},
            "a label of another field manager is not extracted",
            id="one label",
        ),
        pytest.param(
            {"f:spec": {"f:selector": {}}},
            {"spec": {"selector": {"app": "web"}}},
            "an atomic map is one field",
            id="an atomic map",
        ),
        pytest.param(
            {"f:spec": {"f:ports": {".": {}, HTTP: {".": {}, "f:name": {}, "f:port": {}}}}},
            {"spec": {"ports": [{"name": "http", "port": 80}]}},
            "an item of an associative list is found by its key, and only the owned fields are extracted",
            id="an item by its key",
        ),
        pytest.param(
            {"f:spec": {"f:ports": {'k:{"port":53,"protocol":"UDP"}': {}}}},
            {"spec": {"ports": [{"name": "dns", "port": 53, "protocol": "UDP", "targetPort": 53}]}},
            "a key without fields owns the whole item",
            id="a whole item",
        ),
        pytest.param(
            {"f:spec": {"f:ports": {'k:{"port":53,"protocol":"TCP"}': {}}}},
            {"spec": {"ports": []}},
            "all parts of a key must match",
            id="no item with that key",
        ),
        pytest.param(
            {"f:metadata": {"f:finalizers": {".": {}, 'v:"c/d"': {}}}},
            {"metadata": {"finalizers": ["c/d"]}},
            "a set is owned value by value",
            id="a value of a set",
        ),
        pytest.param({"f:spec": {"f:gone": {}}}, {"spec": {}}, "a missing field is not extracted", id="a missing field"),
        pytest.param(
            {"f:spec": {"f:clusterIP": {"f:odd": {}}}},
            {"spec": {"clusterIP": "10.0.0.1"}},
            "a field set of an older schema may list subfields of a field that is now a scalar",
            id="a scalar where a map was",
        ),
    ],
)
def test_fields_of_a_field_set_are_extracted(fields: Manifest, expected: Manifest, reason: str) -> None:
    assert extract(SERVICE, fields) == {"apiVersion": "v1", "kind": "Service", **expected}, reason


def test_an_atomic_list_is_one_field() -> None:
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "r"}, "rules": rules}
    assert extract(role, {"f:rules": {}})["rules"] == rules


def test_a_container_keeps_the_key_by_which_it_is_found() -> None:
    container = {"name": "web", "image": "nginx:1", "imagePullPolicy": "Always", "env": [{"name": "A", "value": "1"}]}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"template": {"spec": {"containers": [container]}}}}
    owned: Manifest = {
        'k:{"name":"web"}': {
            ".": {},
            "f:name": {},
            "f:image": {},
            "f:env": {".": {}, 'k:{"name":"A"}': {".": {}, "f:name": {}, "f:value": {}}},
        }
    }
    fields = {"f:spec": {"f:template": {"f:spec": {"f:containers": owned}}}}
    kept = extract(deployment, fields)["spec"]["template"]["spec"]["containers"]
    assert kept == [{"name": "web", "image": "nginx:1", "env": [{"name": "A", "value": "1"}]}]


MAPS = st.recursive(
    st.integers(0, 3) | st.text(max_size=2) | st.lists(st.integers(0, 3), max_size=2),
    lambda inner: st.dictionaries(st.sampled_from("abc"), inner, min_size=1, max_size=3),
    max_leaves=8,
)


def _all(value: Any) -> Manifest:
    return {f"f:{key}": _all(inner) for key, inner in value.items()} if isinstance(value, dict) else {}


@given(st.dictionaries(st.sampled_from(["data", "spec"]), MAPS, max_size=2))
def test_owning_everything_extracts_everything(body: Manifest) -> None:
    manifest = {"apiVersion": "v1", "kind": "Any", **body}
    assert extract(manifest, _all(body)) == manifest


def test_fields_are_named_by_readable_paths() -> None:
    fields = {"f:data": {".": {}, "f:a": {}}, "f:spec": {"f:ports": {HTTP: {".": {}, "f:name": {}}}}}
    assert list(paths(fields)) == [".data.a", '.spec.ports[{"port":80,"protocol":"TCP"}].name']


# Orphan.


def _dropped(operations: list[Manifest]) -> set[str]:
    return {operation["path"] for operation in operations if operation["op"] == "remove"}


def _label(key: str) -> str:
    return f"/metadata/labels/{key.replace('/', '~1')}"


def _annotation(key: str) -> str:
    return f"/metadata/annotations/{key.replace('/', '~1')}"


def _marked(*parents: str, protecting: tuple[str, ...] = (), **rest: Any) -> Manifest:
    """An object that these parents own, and that some of them protect."""
    labels = {MANAGED: "true", "app": "x"} | {f"parent.copyhold.dev/{uid}": "created" for uid in parents}
    annotations = {f"service-account.copyhold.dev/{uid}": "system:serviceaccount:a:b" for uid in parents}
    if protecting:
        labels[PROTECTED] = "true"
        annotations |= {f"target.copyhold.dev/{uid}": "ConfigMap./settings" for uid in protecting}
    return stored(KUBECTL, *map(applied, parents), labels=labels, annotations=annotations | {"note": "x"}, **rest)


def _living(*uids: str) -> Callable[[str], bool]:
    return lambda uid: uid in uids


def test_last_parent_removes_all_ownership_metadata() -> None:
    operations = orphan_patch(_marked(ME, protecting=(ME,)), MANAGER, exists=_living(ME))
    assert _dropped(operations) == {
        _label(MANAGED),
        _label(PROTECTED),
        _label(MARK),
        _annotation(f"service-account.copyhold.dev/{ME}"),
        _annotation(f"target.copyhold.dev/{ME}"),
        "/metadata/managedFields/1",
    }


def test_shared_metadata_stays_while_another_parent_owns_the_object() -> None:
    operations = orphan_patch(_marked(ME, OTHER, protecting=(ME, OTHER)), MANAGER, exists=_living(ME, OTHER))
    assert _dropped(operations) == {
        _label(MARK),
        _annotation(f"service-account.copyhold.dev/{ME}"),
        _annotation(f"target.copyhold.dev/{ME}"),
        "/metadata/managedFields/1",
    }


def test_protection_ends_with_the_last_parent_that_protects() -> None:
    operations = orphan_patch(_marked(ME, OTHER, protecting=(ME,)), MANAGER, exists=_living(ME, OTHER))
    assert _label(PROTECTED) in _dropped(operations)
    assert _label(MANAGED) not in _dropped(operations)


def test_metadata_of_deleted_parents_is_removed_too() -> None:
    patch = orphan_patch(_marked(ME, "uid-dead", OTHER, protecting=(OTHER,)), MANAGER, exists=_living(ME, OTHER))
    assert _dropped(patch) == {
        _label(MARK),
        _label("parent.copyhold.dev/uid-dead"),
        _annotation(f"service-account.copyhold.dev/{ME}"),
        _annotation("service-account.copyhold.dev/uid-dead"),
        "/metadata/managedFields/1",
    }


def test_copied_label_does_not_keep_the_shared_metadata() -> None:
    manifest = stored(applied(), labels={MANAGED: "true", MARK: "created", OTHERS_MARK: "created"})
    assert _label(MANAGED) in _dropped(orphan_patch(manifest, MANAGER, exists=_living(ME, OTHER)))


def test_patch_begins_with_a_test_of_the_resource_version() -> None:
    status = entry(MANAGER, {"f:status": {}}, subresource="status")
    manifest = stored(applied(), KUBECTL, status, labels={MARK: "created"})
    assert orphan_patch(manifest, MANAGER, exists=_living(ME)) == [
        {"op": "test", "path": "/metadata/resourceVersion", "value": "10"},
        {"op": "remove", "path": _label(MARK)},
        {"op": "test", "path": "/metadata/managedFields/2/manager", "value": MANAGER},
        {"op": "remove", "path": "/metadata/managedFields/2"},
        {"op": "test", "path": "/metadata/managedFields/0/manager", "value": MANAGER},
        {"op": "remove", "path": "/metadata/managedFields/0"},
    ]


def test_object_without_ownership_metadata_needs_no_patch() -> None:
    assert len(orphan_patch(stored(KUBECTL, labels={"app": "x"}), MANAGER, exists=_living(ME))) == 1


PARENTS = st.lists(st.sampled_from([ME, OTHER, "uid-third"]), unique=True, min_size=1)


@given(PARENTS, st.sets(st.sampled_from([OTHER, "uid-third"])), st.data())
def test_orphaning_keeps_the_content_and_the_ownership_of_other_parents(
    parents: list[str], living: set[str], data: st.DataObject
) -> None:
    protecting = tuple(data.draw(st.sets(st.sampled_from(parents))))
    manifest = _marked(*parents, protecting=protecting)
    gone = _dropped(orphan_patch(manifest, MANAGER, exists=lambda uid: uid in living))
    metadata = manifest["metadata"]
    labels = {key: value for key, value in metadata["labels"].items() if _label(key) not in gone}
    annotations = {key: value for key, value in metadata["annotations"].items() if _annotation(key) not in gone}
    entries = [one for at, one in enumerate(metadata["managedFields"]) if f"/metadata/managedFields/{at}" not in gone]
    after = observe(stored(*entries, labels=labels, annotations=annotations))
    held = {one.parent for one in after.holdings}
    assert held == living & set(parents)
    assert not any(ME in key for key in (*labels, *annotations))
    assert (MANAGED in labels) == bool(held)
    assert (PROTECTED in labels) == bool(held & set(protecting))
    assert (labels["app"], annotations["note"]) == ("x", "x")
    assert all(path.startswith("/metadata/") for path in gone)


def test_field_manager_name_identifies_the_parent() -> None:
    one = hold(OTHER, kind="resourcepermit")
    assert (one.parent, one.manager_prefix) == (OTHER, "copyhold.dev/resourcepermit")


# Garbage collection.

OURS = {"apiVersion": "templates.stakater.com/v1alpha1", "kind": "TemplateInstance", "name": "a", "uid": ME, "controller": True}
TEMPLATE = {**OURS, "kind": "Template", "uid": "uid-template"}
DEPLOYMENT = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "a", "uid": "uid-web"}


@pytest.mark.parametrize(
    ("parents", "living", "owners", "left", "reason"),
    [
        pytest.param((ME,), (ME,), [DEPLOYMENT, OURS], [DEPLOYMENT], "a released object outlives its parent", id="the parent"),
        pytest.param((ME,), (ME,), [TEMPLATE], [], "the reference was set for this parent", id="a Template"),
        pytest.param(
            (ME, OTHER), (ME, OTHER), [TEMPLATE], [TEMPLATE], "another parent needs it", id="a Template that another parent needs"
        ),
        pytest.param(
            (ME, OTHER), (ME,), [TEMPLATE], [], "a deleted parent does not need it", id="a Template of a deleted parent"
        ),
        pytest.param((ME,), (ME,), [DEPLOYMENT], [DEPLOYMENT], "references to other owners are kept", id="an unrelated owner"),
        pytest.param((ME,), (ME,), [], [], "the object has no owner", id="no owner"),
    ],
)
def test_orphaning_removes_the_owner_references_to_copyhold_objects(
    parents: tuple[str, ...], living: tuple[str, ...], owners: list[Manifest], left: list[Manifest], reason: str
) -> None:
    manifest = _marked(*parents, ownerReferences=owners)
    operations = disowning(manifest, MANAGER, exists=_living(*living))
    gone = {owners[int(operation["path"].rpartition("/")[2])]["uid"] for operation in operations if operation["op"] == "remove"}
    assert [owner for owner in owners if owner["uid"] not in gone] == left, reason
    assert [operation["op"] for operation in operations] == ["test", "remove"] * len(gone)
