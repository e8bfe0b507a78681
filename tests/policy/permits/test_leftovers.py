"""What happens to the target of a deleted permit."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from copyhold.apis.intent import Deletion
from copyhold.apis.meta import RBAC, Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.velero import EXCLUDE_LABEL, RESTORE_LABEL
from copyhold.policy.permits.end.leftovers import (
    UNKNOWN_FIELDS,
    UNKNOWN_POLICY,
    awaits_entries,
    decide_leftover,
    has_ended,
    with_actual_end,
)
from copyhold.policy.plan.decision import Item, Verb
from copyhold.policy.plan.peers import Peer, Proof
from copyhold.policy.ssa.orphaning import orphan_patch
from copyhold.policy.ssa.ownership import Holding, Live
from copyhold.policy.ssa.payload import payload
from copyhold.policy.ssa.permit_marks import PermitMarks, permit_marks
from tests.support.build import want

NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)
ENDED = PermitMarks("p", "system:serviceaccount:shop:runner", "2026-03-01T12:00:00Z", True, title="ResourcePermit/shop/p")
RUNNING = replace(ENDED, uid="q", until="2026-03-01T12:00:01Z")
ADOPTED, ORPHAN, OLD = replace(ENDED, created=False), replace(ENDED, created=False, orphan=True), replace(ENDED, title="")
AMENDED = replace(ADOPTED, has_record=True)
BARE = Item(Key(RBAC, "RoleBinding", "shop", "x"), None, Live("u", "1"), None)
SUCCESSOR = (Peer(Holding("copyhold.dev/resourcepermit/next", "created", ""), proofs=frozenset({Proof.SUCCESSOR})),)
PROVEN = replace(BARE, live=Live("u", "1", holdings=(Holding(ENDED.manager, "created", ""),)))


@pytest.mark.parametrize(
    ("item", "deleted", "verb"),
    [
        pytest.param(BARE, [ENDED], Verb.REMOVE, id="at its end"),
        pytest.param(BARE, [RUNNING], Verb.SKIP, id="before its end"),
        pytest.param(BARE, [replace(ENDED, until="")], Verb.REMOVE, id="without an end"),
        pytest.param(BARE, [replace(ENDED, until="soon")], Verb.REMOVE, id="an unreadable end"),
        pytest.param(BARE, [ENDED, RUNNING], Verb.SKIP, id="a deleted follow-up has not ended"),
        pytest.param(replace(BARE, live=Live("u", "1", terminating=True)), [ENDED], Verb.SKIP, id="terminating"),
        pytest.param(PROVEN, [ADOPTED], Verb.RELEASE, id="adopted"),
        pytest.param(PROVEN, [ADOPTED, RUNNING], Verb.RELEASE, id="adopted by two"),
        pytest.param(BARE, [ADOPTED], Verb.CONFLICT, id="adopted, without managedFields"),
        pytest.param(BARE, [AMENDED], Verb.RELEASE, id="adopted, with recorded fields"),
        pytest.param(BARE, [AMENDED, RUNNING], Verb.SKIP, id="another permit may need the recorded fields"),
        pytest.param(PROVEN, [ORPHAN], Verb.ORPHAN, id="Orphan"),
        pytest.param(PROVEN, [ORPHAN, replace(ENDED, uid="q")], Verb.SKIP, id="Orphan, and another permit comes first"),
        pytest.param(replace(PROVEN, peers=SUCCESSOR), [ENDED], Verb.RELEASE, id="continued by a successor"),
        pytest.param(replace(BARE, peers=SUCCESSOR), [ENDED], Verb.ORPHAN, id="continued by a successor, without managedFields"),
        pytest.param(
            replace(PROVEN, key=Key("", "ServiceAccount", "shop", "default")), [ENDED], Verb.RELEASE, id="needed by the cluster"
        ),
        pytest.param(BARE, [OLD], Verb.REMOVE, id="a binding of an earlier release"),
        pytest.param(replace(PROVEN, key=Key("", "Secret", "shop", "x")), [OLD], Verb.CONFLICT, id="it may have been Orphan"),
    ],
)
def test_leftover_gets_the_decision_in_the_table(item: Item, deleted: list[PermitMarks], verb: Verb) -> None:
    assert decide_leftover(item, deleted[0], deleted, NOW).verb == verb


@pytest.mark.parametrize("deleted", [[RUNNING], [ENDED, RUNNING], [ORPHAN, replace(ENDED, uid="q")]])
def test_leftover_that_waits_for_a_permit_has_the_reason_waiting(deleted: list[PermitMarks]) -> None:
    assert decide_leftover(BARE, deleted[0], deleted, NOW).reason == Reason.WAITING


@pytest.mark.parametrize(
    ("item", "labels", "created", "waits"),
    [
        pytest.param(BARE, {RESTORE_LABEL: "r"}, "11:59:59", True, id="just created"),
        pytest.param(BARE, {RESTORE_LABEL: "r"}, "11:59:00", False, id="overwritten"),
        pytest.param(BARE, {}, "11:59:59", False, id="a namespace"),
        pytest.param(PROVEN, {RESTORE_LABEL: "r"}, "11:59:59", False, id="the entry has arrived"),
    ],
)
def test_a_release_waits_for_the_second_request_of_velero(item: Item, labels: Manifest, created: str, waits: bool) -> None:
    metadata = {"labels": labels, "creationTimestamp": f"2026-03-01T{created}Z"}
    assert awaits_entries(decide_leftover(item, AMENDED, [AMENDED], NOW), metadata, NOW) == waits


def applied(kind: str, *, created: bool = True, deletion: Deletion = Deletion.REMOVE, title: str = ENDED.title) -> Manifest:
    """The metadata of a target whose permit has not reached its end."""
    desired = want(deletion=deletion)
    desired = replace(desired, ref=replace(desired.ref, kind=kind), until=RUNNING.until)
    metadata: Manifest = payload(desired, "p", "shop/runner", created=created, uid="u", version="1", title=title)["metadata"]
    entry = {"manager": ENDED.manager, "time": "2026-03-01T11:00:00Z"}
    return metadata | {"creationTimestamp": "2026-03-01T11:00:01Z", "managedFields": [entry]}


@pytest.mark.parametrize(
    ("kind", "created", "change", "ended"),
    [
        pytest.param("Secret", True, {}, False, id="not restored"),
        pytest.param("Secret", True, {"labels": applied("Secret")["labels"] | {RESTORE_LABEL: "r"}}, True, id="by Velero"),
        pytest.param("Secret", True, {"managedFields": []}, True, id="without managedFields"),
        pytest.param("Secret", True, {"creationTimestamp": "2026-03-01T11:30:00Z"}, True, id="with the saved managedFields"),
        pytest.param("PersistentVolumeClaim", True, {"managedFields": []}, False, id="storage is not deleted early"),
        pytest.param("PersistentVolumeClaim", False, {"managedFields": []}, True, id="adopted storage is only released"),
    ],
)
def test_a_restored_leftover_has_ended(kind: str, created: bool, change: Manifest, ended: bool) -> None:
    key = want().key._replace(kind=kind)
    (permit,) = permit_marks(key, applied(kind, created=created) | change)
    assert has_ended(with_actual_end(permit, key, finished=False), NOW) == ended


@pytest.mark.parametrize(
    ("metadata", "excluded"),
    [
        pytest.param(applied("Secret"), True, id="created"),
        pytest.param(applied("Secret", created=False), False, id="adopted"),
        pytest.param(applied("Secret", deletion=Deletion.ORPHAN), False, id="Orphan"),
        pytest.param(applied("Namespace"), False, id="storage"),
        pytest.param(applied("Secret", title="TenantResource/shop/p"), False, id="not of a permit"),
    ],
)
def test_only_a_disposable_target_is_excluded_from_backups_until_it_is_unlocked(metadata: Manifest, excluded: bool) -> None:
    assert (EXCLUDE_LABEL in metadata["labels"]) == excluded
    unlock = orphan_patch({"metadata": metadata}, ENDED.manager, exists=lambda _uid: False)
    assert any("exclude-from-backup" in operation["path"] for operation in unlock) == excluded


@pytest.mark.parametrize(
    ("item", "deleted", "reason", "message"),
    [
        (BARE, [ENDED], Reason.NOT_WANTED, ""),
        (PROVEN, [ADOPTED], Reason.NOT_WANTED, ""),
        (PROVEN, [ORPHAN], Reason.NOT_WANTED, ""),
        (BARE, [AMENDED], Reason.RESTORED, ""),
        (BARE, [RUNNING], Reason.WAITING, ""),
        (BARE, [ENDED, RUNNING], Reason.WAITING, ""),
        (replace(BARE, live=Live("u", "1", terminating=True)), [ENDED], Reason.TERMINATING, ""),
        (BARE, [ADOPTED], Reason.UNRESOLVED, UNKNOWN_FIELDS),
        (replace(PROVEN, key=Key("", "Secret", "shop", "x")), [OLD], Reason.UNRESOLVED, UNKNOWN_POLICY),
    ],
)
def test_a_decision_names_the_leftover_and_its_cause(
    item: Item, deleted: list[PermitMarks], reason: Reason, message: str
) -> None:
    decision = decide_leftover(item, deleted[0], deleted, NOW)
    assert (decision.key, decision.reason, decision.message) == (item.key, reason, message)
    assert decision.created == (decision.verb == Verb.REMOVE)
