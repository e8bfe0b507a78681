"""The requests for targets with write options: retained and ignored fields, nulls and owner references."""

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import MANAGED, PARENT_PREFIX, Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.apply_body import PreparedApply
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import Desired, normalise, nulls
from copyhold.policy.stakater.v1apply import retain_fields
from copyhold.policy.write.write_options import needs_live_object, prepare_apply
from tests.support.build import INSTANCE, ME, OWNER, applied, entry, item, live, stored, want

OWNED: Manifest = {"apiVersion": "g/v1", "kind": "Instance", "name": "one", "uid": "uid-owner", "controller": True}
LEGACY: Manifest = {"apiVersion": "old/v1", "kind": "Instance", "name": "one", "uid": "uid-old", "controller": True}
RETAIN = WriteOptions(retain=True)
V1 = replace(OWNER, native=False)


def desired(body: Manifest, write_options: WriteOptions = RETAIN, kind: str = "ConfigMap") -> Desired:
    """A target with these top-level fields, including nulls."""
    of = want(body=body, write_options=write_options, kind=kind, protect=False)
    return replace(of, manifest=normalise(of.manifest), nulls=tuple(nulls(of.manifest)))


def sent(of: Desired, found: Manifest, verb: Verb = Verb.APPLY, *, created: bool = True, owner: Any = V1) -> PreparedApply:
    """The requests for this decision and this live object."""
    return prepare_apply(Decision(item(of, observe(found)), verb, Reason.CHANGED, created=created), owner, found)


def content(writing: PreparedApply) -> Manifest:
    """The body without identity and metadata."""
    return {key: value for key, value in writing.body.items() if key not in ("apiVersion", "kind", "metadata")}


# Retain.


