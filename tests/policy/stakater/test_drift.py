"""The drift webhook's decisions: one case for each row of its table, and properties of all changes."""

import copy
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.instance_keys import OUTPUT_FINALIZER, STRICT
from copyhold.apis.meta import MANAGED, PARENT_PREFIX, Manifest
from copyhold.apis.stakater import V2, V2_VERSION
from copyhold.policy.stakater.drift import OwningInstance, RequestedChange, claim, denial
from copyhold.policy.stakater.v2labels import INSTANCE_UID
from tests.support.outputs import ACCOUNT, UID, output

DENIED = "ConfigMap team-a/settings is an output of TemplateInstance team-a/app, whose Template platform/app is strict"


def instance(**metadata: Any) -> Manifest:
    """The instance that owns the output."""
    return {
        "apiVersion": f"{V2}/{V2_VERSION}",
        "kind": "TemplateInstance",
        "metadata": {"name": "app", "namespace": "team-a", "uid": UID, **metadata},
        "spec": {"templateRef": {"name": "app", "namespace": "platform"}},
    }


def template(mode: str = "strict", *ignored: str) -> Manifest:
    """The Template of that instance."""
    return {
        "apiVersion": f"{V2}/{V2_VERSION}",
        "kind": "Template",
        "metadata": {"name": "app", "namespace": "platform"},
        "spec": {"gotemplate": "", "sync": {"mode": mode, "ignoreFields": list(ignored)}},
    }


EDIT = output(data__a="2")
DELETE = RequestedChange("alice", output())
UPDATE = RequestedChange("alice", output(), EDIT)


@pytest.mark.parametrize(
    ("change", "of", "by", "allowed"),
    [
        pytest.param(UPDATE, instance(), template(), False, id="an edit"),
        pytest.param(DELETE, instance(), template(), False, id="a deletion"),
        pytest.param(RequestedChange(ACCOUNT, output(), EDIT), instance(), template(), True, id="an edit by the ServiceAccount"),
        pytest.param(RequestedChange(ACCOUNT, output()), instance(), template(), True, id="a deletion by the ServiceAccount"),
        pytest.param(UPDATE, None, template(), True, id="the instance is missing"),
        pytest.param(UPDATE, instance(uid="other"), template(), True, id="another instance has the name"),
        pytest.param(UPDATE, instance(), None, True, id="the Template is missing"),
        pytest.param(UPDATE, instance(), template("revert"), True, id="mode revert"),
        pytest.param(DELETE, instance(), template("off"), True, id="mode off"),
        pytest.param(DELETE, instance(deletionTimestamp="now"), template(), True, id="a deletion while the instance is deleted"),
        pytest.param(UPDATE, instance(deletionTimestamp="now"), template(), False, id="an edit while the instance is deleted"),
        pytest.param(
            RequestedChange("alice", output(), None, ending=True),
            instance(),
            template(),
            True,
            id="a deletion in a terminating namespace",
        ),
        pytest.param(
            RequestedChange("kubelet", output(metadata__deletionTimestamp="now")),
            instance(),
            template(),
            True,
            id="it is terminating",
        ),
        pytest.param(
            RequestedChange("alice", output(metadata__finalizers=None)), instance(), template(), True, id="no output finalizer"
        ),
        pytest.param(
            RequestedChange("alice", output(metadata__managedFields=[]), EDIT),
            instance(),
            template(),
            True,
            id="no managedFields entry of Copyhold",
        ),
    ],
)
def test_request_gets_the_decision_in_the_table(
    change: RequestedChange, of: Manifest | None, by: Manifest | None, allowed: bool
) -> None:
    told = denial(change, of, by, ACCOUNT)
    assert (told == "") is allowed, told
    assert allowed or told.startswith(DENIED)


