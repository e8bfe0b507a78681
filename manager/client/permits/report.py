"""Builds an access report: verifies the permits, selects their rows, and states what the report lacks."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import datetime
from enum import StrEnum

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.client.permits.records import unwrapped
from copyhold.manager.client.permits.trail import check_entries
from copyhold.manager.permits.signing.verify import lacks_only_keys
from copyhold.manager.permits.status import place_of
from copyhold.policy.permits.audit.ending import ending_of
from copyhold.policy.permits.audit.report import Filters, Row, row_of
from copyhold.policy.wording.lists import counted

RETENTION = (
    "Permits past their keepFor are deleted, and are missing unless you read them from an export. "
    "Without keepFor or a default for it, a permit is deleted when it ends."
)
UNKNOWN_KEY = (
    "an unknown key signed it: "
    "if the keys were replaced, pass both sets to `copyhold permit report`: --keys REPLACED --keys CURRENT"
)
OTHER_NAMESPACES = (
    "Access from the permits of other namespaces is missing, because you may not list them across the cluster. "
    "Ask for a ClusterRoleBinding to copyhold-auditor."
)


class Trail(StrEnum):
    """The result of the verification."""

    VERIFIED = "verified"
    FAILED = "failed"
    UNCHECKED = "unchecked"


@value_class
class Checked:
    """A permit's row, if it has one, and its first verification error."""

    row: Row | None
    trail: Trail
    error: str = ""


@value_class
class Checker:
    """Checks permits with these public keys, if there are any. It is hashable, so that the console can cache its results."""

    keys: frozenset[tuple[str, bytes]] = frozenset()

    def __call__(self, stored: Manifest) -> Checked:
        """Check a permit, or the permit in a record. A permit from a file may have any content."""
        permit = unwrapped(stored)
        try:
            row = row_of(permit)
            errors = check_entries(permit, dict(self.keys))[0] if self.keys else []
        except AttributeError, LookupError, TypeError, ValueError:
            return Checked(None, Trail.FAILED, "its spec or status is damaged, so it is not listed: use another export of it")
        if errors:
            return Checked(row, Trail.FAILED, UNKNOWN_KEY if lacks_only_keys(permit, dict(self.keys)) else str(errors[0]))
        return Checked(row, Trail.VERIFIED if self.keys else Trail.UNCHECKED)


@value_class
class Report:
    """The rows in the order of their start. `failures` ignores the filters, because a forged permit could evade them.

    `gaps` say which permits could not be read. `notes` include them.
    """

    rows: list[tuple[Row, Trail]]
    failures: list[str]
    notes: list[str]
    gaps: list[str]


def build_report(
    permits: Iterable[tuple[Manifest, Checked]], filters: Filters, gaps: Iterable[str], unverified: str, now: datetime | None
) -> Report:
    """`gaps` say which permits could not be read, and `unverified` why the keys could not. `now` is None for exports."""
    rows, failures = [], []
    for permit, checked in permits:
        if checked.row and filters.match(permit, checked.row):
            rows.append((replace(checked.row, ending=ending_of(permit, now)), checked.trail))  # a cached row has no time
        if checked.error:
            failures.append(f"ResourcePermit {place_of(permit)} fails verification: {checked.error}")
    rows.sort(key=lambda each: (each[0].start, each[0].namespace, each[0].name))
    missing = list(filter(None, gaps))
    notes = [*_notes([trail for _, trail in rows], filters), *missing, *filter(None, [unverified])]
    return Report(rows, failures, notes, missing)


def _notes(trails: list[Trail], filters: Filters) -> Iterator[str]:
    if trails:
        yield f"Verified {trails.count(Trail.VERIFIED)} of {counted(len(trails), 'audit trail')}."
    yield RETENTION
    if filters.user:
        yield "Copyhold does not know the members of groups. To find a group's access, filter by the user Group/NAME."
