"""Decisions and dry runs as the rows that reviewers read."""

from typing import Any

import pytest

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.preview import FieldChange, Preview
from copyhold.manager.permits.snapshot.dryrun import LONGEST, foreseen, row
from copyhold.policy.plan.decision import Decision, Verb
from tests.support.build import item, want


def decided(verb: Verb, reason: Reason, message: str = "", *, condition: bool | Problem = True, **rules: Any) -> Decision:
    """A decision about the ConfigMap solar-dev/settings."""
    return Decision(item(want(**rules), condition=condition), verb, reason, message)


CHANGED = Preview((FieldChange(".data.a", "before", "after"),))
TAKEN = Preview(taken={".data.a": "kubectl"})


@pytest.mark.parametrize(
    ("decision", "preview", "expected"),
    [
        pytest.param(decided(Verb.CREATE, Reason.MISSING), Preview(), {"verb": "Create"}, id="the object does not exist"),
        pytest.param(decided(Verb.ADOPT, Reason.FOREIGN), CHANGED, {"verb": "Adopt", "paths": [".data.a"]}, id="adopted"),
        pytest.param(decided(Verb.APPLY, Reason.CHANGED), CHANGED, {"verb": "Patch", "paths": [".data.a"]}, id="already managed"),
        pytest.param(decided(Verb.SKIP, Reason.CONDITION_NOT_MET, "skipped"), Preview(), {"verb": "Skip"}, id="condition"),
        pytest.param(
            decided(Verb.CONFLICT, Reason.FOREIGN, "it exists"),
            Preview(),
            {"verb": "Conflict", "message": "ConfigMap solar-dev/settings: it exists"},
            id="unmanaged",
        ),
        pytest.param(
            decided(Verb.ADOPT, Reason.FOREIGN),
            TAKEN,
            {
                "verb": "Conflict",
                "taken": [".data.a"],
                "message": "ConfigMap solar-dev/settings: .data.a is owned by field manager kubectl: "
                "remove the field from the template, or set policy.force: true to overwrite it",
            },
            id="a field conflict",
        ),
        pytest.param(
            decided(Verb.ADOPT, Reason.FOREIGN, force=True),
            TAKEN,
            {"verb": "Adopt", "taken": [".data.a"]},
            id="a field taken by force",
        ),
        pytest.param(
            decided(Verb.CREATE, Reason.MISSING),
            Preview(problem=Forbidden("ConfigMap solar-dev/settings: no")),
            {"verb": "Forbidden", "message": "ConfigMap solar-dev/settings: no"},
            id="the ServiceAccount lacks a permission",
        ),
        pytest.param(
            decided(Verb.CREATE, Reason.MISSING),
            Preview(problem=Invalid(Reason.INVALID, "ConfigMap solar-dev/settings: wrong")),
            {"verb": "Create", "message": "ConfigMap solar-dev/settings: wrong"},
            id="the server refuses it",
        ),
        pytest.param(
            decided(Verb.SKIP, Reason.CONDITION_FAILED, condition=Blocked(Reason.CONDITION_FAILED, "not evaluated")),
            Preview(),
            {"verb": "Skip", "message": "ConfigMap solar-dev/settings: not evaluated"},
            id="a condition that fails",
        ),
        pytest.param(
            decided(Verb.SKIP, Reason.TERMINATING),
            Preview(),
            {
                "verb": "Skip",
                "message": "ConfigMap solar-dev/settings: its namespace is being deleted: wait until that has finished",
            },
            id="terminating",
        ),
    ],
)
def test_row_shows_the_action_and_any_obstacle(decision: Decision, preview: Preview, expected: Any) -> None:
    target: Manifest = {"version": "v1", "kind": "ConfigMap", "namespace": "solar-dev", "name": "settings"}
    assert foreseen(decision, preview) == target | expected


def test_message_length_is_limited() -> None:
    said = row(Ref("", "v1", "ConfigMap", "solar", "x"), "Create", message="y" * 5000)["message"]
    assert len(said) == LONGEST
    assert said.endswith("…")
