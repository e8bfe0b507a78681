"""Reduces a planned target to the names and digests that a rollout compares. A digest of a target is `UNIT/HASH`."""

from dataclasses import fields
from functools import lru_cache

from copyhold.apis.intent import Policy
from copyhold.apis.meta import Key
from copyhold.policy.plan.decision import Decision
from copyhold.policy.rollout.halt import WITHDRAWN, Target
from copyhold.policy.rollout.targets import is_change
from copyhold.policy.ssa.payload import digest_of


def target_name(key: Key) -> str:
    """The kind and the name, without the namespace, so that it is the same in each unit."""
    return f"{key.kind} {key.name}"


def target_of(decision: Decision) -> Target:
    """The digests of the target of a decision, as a halt compares them."""
    desired = decision.item.desired
    key = decision.key
    unit = decision.source.unit
    if desired is None:
        digest = f"{unit}/{digest_of(list(key))}"
        return Target(target_name(key), key.kind, WITHDRAWN, digest, digest, decision.writes)
    content = digest_of([list(key), desired.manifest | {"metadata": None}])
    whole = digest_of([desired.digest, _policy_digest(desired.policy)])
    source = desired.sources[0]
    return Target(
        name=target_name(key),
        place=f"{key.kind} {source}",
        group=desired.groups[0].path,
        content=f"{unit}/{content}",
        whole=f"{unit}/{whole}",
        is_new=is_change(decision),
    )


@lru_cache(maxsize=256)
def _policy_digest(policy: Policy) -> str:
    return digest_of(list(stated_fields(policy).values()))


def stated_fields(policy: Policy) -> dict[str, object]:
    """The fields that a rollout distributes. The status stores digests of them, so a further field would restart it."""
    not_in_waves = ("until", "confirm_deletion", "disposable", "restart")
    return {field.name: getattr(policy, field.name) for field in fields(policy) if field.name not in not_in_waves}
