"""Computes the digests of an item of `forEach`, which the records of its targets keep.

In a rollout, an edit of the parent waits for its wave, but some changes of an item must not. `plan/for_each/item_edits.py`
tells the two apart by comparing these digests. An edit of `forEach` can change the *form* in which an unchanged item is read,
for example with its status. So there is a second comparison, which does not depend on the form.
"""

from collections.abc import Mapping
from typing import NamedTuple

from copyhold.apis.intent import Group, Intent, Query, Scope
from copyhold.apis.meta import Key, Manifest, split_api_version
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.read.queries import query_variables
from copyhold.policy.ssa.payload import digest_of

ItemDigests = Mapping[tuple[str, str], str]
"""The digest of each item, by part and group."""


_SHARED_INPUTS = frozenset({"context", "parent"})


class ItemDigest(NamedTuple):
    """The parts of `Record.item_digest`."""

    form: str = ""  # how the query shows the item; only the contents of one form can be compared
    content: str = ""
    rendering: str = ""  # the last planned manifest of a role or a binding, or `@` and a generation that drops the target
    selection: str = ""  # `selection_digest` of the group that has selected the item, unless the parent writes the item
    # These can also be compared after an edit of `forEach.status` or `forEach.apiVersion`.
    kind: str = ""
    revision: str = ""
    status: str = ""  # only if the query reads it

    def __str__(self) -> str:
        return "/".join(self).rstrip("/")

    @classmethod
    def parse(cls, text: str) -> ItemDigest:
        """Read the stored text. A missing part is empty."""
        return cls(*text.split("/", len(cls._fields) - 1))

    @property
    def version(self) -> tuple[str, str]:
        """The parts that describe the item itself."""
        return self.form, self.content

    def is_edit_of(self, earlier: ItemDigest) -> bool:
        """Whether the item is known to have changed."""
        if self.form == earlier.form:
            return self.content != earlier.content
        if self.kind != earlier.kind:
            return False
        has_both_statuses = bool(self.status and earlier.status)
        return self.revision != earlier.revision or (has_both_statuses and self.status != earlier.status)


def selection_digest(group: Group, scope: Scope) -> str:
    """A digest of the fields that select a group's items. It is empty if they may read something else that rolls out."""
    if group.for_each is None or query_variables(group.for_each) & _SHARED_INPUTS:
        return ""
    return digest_of([scope, group.engine, group.for_each, group.namespace_selector, group.namespace_names])[:8]


def selection_digests(intent: Intent) -> set[str]:
    """The `selection_digest` of each group that has one."""
    return {selection_digest(group, intent.scope) for group in intent.groups} - {""}


def item_digest(query: Query, manifest: Manifest, selection: str = "") -> str:
    """An `ItemDigest` without a rendering. A parent's status does not count, because it may contain this very digest."""
    if query.kind.endswith("TenantResource"):
        manifest = manifest | {"status": None}
    form = digest_of([query.api_version, query.kind, query.status])[:4]
    kind = digest_of([split_api_version(query.api_version)[0], query.kind])[:4]
    status = digest_of(manifest.get("status"))[:8] if query.status else ""
    return str(ItemDigest(form, digest_of(manifest), selection=selection, kind=kind, revision=_revision(manifest), status=status))


def _revision(manifest: Manifest) -> str:
    """A digest of an item that does not depend on the API version. The versions have different fields, but one generation."""
    metadata = manifest.get("metadata", {})
    if "generation" in metadata:
        return digest_of(metadata)[:8]
    return digest_of(manifest | {"apiVersion": None, "status": None})[:8]


def recorded_digest(item: str, target: Key, payload: str, *, in_waves: bool) -> str:
    """`Record.item_digest`, from the digest of the item. It is left out where no rollout needs it, to save status writes."""
    if grants_access(target):
        return str(ItemDigest.parse(item)._replace(rendering=payload[:8]))
    return item if in_waves or target.kind == "Secret" else ""
