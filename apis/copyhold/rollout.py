"""`spec.rollout` and `status.rollout`: how a change reaches the namespaces in waves, and the progress of that rollout."""

import re
from enum import StrEnum
from typing import Annotated, Any, ClassVar

from pydantic import BeforeValidator, ConfigDict, Field, Strict, WithJsonSchema

from copyhold.apis.copyhold.duration import GoDuration, seconds
from copyhold.apis.copyhold.labels import LabelSelector, to_selector
from copyhold.apis.copyhold.policy import UNSTORED_DEFAULT
from copyhold.apis.intent import Pace, Rollout, Stage
from copyhold.apis.meta import Manifest
from copyhold.apis.patterns import DNS_LABEL
from copyhold.apis.rule import Rule, Ruled

_PERCENTAGE = r"^([1-9][0-9]?|100)%$"
_BATCH_SIZE = "must be a number from 1, without quotes, or a percentage from 1% to 100%"


def _batch_size(value: Any) -> Any:
    if (type(value) is int and value >= 1) or (isinstance(value, str) and re.fullmatch(_PERCENTAGE, value)):
        return value
    raise ValueError(_BATCH_SIZE)


_Time = Annotated[str, Field(json_schema_extra={"format": "date-time"})]
_OPAQUE = {"type": "object", "x-kubernetes-preserve-unknown-fields": True, "x-kubernetes-map-type": "atomic"}
_BatchSize = Annotated[int | str, BeforeValidator(_batch_size), WithJsonSchema({"x-kubernetes-int-or-string": True})]
# In a list, the CEL rule for the size would exceed the API server's cost budget.
_StageSize = Annotated[_BatchSize, WithJsonSchema({"x-kubernetes-int-or-string": True, "minimum": 1, "pattern": _PERCENTAGE})]


class Promotion(StrEnum):
    """Whether a stage starts by itself."""

    AUTOMATIC = "Automatic"
    MANUAL = "Manual"


class RolloutStage(Ruled):
    """The namespaces that get a change after those of the earlier stages."""

    name: Annotated[str, Field(max_length=63, pattern=DNS_LABEL)]
    """The name of the stage. It must be unique within the rollout."""
    selector: LabelSelector
    """Selects the namespaces of the stage, or with scope `Tenant` the Tenants. A namespace is in the first stage that matches."""
    batch_size: _StageSize | None = None
    """The size of each wave: a number, or a percentage of the namespaces of this stage. Defaults to `spec.rollout.batchSize`."""
    promotion: Annotated[Promotion, UNSTORED_DEFAULT] = Promotion.AUTOMATIC
    """`Automatic`: the stage starts when the earlier ones have passed. `Manual`: it also waits for `copyhold rollout promote`.
    So do the namespaces after it, even if the stage is empty."""

    def lower(self) -> Stage:
        """Convert to the planner's Stage."""
        return Stage(self.name, to_selector(self.selector), self.batch_size, self.promotion is Promotion.MANUAL)


class RolloutSpec(Ruled):
    """How a change reaches the namespaces in waves."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            f"type(self.batchSize) == int ? self.batchSize >= 1 : self.batchSize.matches('{_PERCENTAGE}')",
            _BATCH_SIZE,
            lambda _: True,  # the field's validator has checked it
            ("batchSize",),
        ),
        Rule(
            "duration(self.timeout) >= duration('1s')",
            "timeout must be at least 1s",
            lambda self: seconds(self.timeout) >= 1,
            ("timeout",),
        ),
        Rule(
            "",  # the API server enforces this with the list's map key
            "two stages have the same name: rename one of them",
            lambda self: len({stage.name for stage in self.stages}) == len(self.stages),
            ("stages",),
            "FieldValueDuplicate",
        ),
    )

    canary: LabelSelector | None = None
    """Selects the namespaces that get a change first, all in one wave. With scope `Tenant`, it selects Tenants."""
    stages: Annotated[
        tuple[RolloutStage, ...],
        Field(max_length=16, json_schema_extra={"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}),
    ] = ()
    """The order of the namespaces after the canaries. The namespaces that no stage selects come last."""
    batch_size: _BatchSize = "10%"
    """The size of each further wave: a number of namespaces, or a percentage of all of them, which is rounded up."""
    interval: GoDuration = "0s"
    """How long a wave must stay healthy before the next one starts, as a Go duration."""
    timeout: GoDuration = "10m"
    """A namespace that has received the change has failed if it stays unhealthy for this long. A recovery that is shorter
    than `interval` does not restart this time, and extends it by at most `interval`."""
    max_failures: Annotated[int, Strict(), Field(ge=0)] = 0
    """How many namespaces may fail. One more halts the rollout."""
    revert: Annotated[Pace, UNSTORED_DEFAULT] = Pace.WAVES
    """`Waves`: a revert is rolled out like any other change. `Immediate`: a namespace skips waves and promotions if all its
    waiting targets return to their manifests of the last completed rollout. A pause still applies."""

    def lower(self) -> Rollout:
        """Convert to the planner's Rollout."""
        times, stages = (seconds(self.interval), seconds(self.timeout)), tuple(stage.lower() for stage in self.stages)
        return Rollout(to_selector(self.canary), self.batch_size, *times, self.max_failures, stages, self.revert)


