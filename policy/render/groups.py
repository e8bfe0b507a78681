"""Identifies the groups of a parent, and finds the group of a target that is no longer rendered.

Each record has the ID of its group: the group's name, or else a digest of what the group renders. When a target is no longer
rendered, that ID finds the present policy of its group, such as whether the removal waits for a wave.
"""

from dataclasses import asdict

from copyhold.apis.intent import Group, GroupRef, Intent, Pace, Query
from copyhold.apis.meta import text_at
from copyhold.apis.record import Record
from copyhold.policy.ssa.payload import digest_of

# These fields count for a stored digest only if they are set: see `digest_input`.
_COUNTED_IF_SET = frozenset({"for_each", "where", "status", "rename_keys"})


def group_refs(intent: Intent) -> list[GroupRef]:
    """A reference to each group, with the ID that its records store.

    Only a rollout needs the IDs. But one edit can both add a rollout and remove a target, so the name of a named group is always
    recorded. The digest of an unnamed group is recorded only with a rollout, because such an edit would change it anyway.
    """
    refs = []
    for position, group in enumerate(intent.groups):
        can_roll_out = group.instance is None and not group.rendered
        has_id = intent.rollout or (can_roll_out and _is_named(group, position))
        refs.append(GroupRef(_path(group, position), _id(group, position) if has_id else ""))
    return refs


def _is_named(group: Group, position: int) -> bool:
    """Whether the author has named the group. The default name is its position."""
    return group.name not in ("", f"resources[{position}]")


def _path(group: Group, position: int) -> str:
    """The place of the group in messages."""
    if group.instance is None:
        return group.place or f"spec.resources[{position}]"
    template = group.instance.template
    return f"Template {template.namespace}/{template.name}" if template.namespace else f"Template {template.name}"


def _id(group: Group, position: int) -> str:
    return group.name if _is_named(group, position) else content_digest(group)


def digest_input(value: Group | Query) -> dict[str, object]:
    """The fields for a stored digest. A new field must count only if it is set, so that the stored digests stay valid."""
    return asdict(value, dict_factory=_without_unset_fields)


def _without_unset_fields(fields: list[tuple[str, object]]) -> dict[str, object]:
    return {name: value for name, value in fields if value or name not in _COUNTED_IF_SET}


def content_digest(group: Group) -> str:
    """A digest of the fields that determine which targets a group renders."""
    filters = [asdict(part) for part in (group.namespace_selector, group.namespace_names) if part is not None]
    queries = list(map(digest_input, group.queries.values()))
    names = [(text_at(target, "kind"), text_at(target, "metadata", "name")) for target in group.targets]
    namespaces = [text_at(target, "metadata", "namespace") for target in group.targets] if group.for_each else []
    return digest_of([filters, queries, names, group.template, *namespaces])


def _shares_content(group: Group, other: Group) -> bool:
    """Whether two groups have the same template, or a copy or a target in common."""
    has_same_template = bool(group.template) and group.template == other.template
    return has_same_template or any(each in (*other.copies, *other.targets) for each in (*group.copies, *group.targets))


class CurrentGroups:
    """Matches records to the groups of the current spec. The policy in a record may be older than that spec."""

    def __init__(self, intent: Intent) -> None:
        # Each value is a set, because several groups can have the same key. A `Pace` is the value of `policy.rollout`.
        self._paces_by_id: dict[str, set[Pace]] = {}
        self._paces_by_copy: dict[tuple[str, str], set[Pace]] = {}  # by the kind and the name of a copy
        self._unawaited_by_id: dict[str, set[bool]] = {}  # whether it has `restart` and no `wait`
        self._with_canary: set[str] = set()  # the IDs of the groups whose content another group restarts with `wait`

        self.has_restarts = any(group.policy.restart for group in intent.groups)
        canaries = [group for group in intent.groups if group.policy.restart and group.policy.wait]
        for position, group in enumerate(intent.groups):
            if any(_shares_content(group, canary) for canary in canaries if canary.policy.rollout is Pace.WAVES):
                self._with_canary.add(_id(group, position))
            pace = group.policy.rollout
            self._paces_by_id.setdefault(_id(group, position), set()).add(pace)
            self._unawaited_by_id.setdefault(_id(group, position), set()).add(group.policy.restart and not group.policy.wait)
            for query in group.copies:
                self._paces_by_copy.setdefault((query.kind, query.copy_name or query.name), set()).add(pace)

    def is_immediate(self, record: Record) -> bool:
        """Whether the target belongs to a group that now has `policy.rollout: Immediate`.

        A group that copies the target by name precedes the recorded group: the copy may have moved there after its source was
        deleted, and releases before 0.4.0 recorded no group. Unnamed groups can share an ID, and must then agree.
        """
        if paces := self._paces_by_copy.get((record.ref.kind, record.ref.name)):
            return Pace.IMMEDIATE in paces
        return self._paces_by_id.get(record.group_id) == {Pace.IMMEDIATE}

    def restarts_without_wait(self, record: Record) -> bool:
        """Whether the target's group has `restart` and no `wait`. No team may halt such a rotation, even by a conflict."""
        return self._unawaited_by_id.get(record.group_id) == {True}

    def has_canary(self, record: Record) -> bool:
        """Whether a group with `restart` and `wait` is meant to test the data of the target."""
        return record.group_id in self._with_canary

    def is_or_was_immediate(self, record: Record) -> bool:
        """Whether the target has `Immediate` in its present group, or had it at its last apply."""
        return record.policy.rollout is Pace.IMMEDIATE or self.is_immediate(record)
