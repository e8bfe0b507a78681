"""Objects that other clients have written, for the tests of a takeover."""

from dataclasses import replace

from copyhold.policy.ssa.field_sets import as_tree, fields_of, readable
from copyhold.policy.ssa.fields import steps
from copyhold.policy.ssa.ownership import entry_of
from tests.support.api import ref
from tests.support.build import MANAGER, entry, want


def fields(paths):
    return frozenset(tuple(f"f:{name}" for name in steps(path)) for path in paths.split())


def wrote(manager, paths, operation="Update", **more):
    return entry(manager, as_tree(fields(paths)), operation=operation, **more)


def stored(*entries, kind="Secret", **metadata):
    return ref("v1", kind, "x") | {"metadata": {"uid": "u", "resourceVersion": "1", "managedFields": list(entries), **metadata}}


def wanting(kind="Secret", policy=(), **content):
    desired = want(**{"creation": "TakeOver", **dict(policy)})
    return replace(desired, ref=replace(desired.ref, kind=kind), manifest=ref("v1", kind, "x") | content)


def owned(found, manager=MANAGER):
    return " ".join(sorted(map(readable, fields_of({"fieldsV1": entry_of(found, manager)}))))


SECRET = wanting(data={"a": "MQ=="})
