"""Formats the failures of a parent: each cause once, with the targets or namespaces that it affects.

For example, 500 targets fail with `namespace a has no quota`, `namespace b has no quota`, and so on. Their *general form* has a
placeholder for the name: `namespace <namespace> has no quota`. The status shows that form once, with some of the targets.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.apis.parts import is_single
from copyhold.apis.record import Record
from copyhold.policy.kube.conditions import cut
from copyhold.policy.wording.lists import counted, some

# Together, these limits keep the failures under 200 KB of the status.
_STORED_CAUSES = 20
_STORED_UNITS = 1000
_STORED_ITEMS = 10  # for each cause
_STORED_MESSAGE = 1024

_COMMON = 10  # how many of the most frequent causes each message is compared with


def with_place(place: str, message: str) -> str:
    """Prefix a message with its field path in the spec."""
    return message if not place or place in message else f"{place}: {message}"


def line(record: Record) -> str:
    """The text for one failed target."""
    item = f" (for {record.item})" if is_single(record.item) else ""
    return f"{record.ref}{item}: {_cause(record)}"


def own_message(record: Record) -> str:
    """The message of a target, without its name and its reason."""
    before, _, after = record.message.partition(f"{record.ref}: ")
    before = before.removesuffix(f"{record.ref.api_version}/")
    is_subject = not before or before.endswith(": ")  # otherwise the name is part of a sentence
    return (before + after if is_subject else record.message).removeprefix(f"{record.reason}: ")


def _cause(record: Record) -> str:
    message = own_message(record)
    return f"{record.reason}: {message}" if message else str(record.reason)


def by_cause[T](entries: Sequence[T], messages: Sequence[tuple[str, str]], noun: str) -> dict[str, list[T]]:
    """Group the entries by the general form of their messages. `messages` has (message, namespace or Tenant) for each entry."""
    causes: dict[str, list[T]] = {}
    for entry, general in zip(entries, _general_forms(messages, noun), strict=True):
        causes.setdefault(general, []).append(entry)
    return causes


def target_causes(records: Iterable[Record]) -> list[str]:
    """One text for each cause. Messages that differ only in the target's namespace have the same cause."""
    ordered = sorted(records, key=lambda record: record.key)
    causes = by_cause(ordered, [(_cause(record), record.ref.namespace) for record in ordered], "namespace")

    texts = []
    for general, found in causes.items():
        if len(found) == 1:
            texts.append(line(found[0]))
            continue
        cause = _common_message(general, map(_cause, found))
        targets = some([str(record.ref) for record in found])
        texts.append(f"{cause} (for {targets})")
    return texts


def unit_causes(failures: Iterable[tuple[str, str, str]], noun: str) -> list[str]:
    """One text for each cause among (unit, name of the group, message). `noun` is `namespace` or `tenant`."""
    texts = []
    for group, message, units in _units_by_cause(failures, noun):
        where = f" for {counted(len(units), noun)} ({some(units)})" if units else ""
        what = f" group {group}" if group else ""
        texts.append(f"failed to render{what}{where}: {message}")
    return texts


def render_failures(failures: Iterable[tuple[str, str, str]], noun: str) -> list[Manifest]:
    """`status.renderFailures`, for the arguments of `unit_causes`."""
    causes = _units_by_cause(failures, noun)
    units_left = _STORED_UNITS
    entries: list[Manifest] = []
    for _, message, units in causes[:_STORED_CAUSES]:
        if units_left > 0:
            entry: Manifest = {"message": cut(message, _STORED_MESSAGE)}
            if units:
                entry["units"] = units[:units_left]
            entries.append(entry)
        units_left -= len(units)

    if units_left < 0 or len(entries) < len(causes):
        entries.append({"message": f"more {noun}s or groups failed to render than the status can list"})
    return entries


class ItemFailure(NamedTuple):
    """An item of `forEach` that could not be rendered."""

    item: str
    unit: str
    message: str


def item_causes(failures: Iterable[ItemFailure]) -> list[str]:
    """One text for each cause."""
    return [f"failed to render {some(_items(found))}: {message}" for message, found in _by_message(failures).items()]


def item_render_failures(failures: Iterable[ItemFailure]) -> list[Manifest]:
    """The entries of `status.renderFailures` for items."""
    causes = list(_by_message(failures).values())
    entries: list[Manifest] = []
    for found in causes[:_STORED_CAUSES]:
        entry = {"message": cut(item_causes(found)[0], _STORED_MESSAGE), "failedItems": _items(found)[:_STORED_ITEMS]}
        units = sorted({failure.unit for failure in found} - {""})
        entries.append(entry | {"units": units[:_STORED_ITEMS]} if units else entry)
    if len(causes) > _STORED_CAUSES:
        entries.append({"message": "more items failed to render than the status can list: `copyhold plan` shows them all"})
    return entries


def _by_message(failures: Iterable[ItemFailure]) -> dict[str, list[ItemFailure]]:
    causes: dict[str, list[ItemFailure]] = {}
    for failure in sorted(failures):
        causes.setdefault(failure.message, []).append(failure)
    return causes


def _items(failures: Iterable[ItemFailure]) -> list[str]:
    return sorted({failure.item for failure in failures})


def _units_by_cause(failures: Iterable[tuple[str, str, str]], noun: str) -> list[tuple[str, str, list[str]]]:
    """The group, the message and the units of each cause."""
    ordered = sorted(failures)
    generals = _general_forms([(message, unit) for unit, _, message in ordered], noun)
    causes: dict[tuple[str, str], dict[str, str]] = {}  # by group and general form: the message of each unit
    for (unit, group, message), general in zip(ordered, generals, strict=True):
        causes.setdefault((group, general), {})[unit] = message

    result = []
    for (group, general), by_unit in causes.items():
        units = [unit for unit in by_unit if unit]  # scope None has the unit ""
        result.append((group, _common_message(general, by_unit.values()), units))
    return result


def _general_forms(messages: Sequence[tuple[str, str]], noun: str) -> list[str]:
    """The general form of each (message, name).

    All messages may mention one fixed namespace, such as that of the ServiceAccount. The message about that namespace then gets
    one placeholder too many, so it uses a common form that also fits it.
    """
    placeholder = f"<{noun}>"
    generals = [_generalize(message, name, noun) for message, name in messages]
    counts = Counter(generals)
    common = sorted(counts, key=lambda general: (-counts[general], general.count(placeholder)))[:_COMMON]

    causes = []
    for (message, name), general in zip(messages, generals, strict=True):
        fitting = (form for form in common if form.replace(placeholder, name) == message)
        causes.append(next(fitting, general))
    return causes


def _generalize(message: str, name: str, noun: str) -> str:
    """The message with a placeholder for a name, where it is part of an object's name and not a word of the sentence."""
    if not name:
        return message
    for start, end in (('"', '"'), (f"{noun} ", ""), ("/", ""), ("-", ""), ("", "/"), ("", "-")):
        message = message.replace(f"{start}{name}{end}", f"{start}<{noun}>{end}")
    return message


def _common_message(general: str, messages: Iterable[str]) -> str:
    """The message itself if all are equal, and otherwise their general form."""
    distinct = set(messages)
    return distinct.pop() if len(distinct) == 1 else general
