"""The status of a v1 instance: states, hashes and messages, which stay the same if nothing is written."""

from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import MappedObject, RenderedInstance
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.manager.render.documents import Document
from copyhold.manager.stakater.v1.report import report
from tests.support.build import record, want
from tests.support.instances import single, spread, template

EARLIER, NOW = "2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z"
UNRESOLVED = Invalid(Reason.PARAMETERS_UNRESOLVED, "parameter CPU does not exist in template limits")
UNMAPPED = Blocked(Reason.MAPPING_FAILED, "Secret platform/pull does not exist: create it")
HELD = Blocked(Reason.ACCOUNT_MISSING, "no account acts for this parent")


def made(*manifests: Manifest, **rest: Any) -> RenderedInstance:
    """The render result for one namespace."""
    return RenderedInstance(template(), tuple(Document(one, f"manifests[{n}]") for n, one in enumerate(manifests)), **rest)


def config(name: str = "settings", **data: str) -> Manifest:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data}


def target(name: str = "settings", unit: str = "build", *, kind: str = "ConfigMap", **known: Any) -> Record:
    """The record of a target in the namespace of its unit."""
    return record(want(name, kind=kind, namespace="" if unit == SHARED else unit, unit=unit), **known)


def ill(name: str = "settings", unit: str = "build", **known: Any) -> Record:
    """A target that could not be applied."""
    return target(name, unit, ok=False, reason=Reason.FORBIDDEN, message="may not patch", **known)


def stand(parent: Parent, *records: Record, **rest: Any) -> StatusInput:
    """The status input of an instance with these records. By default its units are rendered."""
    rest.setdefault("instances", {unit: made() for unit in rest.get("units") or ()})
    return StatusInput(parent=parent, records={one.key: one for one in records}, now=NOW, **rest)


def of(parent: Parent, status: Manifest) -> Parent:
    """The instance with the status that was written."""
    return Parent(parent.kind, {**parent.object, "status": status})


def word(status: Manifest) -> tuple[str, str]:
    """Status and reason."""
    return status["status"], status.get("reason", "")


def conditions(status: Manifest) -> dict[str, tuple[str, str]]:
    """Status and reason by type."""
    return {one["type"]: (one["status"], one["reason"]) for one in status["conditions"]}


HOME = frozenset({"build"})


# An instance in its own namespace.


@pytest.mark.parametrize(
    ("standing", "expected"),
    [
        pytest.param(stand(single(), target(), units=HOME), ("Deployed", ""), id="applied"),
        pytest.param(stand(single(), units=HOME), ("Deployed", ""), id="nothing to apply"),
        pytest.param(stand(single(), target(), units=HOME, working=True), ("", ""), id="the first reconcile is running"),
        pytest.param(
            stand(single(), units=HOME, problems=(UnitProblem("build", UNRESOLVED),)),
            ("Failed", "ErrorReplaceParameters"),
            id="stage",
        ),
        pytest.param(
            stand(single(), target(), units=HOME, problems=(UnitProblem("build", UNMAPPED),)),
            ("Failed", "ErrorMappingResources"),
            id="a single source",
        ),
        pytest.param(stand(single(), target("a"), ill("b"), units=HOME), ("Failed", "ApplyFailed"), id="a target"),
        pytest.param(
            stand(
                single(),
                target("a"),
                ill(),
                units=HOME,
                instances={"build": made(mapped=(MappedObject("ConfigMap", "settings"),))},
            ),
            ("Failed", "ErrorMappingResources"),
            id="a copy that is read and cannot be written",
        ),
        pytest.param(
            stand(
                single(), ill("a"), ill(), units=HOME, instances={"build": made(mapped=(MappedObject("ConfigMap", "settings"),))}
            ),
            ("Failed", "ApplyFailed"),
            id="a copy and something else",
        ),
        pytest.param(
            stand(single(), ill(), units=HOME, leaving=frozenset({ill().key})), ("Failed", "DisposalFailed"), id="a removal"
        ),
        pytest.param(stand(single(), parent_problem=HELD), ("Failed", "AccountMissing"), id="blocked"),
    ],
)
def test_instance_is_deployed_failed_or_without_a_state(standing: StatusInput, expected: tuple[str, str]) -> None:
    assert word(report(standing)) == expected


