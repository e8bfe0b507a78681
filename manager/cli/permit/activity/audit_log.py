"""Reads the events of an audit log from files, folders or standard input, and counts the unreadable entries."""

import gzip
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from copyhold.apis.problems import Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.permit.activity.log_entries import entries_in
from copyhold.manager.cli.permit.activity.log_files import files_in, text_of
from copyhold.manager.dryrun.files import name_of
from copyhold.policy.permits.audit.audit_event import AuditEvent
from copyhold.policy.permits.audit.audit_exports import Limit, events_in


@dataclass(slots=True)
class AuditLog:
    """The files of a log. The other fields are complete once `read` has ended."""

    paths: Sequence[str]
    events: int = 0
    unreadable: int = 0
    first_unreadable: str = ""
    damaged: list[str] = field(default_factory=list)
    limits: set[Limit] = field(default_factory=set)

    def read(self) -> Iterator[AuditEvent]:
        """Yield the events of all files. Raises Gone, and Invalid if a file cannot be read or a path is not a log."""
        no_logs: dict[str, int] = {}
        for path in self.paths:
            events, unreadable = self.events, self.unreadable
            try:
                for file in files_in(path):
                    yield from self._read_file(file)
            except FileNotFoundError as error:
                raise Gone(f"--audit-log {error.filename}: no such file: correct the path") from None
            except OSError as error:
                message = f"--audit-log {error.filename or path}: {error.strerror}: pass a file that you can read"
                raise Invalid(Reason.INVALID, message) from None
            if self.events == events and self.unreadable > unreadable:
                no_logs[path] = self.unreadable - unreadable
        if no_logs or not self.events:
            names, count = ", ".join(map(name_of, no_logs or self.paths)), sum(no_logs.values())
            remedy = "pass the API server's audit log, or its complete export from EKS, GKE or AKS as JSON"
            raise Invalid(Reason.INVALID, f"--audit-log {names}: no audit event (unreadable lines: {count}): {remedy}")

    def _read_file(self, path: str) -> Iterator[AuditEvent]:
        for line, value in entries_in(self._text_before_damage(path)):
            for found in events_in(value):
                if found is None:
                    self._count_unreadable(f"line {line} of {name_of(path)}")
                elif isinstance(found, Limit):
                    self.limits.add(found)
                else:
                    self.events += 1
                    yield found

    def _text_before_damage(self, path: str) -> Iterator[str]:
        try:
            yield from text_of(path)
        except EOFError, zlib.error, gzip.BadGzipFile:
            self.damaged.append(f"{name_of(path)} is a damaged gzip file")
        except UnicodeError:
            self.damaged.append(f"{name_of(path)} has a damaged encoding")

    def _count_unreadable(self, place: str) -> None:
        self.unreadable += 1
        self.first_unreadable = self.first_unreadable or place