@pytest.mark.parametrize(
    ("new", "ignored", "named"),
    [
        pytest.param(output(), (), "", id="nothing"),
        pytest.param(output(status={"x": 1}), (), "", id="status"),
        pytest.param(output(metadata__resourceVersion="8", metadata__generation=3), (), "", id="what the server sets"),
        pytest.param(EDIT, ("data.a",), "", id="an ignored field"),
        pytest.param(EDIT, ("data",), "", id="below an ignored field"),
        pytest.param(output(data__a="2", data__b="3"), ("data.a",), "data.b", id="an ignored field and another"),
        pytest.param(output(data__a=None), ("data.a",), "", id="an ignored field is removed"),
        pytest.param(output(more__new="1"), ("more.new",), "", id="an ignored field is added with its map"),
        pytest.param(output(more__new="1"), ("more.other",), "more.new", id="another field is added"),
        pytest.param(output(list=[{"name": "x", "env": [2]}]), ("list[*].env",), "", id="in every element"),
        pytest.param(output(list=[{"name": "x", "env": [2]}]), ("list[1].env",), "list[0].env[0]", id="in another element"),
        pytest.param(
            output(list=[{"name": "x", "env": [1]}, {"name": "y"}]), ("list[*].env",), "list[1].name", id="an additional element"
        ),
        pytest.param(output(metadata__labels__mine="1"), (), "metadata.labels.mine", id="a label"),
        pytest.param(output(metadata__labels__mine="1"), ("metadata.labels",), "", id="an ignored label"),
        pytest.param(output(metadata__ownerReferences=[{"uid": "x"}]), (), "metadata.ownerReferences[0].uid", id="an owner"),
        pytest.param(output(metadata__finalizers=[OUTPUT_FINALIZER, "x/y"]), (), "metadata.finalizers[1]", id="a finalizer"),
        pytest.param(
            output(metadata__finalizers=[OUTPUT_FINALIZER, "x/y"]), ("metadata.finalizers",), "", id="an ignored finalizer"
        ),
        pytest.param(
            output(metadata__finalizers=None), ("metadata.finalizers",), "metadata.finalizers", id="Copyhold's finalizer"
        ),
        pytest.param(
            output(metadata__managedFields=[]), ("metadata",), "metadata.managedFields", id="Copyhold's managedFields entry"
        ),
        pytest.param(EDIT, ("data..a",), "data.a", id="an invalid path ignores nothing"),
        pytest.param(output(data__a=1), (), "data.a", id="the same value as a number"),
    ],
)
def test_edit_may_change_ignored_and_server_set_fields(new: Manifest, ignored: tuple[str, ...], named: str) -> None:
    told = denial(RequestedChange("alice", output(), new), instance(), template("strict", *ignored), ACCOUNT)
    assert (told == "") is (named == ""), told
    assert named in told


@pytest.mark.parametrize("key", [STRICT, INSTANCE_UID, MANAGED, f"{PARENT_PREFIX}{UID}"])
def test_ownership_metadata_is_protected_even_if_it_is_ignored(key: str) -> None:
    """A user who could remove it would bypass every other rule."""
    new = output()
    del new["metadata"]["labels"][key]
    told = denial(RequestedChange("alice", output(), new), instance(), template("strict", "metadata.labels"), ACCOUNT)
    assert key in told or "managedFields" in told


def test_other_finalizers_can_be_removed_from_a_terminating_object() -> None:
    """Otherwise another controller could never finish, and the object would stay forever."""
    old = output(metadata__deletionTimestamp="now", metadata__finalizers=[OUTPUT_FINALIZER, "x/y"])
    new = output(metadata__deletionTimestamp="now")
    assert denial(RequestedChange("alice", old, new), instance(), template(), ACCOUNT) == ""
    assert (
        denial(
            RequestedChange("alice", new, output(metadata__deletionTimestamp="now", metadata__finalizers=["x/y"])),
            instance(),
            template(),
            ACCOUNT,
        )
        != ""
    )


def test_message_names_only_some_of_many_changed_fields() -> None:
    many = output(data={f"k{number}": "x" for number in range(100)})
    told = denial(RequestedChange("alice", output(), many), instance(), template(), ACCOUNT)
    assert told.endswith(" ... may not change: change the Template, or list the field in its spec.sync.ignoreFields")
    assert len(told) < 400


def test_message_contains_no_value() -> None:
    told = denial(RequestedChange("alice", output(data__a="hush"), output(data__a="secret")), instance(), template(), ACCOUNT)
    assert "hush" not in told
    assert "secret" not in told


def test_labels_without_an_entry_do_not_prove_ownership() -> None:
    assert claim(output()) == OwningInstance("team-a", "app", UID)
    assert claim(output(metadata__managedFields=[])) is None
    assert claim(output(metadata__annotations=None)) is None
    assert claim(output(metadata__finalizers=[])) is None


JSON = st.recursive(
    st.none() | st.booleans() | st.integers(0, 3) | st.sampled_from("abc"),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(st.sampled_from("abc"), inner, max_size=2),
    max_leaves=8,
)


@given(JSON, JSON)
def test_any_change_of_the_body_is_denied_unless_it_is_ignored(old: Any, new: Any) -> None:
    one, other = output(), output()
    one["data"], other["data"] = {"v": old}, {"v": new}
    told = denial(RequestedChange("alice", one, other), instance(), template(), ACCOUNT)
    same = _plain(old) == _plain(new)
    assert (told == "") is same
    assert denial(RequestedChange("alice", one, other), instance(), template("strict", "data"), ACCOUNT) == ""
    assert copy.deepcopy(one) == one


def _plain(value: Any) -> Any:
    """The value in a form in which True differs from 1."""
    if isinstance(value, dict):
        return {key: _plain(inner) for key, inner in value.items()}
    return [_plain(inner) for inner in value] if isinstance(value, list) else (type(value).__name__, value)