def test_failure_has_the_message_of_its_problem() -> None:
    status = report(stand(single(), units=HOME, problems=(UnitProblem("build", UNRESOLVED),)))
    assert status["message"] == "parameter CPU does not exist in template limits"
    assert conditions(status) == {
        "Ready": ("False", "Failed"),
        "Reconciling": ("False", "Succeeded"),
        "Stalled": ("True", "ErrorReplaceParameters"),
    }


DEPLOYED: Manifest = {
    "status": "Deployed",
    "templateHash": "abc",
    "templateManifests": "{}",
    "mappedSecrets": {"pull": {"status": "Deployed"}},
    "observedAt": EARLIER,
}


@pytest.mark.parametrize(
    "trouble",
    [
        pytest.param({"parent_problem": HELD}, id="no ServiceAccount"),
        pytest.param({"parent_problem": Unavailable("timeout")}, id="a transient error"),
        pytest.param({"working": True}, id="reconciling"),
        pytest.param({"units": frozenset[str]()}, id="its namespace is terminating"),
    ],
)
def test_deployed_instance_without_sync_stays_deployed(trouble: dict[str, Any]) -> None:
    """A temporary failure must not unfreeze the instance."""
    status = report(stand(single(status=DEPLOYED), target(), **trouble))
    assert {field: status[field] for field in DEPLOYED} == {**DEPLOYED, "observedAt": "2026-01-01T00:00:00Z"}


def test_invalid_spec_keeps_the_deployed_status() -> None:
    parent = single(status=DEPLOYED, template="", sync=True)
    status = report(stand(parent, parent_problem=Invalid(Reason.INVALID, "spec.template: required")))
    assert word(status) == ("Deployed", "")
    assert conditions(status)["Stalled"] == ("True", "Invalid")


def test_with_sync_a_deployed_instance_can_fail() -> None:
    status = report(
        stand(single(status=DEPLOYED, sync=True), units=HOME, instances={}, problems=(UnitProblem("build", UNRESOLVED),))
    )
    assert word(status) == ("Failed", "ErrorReplaceParameters")
    assert status["templateManifests"] == "{}"


def test_rendered_manifests_and_their_hash_are_shown() -> None:
    first = report(stand(single(), units=HOME, instances={"build": made(config(a="1"))}))
    second = report(stand(single(), units=HOME, instances={"build": made(config(a="2"))}))
    assert '"a":"1"' in first["templateManifests"]
    assert first["templateHash"] != second["templateHash"]
    assert len(first["templateHash"]) == 64


def test_each_copy_has_its_own_entry() -> None:
    copies = (
        MappedObject("Secret", "gone", UNMAPPED),
        MappedObject("Secret", "refused"),
        MappedObject("ConfigMap", "there"),
        MappedObject("ConfigMap", "later"),
    )
    records = (ill("refused", kind="Secret"), target("there"))
    status = report(stand(single(), *records, units=HOME, instances={"build": made(mapped=copies)}))
    assert status["mappedSecrets"] == {
        "gone": {"status": "Failed", "reason": "Secret platform/pull does not exist: create it"},
        "refused": {"status": "Failed", "reason": "Secret build/refused: Forbidden: may not patch"},
    }
    assert status["mappedConfigmaps"] == {"there": {"status": "Deployed"}, "later": {"status": ""}}


def test_observed_at_is_when_something_was_last_applied() -> None:
    status = report(stand(single(), target("a", last_apply=EARLIER), target("b", last_apply=NOW), units=HOME))
    assert status["observedAt"] == NOW


def test_status_has_no_secret_value() -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "data": {"a": "aHVudGVyMg=="}}
    assert "aHVudGVyMg" not in str(report(stand(single(), units=HOME, instances={"build": made(secret)})))
    assert "aHVudGVyMg" not in str(report(stand(spread(), units=HOME, instances={"build": made(secret)})))


# An instance in many namespaces.

BOTH = frozenset({"blue", "red"})