@pytest.mark.parametrize(
    ("ours", "body", "result", "reason"),
    [
        pytest.param(
            {"data": {"a": "1", "b": "2"}}, {"data": {"a": "9"}}, {"data": {"a": "9", "b": "2"}}, "dropped", id="dropped"
        ),
        pytest.param(
            {"data": {"a": "1"}}, {"data": {"b": "2"}}, {"data": {"a": "1", "b": "2"}}, "both keys are kept", id="added"
        ),
        pytest.param(
            {"data": {"a": "1", "b": "2"}}, {"data": {"a": None}}, {"data": {"b": "2"}}, "null removes the field", id="null"
        ),
        pytest.param({"data": {"a": "1"}}, {"data": None}, {}, "null removes the whole map", id="null on a map"),
        pytest.param({"list": [1, 2]}, {"list": [2]}, {"list": [2]}, "lists are replaced", id="list"),
        pytest.param({"a": {"b": 1}}, {"a": 2}, {"a": 2}, "a scalar replaces a map", id="a scalar over a map"),
    ],
)
def test_field_that_is_no_longer_rendered_is_retained(ours: Manifest, body: Manifest, result: Manifest, reason: str) -> None:
    fields = {f"f_{name}": {} for name in ours}
    found = stored(applied(ME, **fields), labels={MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created"}, body=ours)
    assert content(sent(desired(body, kind="Widget"), found)) == result, reason


@pytest.mark.parametrize(
    ("body", "result"),
    [
        pytest.param({"data": None, "stringData": {"b": "2"}}, {"b": "Mg=="}, id="an empty `data:`"),
        pytest.param({"data": {"b": "Mg=="}, "stringData": None}, {"b": "Mg=="}, id="an empty `stringData:`"),
        pytest.param({"data": {"a": None}, "stringData": {"a": "2"}}, {"a": "Mg=="}, id="a key"),
        pytest.param({"data": None, "stringData": {"z": None, "a": "2"}}, {"a": "Mg=="}, id="one null below another"),
    ],
)
def test_null_data_does_not_remove_keys_set_in_string_data(body: Manifest, result: Manifest) -> None:
    labels = {MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created"}
    found = stored(applied(ME, f_data={"f:a": {}, "f:z": {}}), labels=labels, body={"data": {"a": "MQ==", "z": "MQ=="}})
    assert content(sent(desired(body, kind="Secret"), found)) == {"data": result}


def test_fields_of_other_field_managers_are_not_retained() -> None:
    found = stored(
        applied(ME, f_data={"f:a": {}}),
        entry("kubectl", {"f:data": {"f:b": {}}}),
        labels={f"{PARENT_PREFIX}{ME}": "created"},
        body={"data": {"a": "1", "b": "2"}},
    )
    assert content(sent(desired({"data": {}}, kind="Widget"), found)) == {"data": {"a": "1"}}


def test_adopted_object_is_written_as_rendered() -> None:
    found = stored(entry("kubectl", {"f:data": {"f:b": {}}}), body={"data": {"b": "2"}})
    assert content(sent(desired({"data": {"a": "1"}}), found, Verb.ADOPT, created=False)) == {"data": {"a": "1"}}


JSON = st.recursive(
    st.integers(0, 2),
    lambda inner: st.lists(st.integers(0, 2), max_size=2) | st.dictionaries(st.sampled_from("abc"), inner, max_size=3),
)
PATCHES = st.dictionaries(
    st.sampled_from("abc"),
    st.recursive(
        st.none() | st.integers(0, 2) | st.lists(st.integers(0, 2), max_size=2),
        lambda inner: st.dictionaries(st.sampled_from("abc"), inner, max_size=3),
    ),
    max_size=3,
)


def merge_patch(target: Any, patch: Any) -> Any:
    """The algorithm of RFC 7386, section 2."""
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for name, value in patch.items():
        if value is None:
            result.pop(name, None)
        else:
            result[name] = merge_patch(result.get(name), value)
    return result


@given(st.dictionaries(st.sampled_from("abc"), JSON, max_size=3), PATCHES)
def test_retaining_is_a_merge_patch_over_the_owned_fields(owned: Manifest, patch: Manifest) -> None:
    rendered = {"kind": "X", "metadata": {}, "spec": patch}
    result = retain_fields({"spec": owned}, normalise(rendered), tuple(nulls(rendered)))
    assert result["spec"] == merge_patch(owned, patch)


# Nulls.


@pytest.mark.parametrize(
    ("entries", "body", "paths", "reason"),
    [
        pytest.param(
            [entry("kubectl", {"f:data": {"f:a": {}}})],
            {"a": "1"},
            ["/data/a"],
            "another field manager owns the field",
            id="owned by another field manager",
        ),
        pytest.param(
            [applied(ME, f_data={"f:a": {}})], {"a": "1"}, [], "omitting the field removes it", id="owned only by Copyhold"
        ),
        pytest.param(
            [applied(ME, f_data={})], {"a": "1"}, [], "Copyhold owns the whole value", id="inside an atomic value of Copyhold"
        ),
        pytest.param(
            [applied(ME, f_data={"f:a": {}}), entry("kubectl", {"f:data": {"f:a": {}}})],
            {"a": "1"},
            ["/data/a"],
            "shared",
            id="shared",
        ),
        pytest.param(
            [applied(ME), entry("kubectl", {"f:data": {}})],
            {"a": "1"},
            ["/data/a"],
            "another field manager owns the whole value",
            id="inside an atomic value of another field manager",
        ),
        pytest.param([], {"a": "1"}, ["/data/a"], "a default value, or its managedFields entry was removed", id="no owner"),
        pytest.param([], {"b": "1"}, [], "the field does not exist", id="absent"),
        pytest.param([], {"a": {}}, [], "the API server may add an empty map", id="an empty map"),
        pytest.param([], None, [], "the parent field does not exist", id="absent with its parent"),
    ],
)
def test_null_also_removes_fields_of_other_field_managers(
    entries: list[Manifest], body: Any, paths: list[str], reason: str
) -> None:
    found = stored(*entries, body={"data": body} if body is not None else {})
    before = sent(desired({"data": {"a": None}}, kind="Widget"), found).before
    assert [one["path"] for one in before if one["op"] == "remove"] == paths, reason
    assert list(before[:1]) == [{"op": "test", "path": "/metadata/resourceVersion", "value": "10"}] * bool(paths)


def test_null_for_all_labels_keeps_the_labels_of_other_parents() -> None:
    theirs = {f"{PARENT_PREFIX}other": "created", MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created"}
    labels = {"f:metadata": {"f:labels": {f"f:{name}": {} for name in ("app", f"{PARENT_PREFIX}other")}}}
    found = stored(applied(ME), entry("kubectl", labels), labels={**theirs, "app": "web"})
    body = desired({}).manifest
    of = replace(desired({}), nulls=tuple(nulls({**body, "metadata": {**body["metadata"], "labels": None}})))
    assert [one["path"] for one in sent(of, found).before if one["op"] == "remove"] == ["/metadata/labels/app"]


@pytest.mark.parametrize(
    "manifest",
    [
        pytest.param({"metadata": {"creationTimestamp": None, "name": "a", "managedFields": None}}, id="what the server sets"),
        pytest.param({"status": None}, id="status"),
        pytest.param({"metadata": {"namespace": None}}, id="the identity"),
        pytest.param({"metadata": {"labels": {MANAGED: None, f"{PARENT_PREFIX}{ME}": None}}}, id="Copyhold's labels"),
        pytest.param({"spec": {"list": [None, {"a": None}]}}, id="within a list"),
    ],
)
def test_nulls_for_fields_that_cannot_be_removed_are_ignored(manifest: Manifest) -> None:
    assert nulls(manifest) == []


def test_null_in_string_data_removes_the_key_from_data() -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "stringData": {"a": None}}
    assert nulls(secret) == [("data", "a")]
    assert nulls({**secret, "apiVersion": "example.com/v1"}) == [("stringData", "a")]


# Owners.


def test_created_object_gets_its_owner_reference() -> None:
    found = stored(applied(ME), ownerReferences=[OWNED])
    of = desired({"data": {}}, WriteOptions(retain=True, owner=OWNED))
    writing = sent(of, found)
    assert (writing.body["metadata"]["ownerReferences"], writing.before) == ([OWNED], ())


def test_adopted_object_gets_no_owner_reference() -> None:
    """Otherwise the garbage collector would delete an object that Copyhold did not create."""
    of = desired({"data": {}}, WriteOptions(retain=True, owner=OWNED))
    assert "ownerReferences" not in sent(of, stored(), Verb.ADOPT, created=False).body["metadata"]


def test_object_already_controlled_by_the_owner_counts_as_created() -> None:
    """Template Operator created the object for the same instance."""
    found = stored(entry("manager", {}, operation="Update"), ownerReferences=[OWNED])
    writing = sent(desired({"data": {}}, WriteOptions(retain=True, owner=OWNED)), found, Verb.ADOPT, created=False)
    assert writing.decision.created
    assert writing.body["metadata"]["labels"][f"{PARENT_PREFIX}{ME}"] == "created"


def test_second_controller_is_refused_and_named() -> None:
    found = stored(applied(ME), ownerReferences=[{**LEGACY, "kind": "Deployment", "name": "web"}])
    with pytest.raises(Blocked, match=r"ownerReferences: Deployment web is already its controller: give the target") as caught:
        sent(desired({"data": {}}, WriteOptions(retain=True, owner=OWNED)), found)
    assert caught.value.reason is Reason.CONTROLLER_TAKEN


@pytest.mark.parametrize(("verb", "created"), [(Verb.ADOPT, False), (Verb.APPLY, True)])
def test_legacy_controller_is_replaced(verb: Verb, created: bool) -> None:
    plain = {**LEGACY, "uid": "uid-plain", "controller": False}
    found = stored(ownerReferences=[plain, LEGACY])
    write_options = WriteOptions(retain=True, owner=OWNED, yields=("old/v1", "Instance", "one"))
    writing = sent(desired({"data": {}}, write_options), found, verb, created=created)
    assert writing.before == (
        {"op": "test", "path": "/metadata/resourceVersion", "value": "10"},
        {"op": "replace", "path": "/metadata/ownerReferences/1/controller", "value": False},
    )
    assert writing.decision.created
    assert writing.body["metadata"]["ownerReferences"] == [OWNED]


@pytest.mark.parametrize("field", ["apiVersion", "kind", "name"])
def test_only_the_matching_legacy_controller_is_replaced(field: str) -> None:
    found = stored(ownerReferences=[{**LEGACY, field: "other"}])
    write_options = WriteOptions(retain=True, owner=OWNED, yields=("old/v1", "Instance", "one"))
    with pytest.raises(Blocked):
        sent(desired({"data": {}}, write_options), found)


# Ignore.


def test_an_ignored_path_is_left_to_others_after_the_first_apply() -> None:
    of = desired({"spec": {"replicas": 2, "paused": True}}, WriteOptions(take=True, ignore=("spec.replicas",)))
    fields = {"f:metadata": {"f:labels": {f"f:{PARENT_PREFIX}{ME}": {}}}, "f:spec": {"f:paused": {}}}
    found = stored(
        entry("template-operator", fields),
        labels={f"{PARENT_PREFIX}{ME}": "created"},
        body={"spec": {"replicas": 7, "paused": True}},
    )
    assert content(sent(of, found, owner=INSTANCE)) == {"spec": {"paused": True}}
    assert content(sent(of, found, Verb.ADOPT, owner=INSTANCE)) == {"spec": {"replicas": 2, "paused": True}}


def test_ownership_metadata_is_written_although_its_path_is_ignored() -> None:
    of = desired({"data": {}}, WriteOptions(take=True, ignore=("metadata.labels",)))
    marks = {MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created", "copyhold.dev/protected": "true"}
    fields = {"f:metadata": {"f:labels": {f"f:{mark}": {} for mark in marks}}}
    of = replace(of, manifest={**of.manifest, "metadata": {"name": "settings", "labels": {"a": "1"}}})
    labels = sent(of, stored(entry("template-operator", fields), labels=marks), owner=INSTANCE).body["metadata"]["labels"]
    assert labels == {MANAGED: "true", f"{PARENT_PREFIX}{ME}": "created"}


# Reads and preconditions.


@pytest.mark.parametrize(
    ("write_options", "verb", "there", "needed"),
    [
        pytest.param(WriteOptions(), Verb.APPLY, True, False, id="plain"),
        pytest.param(RETAIN, Verb.CREATE, False, False, id="the object does not exist"),
        pytest.param(RETAIN, Verb.APPLY, True, True, id="retain"),
        pytest.param(RETAIN, Verb.ADOPT, True, True, id="retain, adopted: nulls"),
        pytest.param(WriteOptions(take=True), Verb.APPLY, True, False, id="version 2"),
        pytest.param(WriteOptions(take=True, ignore=("a",)), Verb.APPLY, True, True, id="ignore"),
        pytest.param(WriteOptions(take=True, ignore=("a",)), Verb.ADOPT, True, False, id="ignore, at the first apply"),
    ],
)
def test_object_is_read_only_if_its_write_options_need_it(
    write_options: WriteOptions, verb: Verb, there: bool, needed: bool
) -> None:
    of = item(want(write_options=write_options), live() if there else None)
    assert needs_live_object(Decision(of, verb, Reason.CHANGED)) is needed


def test_apply_is_pinned_to_the_version_that_was_read() -> None:
    metadata = sent(desired({"data": {}}), stored(uid="u7", resourceVersion="77")).body["metadata"]
    assert (metadata["uid"], metadata["resourceVersion"]) == ("u7", "77")
