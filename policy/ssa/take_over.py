"""Chooses what a parent inherits from another tool, or a library's owner from its operator's earlier code."""

import re
from dataclasses import replace

from copyhold.apis.intent import Creation
from copyhold.apis.meta import TAKEN_FROM, Manifest, text_at
from copyhold.apis.values import value_class
from copyhold.policy.ssa.dropped import data_fields
from copyhold.policy.ssa.entries import Entries, entries_of, is_own, unknown_entry
from copyhold.policy.ssa.field_sets import (
    ANNOTATIONS,
    LABELS,
    OWNERS,
    Field,
    Fields,
    as_tree,
    fields_of,
    has_key,
    is_content,
    named,
    with_ancestors,
    within,
)
from copyhold.policy.ssa.ownership import controller_of, entry_of, reference_path
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.transfer import Transfer, rendered
from copyhold.policy.ssa.writers import (
    HELM,
    REPLICAS,
    TOOLS,
    TRACKING,
    Role,
    applied_by_parents,
    clients,
    fixed_fields,
    guarding_fields,
    is_tracked,
    is_unknown,
    role_of,
    without_marks,
)

HELM_RELEASE = re.compile(r"Helm release (?P<namespace>[a-z0-9-]{1,63})/(?P<name>[a-z0-9.-]{1,63})")
"""The value of the annotation TAKEN_FROM for an object of Helm. Otherwise it has the names of field managers."""


