"""Builds the status of a v1 or legacy instance within the size limit of a status.

Manifests are shown as JSON documents separated by `---`, so that `kubectl apply -f -` can read them. Secret values are shown as
`sha256:<hex>`. A comment names the manifests that do not fit.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from enum import StrEnum

import orjson

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.policy.ssa.masking import mask_targets
from copyhold.policy.stakater.frozen import DEPLOYED

SINGLE_LIMIT = 64 * 1024
"""The maximum bytes of manifests that are shown for one namespace."""

WHOLE_LIMIT = 256 * 1024
"""The maximum bytes of manifests in one status, for all namespaces together."""

MAPPED_LIMIT = 64 * 1024
"""The maximum bytes of `mappedSecrets` for all namespaces together. `mappedConfigmaps` has the same limit."""

SPELLED_LIMIT = 50
"""The maximum number of failed namespaces that have a message. Further ones have only a reason."""

MESSAGE_LIMIT = 1024
"""The maximum length of the message for one namespace or one mapped object."""

_MAX_NAMES = 5


class V1State(StrEnum):
    """`status.status` of an instance, and of each of its namespaces."""

    PENDING = ""
    DEPLOYED = DEPLOYED
    FAILED = "Failed"


@value_class
class UnitStatus:
    """The status of one namespace or one mapped object."""

    status: V1State
    reason: str = ""
    message: str = ""


def as_told(before: Manifest) -> UnitStatus:
    """Parse a previous status or one of its entries. An unknown state, perhaps from another operator, counts as pending."""
    status = before.get("status") or ""
    word = V1State(status) if status in set(V1State) else V1State.PENDING
    return UnitStatus(word, before.get("reason") or "", before.get("message") or "")


Entries = dict[str, Manifest]
"""One entry of a status per namespace, or per mapped object."""


def format_manifests(manifests: Sequence[Manifest], limit: int = SINGLE_LIMIT) -> str:
    """The manifests as text of at most `limit` bytes; a comment at the end names those that are left out."""
    texts = [orjson.dumps(one, option=orjson.OPT_SORT_KEYS).decode() for one in mask_targets(manifests)]
    whole = "---\n".join(f"{text}\n" for text in texts)
    if len(whole.encode()) <= limit:
        return whole
    room = limit - max(len(_omission_comment(manifests, at).encode()) for at in range(len(manifests)))
    kept = 0
    for text in texts:
        room -= len(text.encode()) + len("\n---\n")
        if room < 0:
            break
        kept += 1
    return "".join(f"{text}\n---\n" for text in texts[:kept]) + _omission_comment(manifests, kept)


def _omission_comment(manifests: Sequence[Manifest], start: int) -> str:
    """The comment that names the manifests from `start` on."""
    names = ", ".join(str(Ref.of(manifest)) for manifest in manifests[start : start + _MAX_NAMES])
    rest = len(manifests) - start - _MAX_NAMES
    return f"# omitted because of the size limit of the status: {names}{f' and {rest} more' if rest > 0 else ''}\n"


LEFT_OUT = "# omitted, because the other namespaces have reached the size limit of the status\n"
"""The placeholder for manifests that exceed the size limit."""


def truncate_entries(verdicts: Mapping[str, UnitStatus], text: Callable[[str], str]) -> Entries:
    """The entries of `status.deployedNamespaces`, within the size limit for all namespaces together.

    They are sorted by name, so that every reconcile omits the same manifests. Omitted manifests are replaced by `LEFT_OUT` while
    that fits. `text` returns the manifests of a namespace, and is not called after the limit is reached.
    """
    room, spoken = WHOLE_LIMIT, 0
    result: Entries = {}
    for name in sorted(verdicts):
        verdict = verdicts[name]
        manifests = _text_or_placeholder(text(name), room) if room >= len(LEFT_OUT) else ""
        room -= len(manifests.encode())
        spoken += bool(verdict.message)
        result[name] = entry(verdict if spoken <= SPELLED_LIMIT else replace(verdict, message=""), manifests)
    return result


def _text_or_placeholder(text: str, room: int) -> str:
    return text if len(text.encode()) <= room else LEFT_OUT


def entry(verdict: UnitStatus, manifests: str) -> Manifest:
    """One namespace of `status.deployedNamespaces`."""
    fields = {"templateManifests": manifests, "reason": verdict.reason, "message": cut(verdict.message)}
    return {"status": str(verdict.status), **{name: text for name, text in fields.items() if text}}


def mapped_status(verdict: UnitStatus) -> Manifest:
    """The status entry of one mapped Secret or ConfigMap. Its `reason` is the error message."""
    return {"status": str(verdict.status), **({"reason": cut(verdict.message)} if verdict.message else {})}


def bounded_mappings(namespaces: Mapping[str, Entries]) -> dict[str, Entries]:
    """The entries of mapped objects that fit in the size limit. Namespaces with failures take precedence."""
    ordered = sorted(namespaces, key=lambda name: (_all_deployed(namespaces[name].values()), name))
    room = MAPPED_LIMIT
    result: dict[str, Entries] = {}
    for name in ordered:
        room -= len(orjson.dumps({name: namespaces[name]}))
        if room < 0:
            break
        result[name] = namespaces[name]
    return dict(sorted(result.items()))


def _all_deployed(entries: Iterable[Manifest]) -> bool:
    return all(one["status"] == V1State.DEPLOYED for one in entries)


def cut(message: str) -> str:
    """Shorten a message to `MESSAGE_LIMIT`, and mark the cut with an ellipsis."""
    return message if len(message) <= MESSAGE_LIMIT else message[: MESSAGE_LIMIT - 4] + " ..."


def outcome(entries: Mapping[str, Manifest]) -> UnitStatus:
    """The combined status: Failed if any namespace has failed, otherwise pending if any is pending, otherwise Deployed."""
    failed = sorted(name for name, one in entries.items() if one["status"] == V1State.FAILED)
    if failed:
        names = ", ".join(failed[:_MAX_NAMES]) + (f" and {len(failed) - _MAX_NAMES} more" if len(failed) > _MAX_NAMES else "")
        reason = entries[failed[0]].get("reason") or ""
        return UnitStatus(V1State.FAILED, reason, f"failed in {len(failed)} of {len(entries)} namespaces: {names}")
    waiting = sum(one["status"] == V1State.PENDING for one in entries.values())
    if waiting:
        return UnitStatus(V1State.PENDING, "", f"{waiting} of {len(entries)} namespaces are not deployed yet")
    return UnitStatus(V1State.DEPLOYED, "", f"deployed in {len(entries)} namespaces")