class RolloutHistoryEntry(Ruled):
    """One change that was rolled out."""

    change: str | None = None
    """The ID of the change."""
    generation: int | None = None
    """The generation of the parent when the change arrived."""
    cause: str | None = None
    """Whether the spec was edited, and which sources have changed."""
    started_at: _Time | None = None
    """When the change arrived."""
    ended_at: _Time | None = None
    """When the rollout was completed, or the next change arrived."""
    result: str | None = None
    """The last `phase`, or `Replaced` if the next change arrived while this one was progressing."""
    updated: int | None = None
    """The number of namespaces that received the change successfully, or that did not need it."""
    failed: int | None = None
    """The number of namespaces that had failed."""
    total: int | None = None
    """The number of all namespaces."""


class RolloutStatus(Ruled):
    """The progress of the latest rollout."""

    model_config = ConfigDict(extra="allow")  # up to format 7, the fields of `internal` were here

    phase: str | None = None
    """`Progressing`, `Halted` or `Complete`."""
    updated: int | None = None
    """The number of namespaces that have received the change successfully, or that do not need it."""
    total: int | None = None
    """The number of namespaces that a group is rendered for."""
    failed: int | None = None
    """The number of namespaces in which the change has failed."""
    summary: str | None = None
    """`updated/total`, for `kubectl get`."""
    wave: int | None = None
    """The number of the current wave, from 1."""
    waves: int | None = None
    """The expected number of waves."""
    stage: str | None = None
    """The stage of the current wave: its name, or `canary`. Absent for the namespaces that no stage selects."""
    next_stage: str | None = None
    """The stage of the next wave, or the earlier stage whose promotion that wave needs."""
    waiting_for: str | None = None
    """What a progressing rollout waits for: `Health`, `Interval`, `Status` (one that is newer than the apply, or a restart),
    `Promotion`, or `Resume` after a pause."""
    promotion: str | None = None
    """The value for the annotation `copyhold.dev/promote-rollout` that starts the waiting stage or ends the interval."""
    full_promotion: str | None = None
    """The value for that annotation that applies the change in all waiting namespaces at once."""
    earlier: tuple[str, ...] = ()
    """The namespaces of the earlier waves."""
    current: tuple[str, ...] = ()
    """The namespaces of the current wave."""
    pending: tuple[str, ...] = ()
    """The namespaces that wait for their wave."""
    failures: tuple[str, ...] = ()
    """The namespaces in which the change has failed."""
    accepted: tuple[str, ...] = ()
    """The failed namespaces that do not count against `maxFailures`, because the rollout was resumed."""
    applied_at: _Time | None = None
    """When the current wave was applied."""
    healthy_since: _Time | None = None
    """When the current wave became healthy. `interval` counts from this time."""
    history: tuple[RolloutHistoryEntry, ...] = ()
    """The last five changes. The newest is last."""
    resumed: str | None = None
    """The value of the annotation `copyhold.dev/resume-rollout` that has been handled."""
    promoted: str | None = None
    """The value of the annotation `copyhold.dev/promote-rollout` that has been handled."""
    promoted_stages: tuple[str, ...] = ()
    """The stages with `promotion: Manual` that may start. `*` stands for a full promotion."""
    internal: Annotated[Manifest, WithJsonSchema(_OPAQUE)] | None = None
    """Copyhold's bookkeeping. Its format may change with each release."""
