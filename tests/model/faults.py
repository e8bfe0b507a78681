"""The known faults of the controller. The generator avoids each one. Delete a row when its fault is fixed.

`COPYHOLD_MODEL_FAULTS=NAME,NAME` switches faults on, so that the generated histories include their situations.
"""

import os
from typing import NamedTuple

SWITCH = "COPYHOLD_MODEL_FAULTS"


class Fault(NamedTuple):
    """The rule of the model that the controller breaks, a part of the failure message, and the shortest histories."""

    situation: str
    message: str
    histories: list[str]


FAULTS = {
    "refused-replacement": Fault(
        "a removal waits for its replacement",
        "its replacement has failed",
        ["add a x 1 default; rename a x y refused"],
    ),
    "lost-move": Fault(
        "a target waits for its next parent",
        "still renders it",
        [
            "add a x 1 once; add b x 1 once; drop a x",
            "add a x 1 default; add b y 1 default; cordon b; add b x 1 default + drop a x",
        ],
    ),
    "ignored-orphan": Fault(
        "Orphan counts without an apply",
        "its policy is Orphan",
        [
            "add a x 1 default; cordon a; policy a x orphan; delete a",
            "add a x 1 default; overwrite n1 x; policy a x orphan; drop a x",
        ],
    ),
    "recreated-orphan": Fault(
        "recreate spares an Orphan target",
        "its policy is Orphan",
        ["add a immutable 1 orphan; set a immutable 2"],
    ),
    "blocked-replacement": Fault(
        "replaced targets need no confirmation",
        "must not exist",
        ["add a x 1 default; rehash a 1; rehash a 2"],
    ),
    "stale-shared-value": Fault(
        "parents agree on a new value",
        "must have",
        ["add a secret 1 default; add b secret 1 default; source 2"],
    ),
    "ready-while-unapplied": Fault(
        "an unapplied generation is not Ready",
        "must not be Ready",
        ["add a x 1 default; cordon a; add a y 1 default; ready a"],
    ),
}


def avoided():
    """The situations of the faults that are not switched on."""
    on = {FAULTS[name].situation for name in filter(None, os.environ.get(SWITCH, "").split(","))}
    return {fault.situation for fault in FAULTS.values()} - on
