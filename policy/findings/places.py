"""Reads the affected namespaces from a parent's status. The status of a large parent lists only some of its targets."""

from collections.abc import Collection, Iterable
from functools import cached_property

from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked
from copyhold.apis.record import Record
from copyhold.policy.findings.finding import Places
from copyhold.policy.prune.containers import NAMESPACE
from copyhold.policy.state.items import records_of
from copyhold.policy.state.writes import MAX_FAILED_ITEMS


class ListedTargets:
    """The records in a status, or the whole `inventory` if that was read. They are parsed only if they are needed."""

    def __init__(self, parent: Parent, inventory: Collection[Record] | None = None) -> None:
        self._parent = parent
        self._inventory = inventory
        self.has_all = inventory is not None or "records" not in parent.status

    @cached_property
    def records(self) -> Collection[Record]:
        """All records, or the failed ones of a large parent."""
        if self._inventory is not None:
            return self._inventory
        try:
            return records_of(self._parent.status.get("processedItems") or ()).values()
        except Blocked:  # the parent reports that in Ready, and it must not hide the other parents
            return ()

    def everywhere(self) -> Places:
        """The places of a finding about the whole parent."""
        return Places(namespaces_of(self.records), self.has_all and bool(self.records), is_whole_parent=True)

    def places(self, failed: Collection[Record] = (), units: Collection[str] = ()) -> Places:
        """The namespaces of these targets and units. Without either, those of the whole parent."""
        if "" in units or not (failed or units):
            return self.everywhere()
        complete = self.has_all or not failed or len(self.records) < MAX_FAILED_ITEMS
        if (self._parent.object.get("spec") or {}).get("scope") != ScopeKind.TENANT:
            return Places(tuple(sorted({*namespaces_of(failed), *units})), complete)
        of_tenants = [record for record in self.records if record.unit in units]
        return Places(namespaces_of((*failed, *of_tenants)), complete and (self.has_all or not units))


def namespaces_of(records: Iterable[Record]) -> tuple[str, ...]:
    """The namespaces that contain these targets, or are among them."""
    keys = (record.key for record in records)
    return tuple(sorted({key.name if key[:2] == NAMESPACE else key.namespace for key in keys} - {""}))