@value_class
class TakeOver:
    """One version of an object, and the parent that takes it over."""

    found: Manifest
    desired: Desired
    holder: str

    def from_previous_writer(self, unowned: Fields = frozenset(), author: str = "") -> Transfer:
        """The transfer from the previous writer. The `unowned` fields count as one more client.

        `author` names a local parent of an object that a parent has created. No third party is then taken for its writer.
        """
        if author:
            return replace(self._from_entries(self._tools()), taken_from=author)
        if self._has_inherited():  # a third party must not be mistaken for the writer whose entry has already passed
            return self._from_entries(self._tools())

        unowned_entry = self._entry_of_unowned(unowned)
        return self._with_unowned(self._tools() or self._main_writer([*self._clients(), unowned_entry]), unowned_entry)

    def from_own_orphan(self, unowned: Fields) -> Transfer:
        """The transfer of the fields that the parent has orphaned. All known clients are third parties."""
        unowned_entry = self._entry_of_unowned(unowned)
        return self._with_unowned([*filter(is_unknown, self._clients()), unowned_entry], unowned_entry)

    def _entry_of_unowned(self, unowned: Fields) -> Manifest:
        """A managedFields entry for the content that has no owner, so that it can be treated like that of a client."""
        return unknown_entry(self.desired.ref.api_version) | {"fieldsV1": as_tree(frozenset(filter(is_content, unowned)))}

    def _with_unowned(self, previous: Entries, unowned_entry: Manifest) -> Transfer:
        """The transfer from the `previous` entries, including the unowned content if its entry is one of them."""
        transfer = replace(self._from_entries(previous), taken_from=self._taken_from(previous))
        return (
            replace(transfer, claims=transfer.claims | self._inheritable(unowned_entry))
            if unowned_entry in previous
            else transfer
        )

    def needs_unowned(self) -> bool:
        """Whether the previous writer may have left no entry, as in an object that was orphaned or restored."""
        return not self._has_inherited() and not self._tools()

    def from_unfinished_takeover(self, roles: tuple[Role, ...]) -> Transfer:
        """The transfer of the fields that an unfinished takeover has left with the clients in these roles."""
        applied = applied_by_parents(self.found)
        is_child = (controller_of(self.found) or {}).get("uid") == self.holder.rpartition("/")[2]
        previous = [entry for entry in self._clients() if role_of(self.found, entry, applied, is_child=is_child) in roles]
        transfer = self._from_entries(previous)
        return replace(
            transfer,
            passing=lambda entry: transfer.passing(entry) if entry in previous else frozenset(),
            taken_from=self._taken_from(previous),
        )

    def from_repeated_apply(self) -> Transfer:
        """The transfer from a tool that has applied the same values again. They would stay when the parent drops them."""
        applied = fields_of({"fieldsV1": entry_of(self.found, self.holder)})
        duplicates = [entry for entry in self._clients() if fields_of(entry) <= applied]
        tools = [*self._tools(), *duplicates]
        return Transfer(lambda entry: applied if entry in tools else frozenset(), self._claims())

    def staying(self, previous: Entries) -> Fields:
        """The content of these entries that does not pass."""
        return frozenset(
            field for entry in previous for field in fields_of(entry) - self._inheritable(entry) if is_content(field)
        )

    def _from_entries(self, previous: Entries) -> Transfer:
        def passing(entry: Manifest) -> Fields:
            if entry in previous:
                return self._inheritable(entry)
            is_edit = entry.get("operation") == "Update"  # only an apply declares a lasting interest in a value
            return rendered(without_marks(fields_of(entry)), self.desired.manifest) if is_edit else frozenset()

        merged = named(*self.desired.policy.merge_lists)
        return Transfer(lambda entry: passing(entry) - merged, self._claims(), frozenset(entry["manager"] for entry in previous))

    def _clients(self) -> Entries:
        return [entry for entry in clients(self.found) if not is_own(entry, self.holder)]

    def _has_inherited(self) -> bool:
        return bool(text_at(self.found, "metadata", "annotations", TAKEN_FROM) and entry_of(self.found, self.holder))

    def _overlap(self, entry: Manifest) -> int:
        """How much of the manifest's structure an entry has."""
        return len(rendered(with_ancestors(filter(is_content, fields_of(entry))), self.desired.manifest))

    def _tools(self) -> Entries:
        """The clients that are known to write the whole object. One that has only added metadata to it does not count."""
        entries = self._clients()
        with_content = list(filter(self._overlap, entries))
        has_no_content = not any(map(self._overlap, entries_of(self.found)))
        controller = controller_of(self.found) if self.desired.key.kind != "Namespace" else None
        reference = [reference_path(controller["uid"])] if controller else []

        def is_tool(entry: Manifest) -> bool:
            fields = fields_of(entry)
            if entry.get("manager") in TOOLS:
                return entry in with_content or has_no_content or entry.get("operation") == "Update"
            return entry in with_content and (is_tracked(fields) or bool(within(fields, reference)))

        return list(filter(is_tool, entries))

    def _main_writer(self, entries: Entries) -> Entries:
        """The client that has created a map such as `data`, or else has most of the manifest. Of equals, the earliest."""

        def rank(entry: Manifest) -> tuple[bool, int, str, int]:
            fields = fields_of(entry)
            has_created = any(field[:1] in fields for field in fields if len(field) > 1 and is_content(field))
            return not has_created, -self._overlap(entry), entry.get("time") or "never", -len(fields)

        return sorted(filter(self._overlap, entries), key=rank)[:1]

    def _inheritable(self, entry: Manifest) -> Fields:
        manifest = self.desired.manifest
        fields = without_marks(fields_of(entry))
        staying = fixed_fields(fields, self.desired.key.kind) | guarding_fields(fields)
        staying |= {field for field in fields if has_key(field, TRACKING)}  # see `_claims`
        if is_unknown(entry):
            staying |= REPLICAS | {field for field in fields if not is_content(field)}
        staying -= rendered(staying, manifest)

        # A ConfigMap or Secret without values is filled by another client.
        maps = data_fields(manifest)
        if self.desired.write_options.ignore or not any(manifest.get(name) for name in maps):
            staying |= within(fields, [(f"f:{name}",) for name in maps])
        return fields - staying - within(fields, [OWNERS, *named(*self.desired.policy.merge_lists)])

    def _claims(self) -> Fields:
        """The tracking keys and the owner references. A library's owner keeps those of its earlier children."""
        if self.desired.policy.creation is not Creation.TAKE_OVER:
            return frozenset()
        metadata = self.found["metadata"]
        keys = ((*place, f"f:{key}") for place in (LABELS, ANNOTATIONS) for key in metadata.get(place[1][2:]) or ())
        claims: set[Field] = {field for field in keys if has_key(field, TRACKING)}

        # Capsule assigns a Namespace to its Tenant with an owner reference.
        if self.desired.key.kind != "Namespace" and not self.desired.manifest["metadata"].get("ownerReferences"):
            claims |= {reference_path(owner["uid"]) for owner in metadata.get("ownerReferences") or ()}
        return frozenset(claims) - applied_by_parents(self.found)

    def _taken_from(self, previous: Entries) -> str:
        """The value of the annotation TAKEN_FROM."""
        annotations = self.found["metadata"].get("annotations") or {}
        namespace = annotations.get("meta.helm.sh/release-namespace") or self.desired.key.namespace
        release = f"Helm release {namespace}/{annotations.get('meta.helm.sh/release-name', '')}"
        if HELM_RELEASE.fullmatch(release):
            return release
        names = sorted({entry["manager"] for entry in previous if not is_unknown(entry)})
        return next((name for name in names if name in HELM), ", ".join(names) or "an unknown client")
