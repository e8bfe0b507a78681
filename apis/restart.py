"""The state of the restart of a target's workloads, which its record stores for `policy.restart`."""

from enum import StrEnum
from typing import NamedTuple


class Stage(StrEnum):
    """How far the restart for the present data has come."""

    DONE = ""
    DUE = "due"  # a workload may still need its patch
    AWAITED = "awaited"  # `policy.wait` checks the health of the workloads
    HELD = "held"  # a workload keeps its old Pods until its team acts


class Restart(NamedTuple):
    """The applied data of a target, and how far its workloads have got with it."""

    digest: str = ""  # of the applied data
    stage: Stage = Stage.DONE
    version: str = ""  # until it is done: the resourceVersion of the target, which the workloads get as an annotation
    witnesses: int | None = None  # until its wave has passed: how many workloads began to replace their Pods
    written: int = 0  # while it is due: the API server's time of the write, in seconds since 1970; 0 if it is unknown
    is_create: bool = False  # the write has created the target, so only a workload with a ready Pod can have other data
    may_be_cached: bool = False  # the target is or was immutable, so a kubelet may give the old data to a new Pod
    unknown_text: str | None = None  # the stored text, if this release does not understand all of it
