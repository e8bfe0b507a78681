"""The three patch types, compared with a real server."""

from collections.abc import Callable
from copy import deepcopy
from functools import partial
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.meta.schema import ANYTHING
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.patch import jsonpatch
from tests.manager.embedded import patches
from tests.support.api import Api, Reply

Manifest = dict[str, Any]

DEPLOYMENT = next(served for served in openapi.builtin() if served.resource == "deployments.apps").schema
VOLATILE = ("managedFields", "generation", "resourceVersion")


def stored(obj: Manifest) -> Manifest:
    """The object without the fields that every write changes."""
    metadata = {key: value for key, value in obj["metadata"].items() if key not in VOLATILE}
    return {key: value for key, value in obj.items() if key != "status"} | {"metadata": metadata}


def differences(real: Any, ours: Any, path: str = "") -> list[str]:
    """The differences between the real result and the embedded one, without the real server's defaults."""
    if isinstance(ours, dict) and isinstance(real, dict):
        gone = [f"{path}.{key}: only ours" for key, value in ours.items() if key not in real and value not in ({}, [])]
        return gone + [each for key in ours.keys() & real.keys() for each in differences(real[key], ours[key], f"{path}.{key}")]
    if isinstance(ours, list) and isinstance(real, list) and len(ours) == len(real):
        pairs = enumerate(zip(real, ours, strict=True))
        return [each for at, (one, other) in pairs for each in differences(one, other, f"{path}[{at}]")]
    return [] if ours == real else [f"{path}: {real!r} and not {ours!r}"]


def agree(reply: Reply, ours: Callable[[], Manifest]) -> None:
    """Assert that the real server and the embedded code return the same object or the same error."""
    try:
        expected = ours()
    except StatusError as error:
        said = error.manifest()
        assert (said["code"], said["message"]) == (reply.status, reply.message)
        assert said.get("reason") == reply.body.get("reason")
    else:
        reply.expect(200)
        assert differences(stored(reply.body), stored(expected)) == []


@pytest.fixture
def config(api: Api, namespace: str) -> Manifest:
    """The ConfigMap, stored by the real server."""
    return place(api, patches.CONFIG, namespace)


@pytest.fixture
def workload(api: Api, namespace: str) -> Manifest:
    """The Deployment, stored by the real server."""
    return place(api, patches.WORKLOAD, namespace)


def place(api: Api, manifest: Manifest, namespace: str) -> Manifest:
    """Create the object with finalizers that are removed after the test. The patches here are dry runs."""
    created = deepcopy(manifest)
    created["metadata"]["namespace"] = namespace
    created["metadata"].pop("finalizers", None)
    body: Manifest = api.create(created).expect(201).body
    return body


def with_finalizers(manifest: Manifest) -> Manifest:
    """The patch that adds the finalizers, which must be stored before other patches can be tried on them."""
    return {"metadata": {"finalizers": patches.CONFIG["metadata"]["finalizers"]}}


def test_json_patches_match_the_real_server(api: Api, config: Manifest) -> None:
    live = api.merge_patch(config, with_finalizers(config)).expect(200).body
    try:
        for name, operations in patches.JSON_PATCHES.items():
            reply = api.json_patch(config, operations, dryRun="All")
            report(name, reply, partial(jsonpatch.json_patch, live, operations))
    finally:
        api.merge_patch(config, {"metadata": {"finalizers": None}}).expect(200)


def test_merge_patches_match_the_real_server(api: Api, config: Manifest) -> None:
    live = api.merge_patch(config, with_finalizers(config)).expect(200).body
    try:
        for name, given_patch in patches.MERGE_PATCHES.items():
            reply = api.merge_patch(config, given_patch, dryRun="All")
            report(name, reply, partial(jsonpatch.merge_patch, live, given_patch))
    finally:
        api.merge_patch(config, {"metadata": {"finalizers": None}}).expect(200)


def test_strategic_merge_patches_match_the_real_server(api: Api, workload: Manifest) -> None:
    live = api.merge_patch(workload, with_finalizers(workload)).expect(200).body
    try:
        for name, given_patch in patches.STRATEGIC_PATCHES.items():
            reply = api.strategic_patch(workload, given_patch, dryRun="All")
            report(name, reply, partial(jsonpatch.strategic_merge_patch, live, given_patch, DEPLOYMENT))
    finally:
        api.merge_patch(workload, {"metadata": {"finalizers": None}}).expect(200)


def report(name: str, reply: Reply, ours: Callable[[], Manifest]) -> None:
    """Like `agree`, but name the failed case."""
    try:
        agree(reply, ours)
    except AssertionError as error:
        raise AssertionError(f"{name}: {error}") from error


@pytest.mark.parametrize(
    ("operations", "code", "message"),
    [
        pytest.param([{"op": "remove", "path": "/z"}], 422, jsonpatch.REJECTED, id="nothing to remove"),
        pytest.param([{"op": "test", "path": "/a", "value": True}], 422, jsonpatch.REJECTED, id="true is not 1"),
        pytest.param({}, 400, "error decoding patch: json: cannot unmarshal object into", id="no list"),
        pytest.param(
            [{"op": "test", "path": "/a"}] * 10_001,
            413,
            "Request entity too large: The allowed maximum operations",
            id="too many",
        ),
    ],
)
def test_a_json_patch_that_cannot_be_applied_is_refused(operations: Any, code: int, message: str) -> None:
    with pytest.raises(StatusError, match=message) as error:
        jsonpatch.json_patch({"a": 1}, operations)
    assert error.value.code == code


def test_undecodable_patch_result_is_shown_in_the_error() -> None:
    error = jsonpatch.undecodable("{}", "json: cannot unmarshal")
    assert str(error) == ' "" is invalid: patch: Invalid value: "{}": json: cannot unmarshal'


JSON = st.recursive(
    st.none() | st.booleans() | st.integers(-3, 3) | st.text("ab", max_size=2),
    lambda below: st.lists(below, max_size=3) | st.dictionaries(st.text("abc", min_size=1, max_size=1), below, max_size=3),
    max_leaves=10,
)
OBJECTS = st.dictionaries(st.text("abc", min_size=1, max_size=1), JSON, max_size=3)


@given(OBJECTS, OBJECTS)
def test_patches_do_not_mutate_their_inputs(obj: Manifest, given_patch: Manifest) -> None:
    before, sent = deepcopy(obj), deepcopy(given_patch)
    jsonpatch.merge_patch(obj, given_patch)
    try:
        jsonpatch.strategic_merge_patch(obj, given_patch, ANYTHING)
    except StatusError as error:
        assert error.code in (400, 422, 500)  # noqa: PT017
    jsonpatch.json_patch(obj, [{"op": "add", "path": "/x", "value": given_patch}, {"op": "copy", "from": "/x", "path": "/y"}])
    assert (obj, given_patch) == (before, sent)


@given(OBJECTS, OBJECTS)
def test_merge_patch_is_idempotent(obj: Manifest, given_patch: Manifest) -> None:
    """One exception: the first application keeps the nulls in a list that replaces an object."""
    once = jsonpatch.merge_patch(obj, given_patch)
    assert jsonpatch.merge_patch({}, jsonpatch.merge_patch(once, given_patch)) == jsonpatch.merge_patch({}, once)


@given(OBJECTS)
def test_an_empty_patch_changes_nothing(obj: Manifest) -> None:
    assert (
        jsonpatch.merge_patch(obj, {})
        == jsonpatch.json_patch(obj, [])
        == jsonpatch.strategic_merge_patch(obj, {}, ANYTHING)
        == obj
    )
