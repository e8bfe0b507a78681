"""Each field of a record and of its policy survives both stored forms, or is listed as not stored."""

from dataclasses import asdict, fields, replace

import orjson
import pytest

from copyhold.apis.copyhold.policy import ResourcePolicy
from copyhold.apis.copyhold.status import ProcessedItem
from copyhold.apis.intent import Creation, Deletion, Pace, Policy, Protection
from copyhold.apis.meta import Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record, Sharer
from copyhold.apis.restart import Restart, Stage
from copyhold.apis.seen import ConflictBasis
from copyhold.policy.state.items import records_of, status_items
from copyhold.policy.state.shards import decode, encode

TIME = "2026-01-01T00:00:00Z"
PLAIN = Record(Ref("", "v1", "ConfigMap", "", "a"), "", cluster_scoped=False, unit="", tenant="")

STORED_POLICY = {
    "creation": Creation.TAKE_OVER,
    "protect": False,
    "force": True,
    "deletion": Deletion.ORPHAN,
    "rollout": Pace.IMMEDIATE,
    "until": TIME,
    "confirm_deletion": True,
    "disposable": True,
}
UNSTORED_POLICY = {
    "condition": "true",
    "protection": Protection.FIELDS,
    "merge_lists": (".subjects",),
    "recreate": True,
    "wait": True,
    "ready_expr": "false",
    "restart": True,
}
CHANGE = {
    "number": 2,
    "since": 1,
    "payload": "digest",
    "replacement": "new",
    "next_parents": ("uid",),
    "transfer_since": TIME,
    "confirmed": "PruneBlocked",
    "waves": True,
    "follows": True,
    "missing": TIME,
}
STORED = {
    **{name: name for name in ("resource", "unit", "tenant", "account", "uid", "payload", "fields", "message")},
    **{name: name for name in ("group_id", "basis", "note", "stamp", "baseline", "item", "item_digest")},
    **dict.fromkeys(("cluster_scoped", "created", "pending", "ok", "generated", "original", "templated", "selected"), True),
    "delayed": True,
    **dict.fromkeys(("last_apply", "gone"), TIME),
    "seen": ConflictBasis("digest", "7", "force"),
    "scope": "Tenant",
    "exclusive": ("first", "second"),
    "people": (),
    "sharers": (Sharer("solar", "solar-dev", "*"), Sharer("", "dam", "")),
    "restart": Restart("digest", Stage.DUE, "7", 0),
    "ref": Ref("apps", "v2", "Deployment", "solar", "web"),
    "reason": Reason.FOREIGN,
    "policy": Policy(**STORED_POLICY),
    "change": PendingChange(**CHANGE),
}
UNSTORED = {"generation", "remedy"}

RECORDS = {
    "all": Record(**STORED),
    **{name: replace(PLAIN, **{name: value}) for name, value in STORED.items()},
    **{f"policy.{name}": replace(PLAIN, policy=Policy(**{name: value})) for name, value in STORED_POLICY.items()},
    **{f"change.{name}": replace(PLAIN, change=PendingChange(**{name: value})) for name, value in CHANGE.items()},
}


def through_status(record):
    """The model stands for the CRD, which prunes unknown fields."""
    (item,) = status_items([record])
    stored = ProcessedItem.model_validate_json(orjson.dumps(item))
    return records_of([stored.model_dump(mode="json", by_alias=True, exclude_unset=True)])


def through_shard(record):
    return decode(encode("shard", 1, {record.key: record}))


def test_each_field_has_an_example_that_is_not_its_default():
    assert {field.name for field in fields(Record) if field.init} == STORED.keys() | UNSTORED
    assert {field.name for field in fields(Policy)} == STORED_POLICY.keys() | UNSTORED_POLICY.keys()
    assert set(PendingChange._fields) == CHANGE.keys()
    assert not asdict(Policy()).items() & UNSTORED_POLICY.items()
    assert all(record not in (PLAIN, replace(PLAIN, change=PendingChange())) for record in RECORDS.values())


@pytest.mark.parametrize("through", [through_status, through_shard])
def test_each_field_survives_alone_and_with_all_others(through):
    assert [name for name, record in RECORDS.items() if through(record) != {record.key: record}] == []


def test_a_record_keeps_exactly_the_stored_fields_of_a_policy():
    assert Policy(**STORED_POLICY, **UNSTORED_POLICY).kept == Policy(**STORED_POLICY)


def test_each_field_of_the_spec_reaches_the_policy():
    values = STORED_POLICY | UNSTORED_POLICY
    assert values.keys() - ResourcePolicy.model_fields.keys() == {"until"}  # only the library has it
    for name in ResourcePolicy.model_fields:
        assert getattr(ResourcePolicy.model_construct(**{name: values[name]}).lower(), name) == values[name]


@pytest.mark.parametrize("reason", [Reason.PRUNE_BLOCKED, Reason.CONFIRMATION_PENDING, Reason.RECREATE_BLOCKED])
def test_each_wait_for_a_confirmation_shows_one_reason_and_is_read_back(reason):
    records = {PLAIN.key: replace(PLAIN, reason=reason, change=PendingChange(confirmed=reason))}
    [item] = orjson.loads(orjson.dumps(status_items(records.values())))
    assert item["status"]["reason"] == f"{reason}" == "PruneBlocked"
    assert records_of([item]) == decode(encode("shard", 0, records)) == records


@pytest.mark.parametrize(
    ("stored", "reason"),
    [
        ("ConfirmationPending", Reason.CONFIRMATION_PENDING),
        ("RecreateBlocked", Reason.RECREATE_BLOCKED),
    ],
)
def test_a_reason_of_an_earlier_release_is_read(stored, reason):
    [item] = status_items([PLAIN])
    assert records_of([item | {"status": item["status"] | {"reason": stored}}])[PLAIN.key].reason is reason
