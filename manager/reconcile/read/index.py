"""The index of managed objects, filled by metadata watches. It needs about a hundred bytes for each object.

Each object is one string with the fields of `Live`, in which "t" means terminating and "o" orphaned:

    <uid> <resourceVersion> <t or -><retention>[o] [=<controller UID>] [/<finalizer>...] <holding>...

Each `Holding` is one word:

    <manager><mark><protection><L or -><fields>:<data_keys>[K][P][C],<lineage>,<exception_record>

The mark is "c" for created or "a" for adopted. The protection is its first letter, or "-". The letters L, K, P and C stand for
the flags `lists`, `keeps`, `protects` and `co_owned`. For example, `7c--1f3a:2,,` says that manager 7 has created the object,
that its fields have the digest 1f3a, and that it owns two keys of the data.

Managers and finalizers are stored as numbers, because all targets of a parent have the same ones. `taken_from` and `writers`
follow as JSON after a tab.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from string import digits
from sys import intern
from typing import Any

import orjson

from copyhold.apis.intent import Protection
from copyhold.apis.meta import Key, Manifest, older
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.kube.jobs import Ending, ending_of
from copyhold.policy.ssa.ownership import Holding, Live, summarize
from copyhold.policy.ssa.retention import Retention
from copyhold.policy.ssa.writers import Writer

ENDINGS = 20_000
"""The number of deleted Jobs whose result is kept. The next reconcile of a Job's parent stores the result."""

_NONE: Mapping[str, Any] = {}
_LETTER_BY_MARK = {"created": "c", "adopted": "a"}
_MARK_BY_LETTER = {short: word for word, short in _LETTER_BY_MARK.items()}
_PROTECTION_BY_LETTER = {protection.value[0]: protection.value for protection in Protection}
_LETTER_BY_PROTECTION = {word: letter for letter, word in _PROTECTION_BY_LETTER.items()}
_RETENTIONS = {retention.value: retention for retention in Retention}


