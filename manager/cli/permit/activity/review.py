"""Lists the activity under all permits that `permit report` selects with the same flags."""

from dataclasses import replace

from copyhold.apis.problems import Invalid
from copyhold.manager.cli.permit.activity.audit_log import AuditLog
from copyhold.manager.cli.permit.activity.output import print_reports
from copyhold.manager.cli.permit.activity.requests import access_of, collect
from copyhold.manager.cli.permit.options import DONE, FAILED, Access
from copyhold.manager.cli.permit.report_sources import read_permits
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.client.permits import export
from copyhold.manager.client.permits.report import RETENTION, Checker
from copyhold.manager.permits.status import place_of
from copyhold.policy.permits.audit.report import Filters


def review(access: Access, path: str | None, filters: Filters, log: AuditLog, output: str, *, everywhere: bool) -> int:
    """Return the exit code. A damaged permit fails the command, but does not hide the others."""
    sources = in_loop(read_permits(access, {path: export.read(path)} if path else {}, everywhere=everywhere))
    filters = replace(filters, namespace=sources.namespace)
    known, failures = [], []
    for permit in sources.permits:
        checked = Checker()(permit)
        if checked.error:
            failures.append(f"ResourcePermit {place_of(permit)}: {checked.error}")
        elif checked.row:
            try:
                known.append((permit, checked.row, access_of(permit)))
            except Invalid as problem:
                failures.append(str(problem))
    known.sort(key=lambda each: (each[1].start, place_of(each[0])))
    selected = [(permit, granted) for permit, row, granted in known if filters.match(permit, row)]
    with collect([granted for _, granted in selected], log.read(), [granted for _, _, granted in known]) as activities:
        found = [(permit, activity) for (permit, _), activity in zip(selected, activities, strict=True)]
        print_reports(found, log, [RETENTION, *sources.gaps, *failures], output)
    return FAILED if failures else DONE