def both(**given: RenderedInstance) -> dict[str, RenderedInstance]:
    """Two namespaces, each with a ConfigMap of its own."""
    return {"blue": made(config(a="blue")), "red": made(config(a="red")), **given}


def test_every_namespace_has_an_entry() -> None:
    status = report(stand(spread(), target("x", "blue"), target("x", "red"), units=BOTH, instances=both()))
    assert {space: word(one) for space, one in status["deployedNamespaces"].items()} == {
        "blue": ("Deployed", ""),
        "red": ("Deployed", ""),
    }
    assert '"a":"red"' in status["deployedNamespaces"]["red"]["templateManifests"]
    assert status["namespaceCount"] == 2
    assert conditions(status) == {
        "Ready": ("True", "Succeeded"),
        "InstallSucceeded": ("True", "Succeeded"),
        "Running": ("False", "Succeeded"),
        "Reconciling": ("False", "Succeeded"),
        "Stalled": ("False", "Succeeded"),
    }


def test_a_failure_in_one_namespace_hides_no_success_elsewhere() -> None:
    problems = (UnitProblem("red", UNMAPPED),)
    status = report(stand(spread(), target("x", "blue"), units=BOTH, instances=both(), problems=problems))
    assert {space: word(one) for space, one in status["deployedNamespaces"].items()} == {
        "blue": ("Deployed", ""),
        "red": ("Failed", "ErrorMappingResources"),
    }
    assert conditions(status)["InstallSucceeded"] == ("False", "Failed")
    refused = report(stand(spread(), target("x", "blue"), ill("x", "red"), units=BOTH, instances=both()))
    assert word(refused["deployedNamespaces"]["red"]) == ("Failed", "ApplyFailed")


def test_a_target_of_several_namespaces_fails_in_all_of_them() -> None:
    status = report(stand(spread(), ill("role", SHARED, kind="ClusterRole"), units=BOTH, instances=both()))
    assert {word(one) for one in status["deployedNamespaces"].values()} == {("Failed", "ApplyFailed")}


def test_frozen_namespace_keeps_its_entry() -> None:
    before = report(stand(spread(), target("x", "blue"), units=frozenset({"blue"}), instances={"blue": made(config(a="old"))}))
    status = report(
        stand(
            spread(status=before), target("x", "blue"), target("x", "red"), units=BOTH, instances={"red": made(config(a="new"))}
        )
    )
    assert status["deployedNamespaces"]["blue"] == before["deployedNamespaces"]["blue"]
    assert '"a":"new"' in status["deployedNamespaces"]["red"]["templateManifests"]
    assert status["namespaceCount"] == 2


def test_joining_namespace_is_pending_during_the_reconcile() -> None:
    """If it were Deployed before the apply, a crash would freeze it too early."""
    before = report(stand(spread(), target("x", "blue"), units=frozenset({"blue"}), instances={"blue": made(config())}))
    waiting = target("x", "red", ok=False, uid="", pending=True, reason=Reason.PROGRESSING)
    status = report(stand(spread(status=before), target("x", "blue"), waiting, units=BOTH, instances=both(), working=True))
    assert {space: one["status"] for space, one in status["deployedNamespaces"].items()} == {"blue": "Deployed", "red": ""}
    assert conditions(status)["InstallSucceeded"] == ("Unknown", "Progressing")
    assert conditions(status)["Running"] == ("True", "Progressing")


def test_entry_of_a_leaving_namespace_is_removed_with_its_last_target() -> None:
    before = report(stand(spread(), target("x", "blue"), target("x", "red"), units=BOTH, instances=both()))
    parent, only = spread(status=before), frozenset({"blue"})
    stuck = report(stand(parent, target("x", "blue"), ill("x", "red"), units=only, instances={"blue": made(config())}))
    assert word(stuck["deployedNamespaces"]["red"]) == ("Failed", "DisposalFailed")
    going = report(stand(parent, target("x", "blue"), target("x", "red"), units=only, instances={"blue": made(config())}))
    assert word(going["deployedNamespaces"]["red"]) == ("", "NotWanted")
    gone = report(stand(parent, target("x", "blue"), units=only, instances={"blue": made(config())}))
    assert set(gone["deployedNamespaces"]) == {"blue"}
    assert [status["namespaceCount"] for status in (stuck, going, gone)] == [1, 1, 1]