class TargetIndex:
    """The live metadata of managed objects. An absent entry proves nothing while its kind is not synced."""

    def __init__(self) -> None:
        self._objects: dict[tuple[str, str], dict[str, dict[str, str]]] = {}  # by group and kind, namespace, and name
        self._synced: set[tuple[str, str]] = set()
        self._listed: dict[tuple[str, str], str] = {}  # the resourceVersion of the last list
        self._names: dict[int, str] = {}  # field managers and finalizers
        self._numbers: dict[str, int] = {}  # the inverse of `_names`
        self._uses = Counter[str]()  # how often the entries use each name
        self._next_number = 0
        self._endings: dict[str, Ending] = {}  # by UID, the oldest first

    def synced(self, group: str, kind: str) -> bool:
        """Whether the kind has been listed completely, and its watch is still running."""
        return (group, kind) in self._synced

    def live(self, key: Key) -> Live | None:
        """The metadata of an object, or None if it is absent or unmanaged."""
        line = self._line(key)
        return None if line is None else self._unpack(line)

    def _line(self, key: Key) -> str | None:
        return self._objects.get(key[:2], _NONE).get(key.namespace, _NONE).get(key.name)

    def possibly_drifted(self, records: Mapping[Key, Record], manager: str) -> Iterator[Key]:
        """The applied targets that may have drifted, or whose last result was not a success. For speed, it unpacks no entry."""
        number = self._numbers.get(manager, -1)
        mine = f"{number}c", f"{number}a"  # how the holding of this manager starts
        for key, record in records.items():
            # A missing entry reads as a terminating object without a UID.
            uid, _, flags, *rest = (self._line(key) or "  t").partition("\t")[0].split(" ")
            intact = uid == record.uid and flags[0] != "t" and record.reason == Reason.SUCCEEDED
            # Cut <fields> out of that holding: it follows the start and two letters, and ends at the colon.
            fields = [part[len(mine[0]) + 2 :].rpartition(":")[0] for part in rest if part.startswith(mine)]
            if record.uid and not (intact and fields == [record.fields]):
                yield key

    def keys(self, group: str, kind: str) -> Iterator[Key]:
        """Every managed object of a kind."""
        for namespace, names in self._objects.get((group, kind), {}).items():
            for name in names:
                yield Key(group, kind, namespace, name)

    def kinds(self) -> Iterable[tuple[str, str]]:
        """The kinds that have been seen."""
        return self._objects.keys()

    def put(self, group: str, kind: str, manifest: Manifest) -> tuple[Live | None, Live]:
        """Store an object unless a newer version is known. Returns the entries before and after."""
        metadata = manifest["metadata"]
        key = Key(group, kind, metadata.get("namespace", ""), metadata["name"])
        return self.note(key, summarize(manifest))

    def has(self, key: Key, metadata: Manifest) -> bool:
        """Whether this version of the object is stored, as after the controller's own write."""
        line = self._line(key)
        return line is not None and line.startswith(f"{metadata['uid']} {metadata['resourceVersion']} ")

    def note(self, key: Key, live: Live) -> tuple[Live | None, Live]:
        """Like `put`, but for a `Live` that has already been made from the manifest."""
        before = self.live(key)
        if before is not None and older(live.version, before.version):
            return before, before
        space = self._objects.setdefault((key.group, key.kind), {}).setdefault(key.namespace, {})
        space[intern(key.name)] = self._pack(live)
        if before is not None:
            self._release_names(before)
        return before, live

    def remove(self, key: Key, uid: str = "") -> Live | None:
        """Remove the entry of a deleted or unmanaged object. With `uid`, remove it only if the UID matches."""
        space = self._objects.get((key.group, key.kind), {}).get(key.namespace)
        before = self.live(key)
        if space is None or before is None:
            return None
        if uid and before.uid != uid:
            return None

        del space[key.name]
        self._release_names(before)
        if not space:
            del self._objects[key.group, key.kind][key.namespace]
        return before

    def note_ending(self, job: Manifest) -> None:
        """Record the result of a Job that is deleted or terminating."""
        self._endings.setdefault(job["metadata"]["uid"], ending_of(job["metadata"]))
        if len(self._endings) > ENDINGS:
            del self._endings[next(iter(self._endings))]

    def ending(self, uid: str) -> Ending:
        """The result of the Job with this UID."""
        return self._endings.get(uid, Ending.UNKNOWN)

    def mark_listed(self, group: str, kind: str, version: str) -> None:
        """Record the resourceVersion of a complete list."""
        self._listed[group, kind] = version

    def gone_since(self, key: Key, live: Live) -> bool:
        """Whether a later list did not contain the object. No watch event will report that deletion."""
        return older(live.version, self._listed.get((key.group, key.kind), "")) and self._line(key) is None

    def mark_synced(self, group: str, kind: str, *, synced: bool = True) -> None:
        """Record that the kind is completely listed, or that its watch was lost."""
        if synced:
            self._synced.add((group, kind))
            self._objects.setdefault((group, kind), {})
        else:
            self._synced.discard((group, kind))

    def _pack(self, live: Live) -> str:
        """Write an entry in the format that the module describes."""
        state = ("t" if live.terminating else "-") + live.retention + ("o" if live.orphaned else "")
        parts = [live.uid, live.version, state]
        if live.controller:
            parts.append(f"={live.controller}")
        if live.finalizers:
            parts += [f"/{self._use_name(name)}" for name in live.finalizers]
        for hold in live.holdings:
            mark = _LETTER_BY_MARK.get(hold.mark, "a")
            protection = _LETTER_BY_PROTECTION.get(hold.protection, "-")
            flags = f"{mark}{protection}{'L' if hold.lists else '-'}"
            letters = f"{'K' if hold.keeps else ''}{'P' if hold.protects else ''}{'C' if hold.co_owned else ''}"
            details = f"{hold.data_keys}{letters},{hold.lineage},{hold.exception_record}"
            parts.append(f"{self._use_name(hold.manager)}{flags}{hold.fields}:{details}")
        line = " ".join(parts)
        if live.taken_from or live.writers:
            line += "\t" + orjson.dumps([live.taken_from, *map(tuple, live.writers)]).decode()
        return line

    def _unpack(self, line: str) -> Live:
        line, _, others = line.partition("\t")
        taken_from, writers = _parse_writers(others)
        uid, version, flags, *rest = line.split(" ")
        controller = ""
        finalizers = []
        holds = []
        for part in rest:
            if part[0] == "=":
                controller = part[1:]
            elif part[0] == "/":
                finalizers.append(self._names[int(part[1:])])
            else:
                holds.append(self._holding(part))
        return Live(
            uid,
            version,
            flags[0] == "t",
            tuple(holds),
            tuple(finalizers),
            controller,
            retention=_RETENTIONS[flags[1]],
            orphaned=flags[2:] == "o",
            taken_from=taken_from,
            writers=writers,
        )

    def _holding(self, text: str) -> Holding:
        """Parse a holding, which starts with its manager's number."""
        rest = text.lstrip(digits)
        number = int(text[: -len(rest)])
        return _parse_holding(self._names[number], rest)

    def _use_name(self, name: str) -> int:
        """Count one more use of a field manager or a finalizer, and return its number."""
        number = self._numbers.get(name)
        if number is None:
            number = self._numbers[name] = self._next_number
            self._next_number += 1
            self._names[number] = name
        self._uses[name] += 1
        return number

    def _release_names(self, live: Live) -> None:
        """Count one use less of each name in an entry, and forget the names that no entry uses."""
        for name in (*live.finalizers, *(hold.manager for hold in live.holdings)):
            self._uses[name] -= 1
            if not self._uses[name]:
                del self._uses[name]
                del self._names[self._numbers.pop(name)]


@lru_cache(maxsize=256)  # the copies of a target mostly have equal holdings
def _parse_holding(manager: str, text: str) -> Holding:
    fields, _, details = text[3:].rpartition(":")
    keys, lineage, exception_record = details.split(",")
    count = int(keys.rstrip("KPC"))
    return Holding(
        manager,
        _MARK_BY_LETTER[text[0]],
        fields,
        _PROTECTION_BY_LETTER.get(text[1], ""),
        text[2] == "L",
        count,
        keeps="K" in keys,
        lineage=lineage,
        protects="P" in keys,
        co_owned="C" in keys,
        exception_record=exception_record,
    )


@lru_cache(maxsize=256)
def _parse_writers(text: str) -> tuple[str, tuple[Writer, ...]]:
    taken_from, *writers = orjson.loads(text) if text else [""]
    return taken_from, tuple(map(Writer._make, writers))
