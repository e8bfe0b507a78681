"""The content of `copyhold status`, with its exit code and its JSON."""

from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import NamedTuple

from copyhold.apis.copyhold import permitrecord
from copyhold.apis.copyhold.tenant import KIND as TENANT
from copyhold.apis.kind import Kind
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.cli.shared.exit_codes import NEEDS_USER
from copyhold.manager.cli.status.leftovers import Leftovers
from copyhold.manager.cli.status.rules.abandoned import abandoned_findings
from copyhold.manager.cli.status.rules.accounts import RoleBindings, account_findings
from copyhold.manager.cli.status.rules.before_upgrade import upgrade_findings
from copyhold.manager.cli.status.rules.left_data import left_findings
from copyhold.manager.cli.status.upgrade import UpgradeObjects
from copyhold.manager.client.overview.controller_health import ControllerHealth, Health
from copyhold.manager.client.overview.namespace_view import NamespaceView
from copyhold.manager.client.overview.subjects import Source
from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.coverage import Coverage
from copyhold.policy.findings.finding import Finding, Urgency
from copyhold.policy.findings.permits import Remains
from copyhold.policy.findings.upgrade import application_findings, role_findings
from copyhold.policy.kube.timestamps import format_time

FAILED = 4

_EXIT_CODES = {Urgency.ACCESS: FAILED, Urgency.FAILED: FAILED, Urgency.WAITING: NEEDS_USER, Urgency.NOTE: 0}
_NOUNS = ("parent", "permit", "template", "tenant")


class Omission(NamedTuple):
    """A kind that the user may not list, or only in the namespace `only`."""

    kind: Kind
    only: str


class Related(NamedTuple):
    """The objects of other kinds that the findings need. They are not watched."""

    left: Leftovers
    bindings: RoleBindings
    upgrade: UpgradeObjects
    remains: Remains


@value_class
class Report:
    """`checked` counts the objects by their noun."""

    controller: ControllerHealth
    checked: Mapping[str, int]
    findings: Sequence[Finding]
    omissions: Sequence[Omission]
    now: datetime
    namespace: NamespaceView | None = None
    coverages: Sequence[Coverage] = ()
    may_miss_data: bool = False  # the user cannot list all kinds, in which deleted parents may have left targets
    may_miss_upgrade: bool = False  # the user cannot list all parents, inventories, generated bindings, or Argo CD's Applications

    @property
    def exit_code(self) -> int:
        """The code of the most urgent finding."""
        if self.controller.health is Health.DOWN:
            return FAILED
        return _EXIT_CODES[self.findings[0].urgency] if self.findings else 0

    @property
    def document(self) -> Manifest:
        """The output of `-o json`."""
        document: Manifest = {
            "controller": {name: getattr(self.controller, name) for name in ("health", "detail", "version", "namespace")},
            "checked": {f"{noun}s": count for noun, count in self.checked.items()},
            "findings": list(map(_document, self.findings)),
            "omitted": [{"kind": str(each.kind), "exceptNamespace": each.only} for each in self.omissions],
            "leftBehindComplete": not self.may_miss_data,
            "upgradeChecked": not self.may_miss_upgrade,
        }
        return (
            document if self.namespace is None else document | {"namespace": _namespace_document(self.namespace, self.coverages)}
        )


def report_of(
    controller: ControllerHealth,
    sources: Sequence[Source],
    namespace: str,
    now: datetime,
    view: NamespaceView | None = None,
    coverages: Sequence[Coverage] = (),
    *,
    related: Related,
) -> Report:
    """The report for a namespace, or for all."""
    left, bindings, upgrade, remains = related
    subjects = [subject for source in sources for subject in source.subjects]
    counts = Counter(_noun(subject.kind) for subject in subjects)
    omitted = (each for each in sources if each.listing is None or (each.namespace and not each.name))
    omissions = [Omission(source.kind, source.namespace) for source in omitted]
    searched, is_complete = left.data.namespace, not left.data.failures
    old_roles = role_findings(subjects, upgrade.bindings.objects, is_complete=upgrade.bindings.is_complete)
    before = upgrade_findings(subjects, upgrade.installed) if upgrade.installed else ()
    steps = (*before, *old_roles, *application_findings(subjects, upgrade.applications.objects))
    others = (
        *left_findings(left.data.objects, searched, is_complete=is_complete),
        *abandoned_findings(left.locked, searched, left.own, is_administrator=left.is_administrator, is_complete=is_complete),
        *account_findings(subjects, bindings),
        *(finding for finding in steps if finding.concerns(namespace)),
    )
    found = findings(subjects, now, namespace, coverages, others, remains=remains)
    checked = {noun: counts[noun] for noun in _NOUNS}
    may_miss_upgrade = bool(omissions) or not upgrade.is_complete
    if remains.recorded is None and not omissions:  # any other omission already says that the user sees only a part
        omissions.append(Omission(permitrecord.KIND, ""))
    return Report(controller, checked, found, omissions, now, view, coverages, not is_complete, may_miss_upgrade)


def _namespace_document(view: NamespaceView, coverages: Sequence[Coverage]) -> Manifest:
    parents = [
        {
            "apiVersion": each.parent.kind.api_version,
            "kind": each.parent.kind.kind,
            "namespace": each.parent.namespace,
            "name": each.parent.name,
            "state": str(each.service),
            "cause": each.text,
        }
        for each in coverages
    ]
    return {"name": view.name, "tenant": view.tenant, "notChecked": view.gap or view.note, "parents": parents}


def _noun(kind: Kind) -> str:
    if kind.is_parent:
        return "permit" if kind.traits.temporary else "parent"
    return "tenant" if kind is TENANT else "template"


def _document(finding: Finding) -> Manifest:
    subject = finding.subject
    return {
        "urgency": finding.urgency.name.lower(),
        "apiVersion": subject.kind.api_version,
        "kind": subject.kind.kind,
        "namespace": subject.namespace,
        "name": subject.name,
        "reason": finding.reason,
        "summary": finding.summary,
        "detail": finding.detail,
        "failures": [each._asdict() for each in finding.failures],
        "since": format_time(finding.since) if finding.since else "",
        "namespaces": list(finding.places.names),
        "namespacesComplete": finding.places.complete,
        "remedy": finding.remedy,
        "command": finding.command,
        "action": finding.action or "",
        "actionCommand": finding.action_command,
    }