def test_entries_are_kept_until_the_namespaces_are_known() -> None:
    before = report(stand(spread(), target("x", "blue"), target("x", "red"), units=BOTH, instances=both()))
    held = report(stand(spread(status=before, sync=True), target("x", "blue"), parent_problem=HELD))
    assert set(held["deployedNamespaces"]) == set(BOTH)
    assert {word(one) for one in held["deployedNamespaces"].values()} == {("Failed", "AccountMissing")}
    assert held["namespaceCount"] == 2


def test_copies_are_listed_by_namespace_and_name() -> None:
    copies = (MappedObject("Secret", "pull"),)
    shares = {"blue": made(mapped=copies), "red": made(mapped=(MappedObject("Secret", "pull", UNMAPPED),))}
    status = report(stand(spread(), target("pull", "blue", kind="Secret"), units=BOTH, instances=shares))
    assert status["mappedSecrets"] == {
        "blue": {"pull": {"status": "Deployed"}},
        "red": {"pull": {"status": "Failed", "reason": "Secret platform/pull does not exist: create it"}},
    }
    assert "mappedConfigmaps" not in status


def test_manifests_and_mappings_have_hashes_of_their_own() -> None:
    plain = template(manifests=[config()], resourceMappings={"secrets": [{"name": "a", "namespace": "b"}]})
    other = template(manifests=[config("x")], resourceMappings={"secrets": [{"name": "a", "namespace": "b"}]})
    first, second = (
        report(stand(spread(), units=BOTH, instances={"red": replace(made(), template=one)})) for one in (plain, other)
    )
    assert first["templateManifestsHash"] != second["templateManifestsHash"]
    assert first["templateResourceMappingHash"] == second["templateResourceMappingHash"]


# Repeated reconciles.


@pytest.mark.parametrize("parent", [single(), spread()], ids=["one", "many"])
@pytest.mark.parametrize(
    "rest",
    [
        pytest.param({}, id="success"),
        pytest.param({"problems": (UnitProblem("build", UNMAPPED),)}, id="failure"),
        pytest.param({"parent_problem": HELD}, id="blocked"),
    ],
)
def test_second_reconcile_produces_the_same_status(parent: Parent, rest: dict[str, Any]) -> None:
    share = {
        "build": made(config(a="1"), mapped=(MappedObject("Secret", "gone", UNMAPPED), MappedObject("ConfigMap", "settings")))
    }
    standing = stand(parent, target(), units=HOME, instances=share, **rest)
    once = report(standing)
    assert report(replace(standing, parent=of(parent, once), now="2027-01-01T00:00:00Z")) == once


@pytest.mark.parametrize("parent", [single(), spread()], ids=["one", "many"])
def test_status_is_unchanged_during_a_retry(parent: Parent) -> None:
    share = {"build": made(mapped=(MappedObject("ConfigMap", "settings"),))}
    standing = stand(parent, ill(), units=HOME, instances=share)
    once = report(standing)
    again = replace(standing, parent=of(parent, once), records={ill().key: ill(pending=True)}, working=True)
    assert report(again)["mappedConfigmaps"] == once["mappedConfigmaps"]


def test_status_left_by_template_operator_is_tolerated() -> None:
    left = {"status": "Installing", "conditions": [], "deployedNamespaces": {"build": {"status": "Odd"}}}
    assert word(report(stand(single(status=left), units=HOME, working=True))) == ("", "")
    assert report(stand(spread(status=left), units=HOME))["deployedNamespaces"]["build"]["status"] == "Deployed"


def test_problems_of_any_kind_have_their_own_reason() -> None:
    problems: list[Problem] = [UNRESOLVED, UNMAPPED, HELD, Unavailable("t")]
    told = [report(stand(single(), units=HOME, problems=(UnitProblem("build", problem),)))["reason"] for problem in problems]
    assert told == [str(problem.reason) for problem in problems]
