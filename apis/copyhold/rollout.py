"""`spec.rollout` and `status.rollout`: how a change reaches the namespaces in waves, and how far it has come."""

import re
from typing import Annotated, Any, ClassVar

from pydantic import BeforeValidator, Field, Strict, WithJsonSchema

from apis.copyhold.duration import GoDuration, seconds
from apis.copyhold.labels import LabelSelector, to_selector
from apis.intent import Rollout
from apis.rule import Rule, Ruled

_PERCENTAGE = r"^([1-9][0-9]?|100)%$"
_BATCH_SIZE = "must be a number from 1, without quotes, or a percentage from 1% to 100%"


def _batch_size(value: Any) -> Any:
    if (type(value) is int and value >= 1) or (isinstance(value, str) and re.fullmatch(_PERCENTAGE, value)):
        return value
    raise ValueError(_BATCH_SIZE)


_Time = Annotated[str, Field(json_schema_extra={"format": "date-time"})]
_BatchSize = Annotated[int | str, BeforeValidator(_batch_size), WithJsonSchema({"x-kubernetes-int-or-string": True})]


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
    )

    canary: LabelSelector | None = None
    """Selects the namespaces that get a change first, all in one wave. With scope `Tenant`, it selects Tenants."""
    batch_size: _BatchSize = "10%"
    """The size of each further wave: a number of namespaces, or a percentage of all of them, which is rounded up."""
    interval: GoDuration = "0s"
    """How long a wave must stay healthy before the next one starts, as a Go duration."""
    timeout: GoDuration = "10m"
    """A namespace has failed if it is not healthy this long after its wave was applied."""
    max_failures: Annotated[int, Strict(), Field(ge=0)] = 0
    """How many namespaces may fail. One more halts the rollout."""

    def lower(self) -> Rollout:
        """Convert to the planner's Rollout."""
        return Rollout(
            to_selector(self.canary), self.batch_size, seconds(self.interval), seconds(self.timeout), self.max_failures
        )


class RolloutStatus(Ruled):
    """The progress of the latest rollout."""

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
    forbidden: tuple[str, ...] = ()
    """The failed namespaces that only lack a permission. They stop counting as failures when it is granted."""
    recovering: tuple[str, ...] = ()
    """The namespaces with an unchanged target that was Unhealthy before the rollout. It may recover until the `timeout`."""
    applied_at: _Time | None = None
    """When the current wave was applied. `timeout` counts from this time."""
    healthy_since: _Time | None = None
    """Since when the current wave is healthy. `interval` counts from this time."""
    revision: str | None = None
    """A digest of the generation and the shared sources that are rolled out."""
    rendered: str | None = None
    """A digest of the targets in `current` and `failures`. A new revision with the same targets continues the rollout."""
    resumed: str | None = None
    """The value of the annotation `copyhold.dev/resume-rollout` that has been handled."""
