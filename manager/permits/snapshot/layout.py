"""Arranges a permit's targets in its stored snapshot, reads them back, and enforces the snapshot's size limit. Pure."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

import orjson

from copyhold.apis.intent import Group, Intent, Policy
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.payload import Desired

LARGEST = 512 * 1024
"""The maximum bytes of a snapshot as JSON. It is stored with the inventory and the audit trail, and etcd allows 1.5 MiB."""


@value_class
class Rendered:
    """A group of the template, and its rendered targets."""

    group: Group
    targets: tuple[Desired, ...]


def has_secrets(targets: Iterable[Manifest]) -> bool:
    """Whether one of the targets is a Secret."""
    return any(map(is_secret, targets))


def resources(groups: Iterable[Rendered], targets: Sequence[Manifest]) -> list[Manifest]:
    """Like `stored_groups`, for groups that are not yet part of an intent."""
    return stored_groups((replace(one.group, rendered=tuple(each.manifest for each in one.targets)) for one in groups), targets)


def stored_groups(groups: Iterable[Group], targets: Sequence[Manifest]) -> list[Manifest]:
    """Build `status.request.resources`: each group with its policy and its share of `targets`, in order."""
    filled = _replace_targets(groups, iter(targets))
    return [
        {"name": one.name, "policy": _policy_manifest(one.policy), "targets": list(one.rendered)}
        for one in filled
        if one.rendered
    ]


def _policy_manifest(policy: Policy) -> Manifest:
    words: Manifest = {
        "creation": policy.creation.value,
        "protect": policy.protect,
        "force": policy.force,
        "deletion": policy.deletion.value,
    }
    return words if policy.condition is None else {**words, "condition": policy.condition}


def targets_of(request: Manifest) -> list[Manifest]:
    """The manifests of a stored snapshot, in order. Their Secret values are masked."""
    return [target for group in request["resources"] for target in group["targets"]]


def with_targets(intent: Intent, targets: Sequence[Manifest]) -> Intent:
    """Replace the masked manifests in a snapshot's intent with `targets`, which have the real Secret values."""
    return replace(intent, groups=tuple(_replace_targets(intent.groups, iter(targets))))


def _replace_targets(groups: Iterable[Group], clear: Iterator[Manifest]) -> Iterator[Group]:
    for group in groups:
        yield replace(group, rendered=tuple(next(clear) for _ in group.rendered))


def check_size(snapshot: Any) -> None:
    """Raise Invalid, naming the size, for a snapshot that is too large to be stored."""
    size = len(orjson.dumps(snapshot))
    if size > LARGEST:
        message = (
            f"the snapshot has {size} bytes as JSON, and the limit is {LARGEST}: "
            "render fewer or smaller targets, or divide the template into several"
        )
        raise Invalid(Reason.SNAPSHOT_TOO_LARGE, message)
