"""Reads the two annotations in which releases 0.4.0 and 0.5.0 listed the fields that end with a permit.

added-fields.copyhold.dev/<uid>: {"v1":[["data"],["data","debug"]]}
shared-fields.copyhold.dev/<uid>: [["f:data"], ["f:data", "f:owner"]]
"""

import orjson

from apis.meta import ADDED_PREFIX, SHARED_PREFIX, Manifest, text_at
from policy.ssa.field_sets import Fields


def added_fields(found: Manifest, uid: str) -> Fields | None:
    """The fields that a permit has added or replaced. None if they are not known for this API version."""
    try:
        paths = orjson.loads(text_at(found, "metadata", "annotations", f"{ADDED_PREFIX}{uid}"))[found["apiVersion"]]
        return frozenset(tuple(f"f:{key}" for key in path) for path in paths)
    except (ValueError, KeyError, TypeError):
        return None


def shared_fields(found: Manifest, uid: str) -> Fields | None:
    """The fields that clients had with the permit's value. Release 0.5.0 listed them on protected objects."""
    try:
        return frozenset(map(tuple, orjson.loads(text_at(found, "metadata", "annotations", f"{SHARED_PREFIX}{uid}"))))
    except (ValueError, TypeError):
        return None
