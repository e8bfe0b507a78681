"""The requests of `copyhold rotate`, and the versions that a write saves or restores."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.copyhold.tenantresource import KIND as LOCAL
from copyhold.apis.intent import Policy
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ROTATE, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.rotation import NO_STAMP, Action, Request, Rotation, Stamp
from copyhold.policy.rotation.commands import next_request
from copyhold.policy.rotation.requests import MAX_ENDED, MAX_RUNNING, Received, format_request, rotations_field, running
from copyhold.policy.rotation.versions import Subject, Version, exchange, quota_of
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.state.records import first_record

NOW = datetime(2030, 1, 1, tzinfo=UTC)
SUBJECT = Subject("shop", "db", "secret-uid", "solar", "shop/runner")
OLD, LIVE, NEW = ({"password": value} for value in ("old", "live", "new"))
SECRET = Desired(Ref("", "v1", "Secret", "shop", "db"), "secrets", False, "shop", "solar", Policy(condition="x"), {}, "", ("",))
ROTATION = Request("u", 2, Action.ROTATE, "*", "db")
UNDO = replace(ROTATION, action=Action.UNDO)


def parent(annotation="", *entries, **status):
    rotations = [dict(zip(("request", "phase"), entry.split(": "), strict=True)) for entry in entries]
    metadata = {"name": "app", "uid": "u", "annotations": {ROTATE: annotation}}
    return Parent(KIND, {"metadata": metadata, "status": {"rotations": rotations, **status}})


@pytest.mark.parametrize(
    ("annotation", "entries", "numbers"),
    [
        ("u 1 rotate */db", [], [1]),
        ("u 1 rotate */db", ["u 1 rotate */db: Complete"], []),
        ("u 1 rotate */db", ["u 2 undo */db: Complete"], []),
        ("", ["u 1 rotate */db: Running"], [1]),
        ("u 2 rotate shop/db", ["u 1 rotate */db: Running"], [1, 2]),
        ("u 2 undo */db rollout=1f", ["u 1 rotate */db: Running"], [2]),
        ("restored 1 rotate */db", ["restored 1 rotate */db: Running"], []),
        ("u 1 rotate db", [], []),
        ("u ² rotate */db", [], []),
        ("u 99 rotate */db", [f"u {at + 1} rotate n{at}/db: Running" for at in range(MAX_RUNNING)], range(1, MAX_RUNNING + 1)),
    ],
)
def test_a_request_runs_once_and_only_for_its_parent(annotation, entries, numbers):
    assert [request.number for request in running(parent(annotation, *entries))] == list(numbers)


@pytest.mark.parametrize(
    ("received", "is_rolling_out", "phase"),
    [(2, False, "Complete"), (2, True, "Running"), (1, False, "Running"), (0, False, "Running")],
)
def test_a_request_ends_after_its_secrets_and_its_rollout(received, is_rolling_out, phase):
    records = {SECRET.key: replace(first_record(SECRET), uid="secret-uid")}
    done = {SECRET.key: Received(received, NO_STAMP)} if received else {}
    (entry,) = rotations_field(parent("u 2 rotate */db"), records, done, may_end=True, is_rolling_out=is_rolling_out)
    assert entry["phase"] == phase


def test_the_status_keeps_the_latest_number():
    ended = parent("", *(f"u {number} rotate */db: Complete" for number in range(1, 21)))
    field = rotations_field(ended, {}, {}, may_end=True, is_rolling_out=False)
    assert (len(field), field[-1]["request"]) == (MAX_ENDED, "u 20 rotate */db")


@pytest.mark.parametrize(
    ("namespace", "entries", "rollout", "expected"),
    [
        ("*", [], "Complete", "u 1 undo */db"),
        ("*", ["u 1 rotate */db: Complete"], "Complete", "u 2 undo */db request=1"),
        ("*", ["u 1 rotate */db: Running"], "Halted", "u 2 undo */db rollout=1f"),
        ("*", ["u 1 undo */db: Running"], "Complete", "u 1 undo */db"),
        ("shop", ["u 1 rotate shop/db: Complete"], "Halted", "u 2 undo shop/db"),
        ("shop", ["u 1 rotate shop/db: Running"], "Complete", "u 2 undo shop/db request=1"),
    ],
)
def test_an_undo_concerns_only_the_latest_change(namespace, entries, rollout, expected):
    live = parent("", *entries, rollout={"phase": rollout, "internal": {"began": "1f"}})
    assert format_request(next_request(live, Action.UNDO, namespace, "db")) == expected


def test_a_request_does_not_overwrite_one_that_is_not_recorded():
    with pytest.raises(Blocked, match="has not accepted the previous request"):
        next_request(parent("u 1 rotate shop/db"), Action.ROTATE, "*", "db")


@pytest.mark.parametrize(
    ("due", "data", "previous", "rollout", "applied", "saved", "stamp"),
    [
        (None, NEW, None, "", NEW, LIVE, "1 b changed"),
        (None, {}, None, "", {}, LIVE, "1 b changed"),
        (None, LIVE | {"user": "x"}, None, "", LIVE | {"user": "x"}, None, "1 a changed"),
        (ROTATION, NEW, Version(SUBJECT, OLD), "", NEW, LIVE, "2 b changed"),
        (ROTATION, NEW, Version(SUBJECT, OLD, "r1"), "r1", NEW, None, "2 a changed"),
        (ROTATION, NEW, Version(SUBJECT, OLD, "r1"), "r2", NEW, LIVE, "2 b changed"),
        (UNDO, LIVE, Version(SUBJECT, OLD), "", OLD, LIVE, "2 b changed"),
        (replace(UNDO, of_rollout="r1"), LIVE, Version(SUBJECT, OLD, "r1"), "r1", OLD, LIVE, "2 b changed"),
        (replace(UNDO, of_request=1), LIVE, Version(SUBJECT, OLD), "", OLD, LIVE, "2 b changed"),
    ],
)
def test_a_write_saves_what_it_replaces(due, data, previous, rollout, applied, saved, stamp):
    desired = replace(SECRET, manifest={"data": data}, rotation=Rotation(Stamp(1, "a", changed=True), LIVE, due))
    result, version = exchange(desired, SUBJECT, previous, rollout, NOW)
    assert (result.manifest["data"], version and version.data, str(result.rotation.stamp)) == (applied, saved, stamp)


@pytest.mark.parametrize(
    ("undo", "previous"),
    [
        (UNDO, None),
        (UNDO, Version(SUBJECT, OLD, expires="2029-12-31T23:59:59Z")),
        (UNDO, Version(replace(SUBJECT, tenant="wind"), OLD)),
        (UNDO, Version(replace(SUBJECT, account="shop/other"), OLD)),
        (UNDO, Version(replace(SUBJECT, uid="earlier"), OLD)),
        (replace(UNDO, of_rollout="r2"), Version(SUBJECT, OLD, "r1")),
        (replace(UNDO, number=3, of_request=2), Version(SUBJECT, OLD)),
    ],
)
def test_an_undo_restores_no_version_of_another_owner_or_change(undo, previous):
    desired = replace(SECRET, manifest={"data": LIVE}, rotation=Rotation(Stamp(1, "a", changed=True), LIVE, undo))
    result, version = exchange(desired, SUBJECT, previous, "", NOW)
    assert (result.manifest["data"], version, result.rotation.stamp) == (LIVE, None, Stamp(undo.number, "a"))


@pytest.mark.parametrize("text", ["", "1 c changed", "x a changed", "1 a", "9" * 5000 + " a changed", "1 ../a changed"])
def test_a_malformed_stamp_counts_as_none(text):
    assert Stamp.parse(text) == NO_STAMP


def test_a_tenant_cannot_use_up_the_limit_of_the_platform_or_of_another_tenant():
    first, second = (Parent.named(LOCAL, "shop", name, name) for name in ("first", "second"))
    assert quota_of(first, SUBJECT) == quota_of(second, replace(SUBJECT, namespace="cart"))
    assert len({quota_of(first, SUBJECT), quota_of(parent(), SUBJECT), quota_of(first, replace(SUBJECT, tenant="wind"))}) == 3
