"""The findings for what an upgrade to the command's version would stop or change."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import field, replace
from typing import NamedTuple

from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.intent import Deletion, Family, Group, Identity, KeyRef
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.record import Record
from copyhold.apis.stakater.v2template import Mode
from copyhold.apis.values import value_class
from copyhold.manager.cli.status.rules.lost_templates import Loss, lost_template_notes
from copyhold.policy.account import Accounts, own_account
from copyhold.policy.defaults import IMPERSONATION
from copyhold.policy.findings.finding import Finding, Places, Urgency, kubectl
from copyhold.policy.kube.contents import has_data
from copyhold.policy.permits.status.fields import is_finished
from copyhold.policy.permits.templates.durations import longest_duration
from copyhold.policy.platforms import Preset
from copyhold.policy.prune.reserved import Reservations
from copyhold.policy.rbac.generated import has_roles
from copyhold.policy.rbac.own_account import lacks_account, line_to_add
from copyhold.policy.stakater.plain_values import refusal, unchecked_parameters
from copyhold.policy.stakater.v2sources import check_same_tenant
from copyhold.policy.stakater.v2targets import check_confined
from copyhold.policy.tenancy import Tenancy, labels_of
from copyhold.policy.wording.lists import some

REASON = "BeforeUpgrade"


Note = tuple[str, str]
"""A summary and a remedy."""


@value_class
class Installation:
    """The settings of the installed controller, and the cluster as the new one would see it."""

    accounts: Accounts
    confirms_data: bool
    preset: Preset
    world: Tenancy
    records: Mapping[str, Sequence[Record]] = field(default_factory=dict)  # by UID: the inventories that `needs_records` asks for
    losses: frozenset[Loss] = frozenset()

    def needs_records(self, subject: Parent) -> bool:
        """Whether a check reads the inventory of this subject."""
        if not subject.kind.is_parent:
            return False
        reserves_more = self.preset.detected and bool(self.preset.reserved_namespaces)
        return subject.kind.family is Family.V2 or (subject.traits.is_resource and (reserves_more or not self.confirms_data))


class _Subject(NamedTuple):
    parent: Parent
    records: Sequence[Record]
    template: Manifest | None  # of an instance


def upgrade_findings(subjects: Sequence[Parent], installed: Installation) -> Iterator[Finding]:
    """They are notes, because nothing is wrong until the upgrade, and its values decide some of them."""
    manifests = {each.ref.key: each.object for each in subjects}
    for parent in subjects:
        template = manifests.get(parent.template.key) if parent.template else None
        subject = _Subject(parent, installed.records.get(parent.uid, ()), template)
        for summary, remedy in (note for check in _CHECKS for note in check(subject, installed)):
            yield Finding(
                subject=parent,
                urgency=Urgency.NOTE,
                reason=REASON,
                summary=f"After the upgrade, {summary}",
                remedy=remedy,
                command=kubectl("describe", parent),
                places=Places((parent.namespace,) if parent.namespace else ()),
            )


def _stopped_by_limit(subject: _Subject, installed: Installation) -> Iterator[Note]:
    """An installation that has a limit keeps it."""
    account = _impersonated(subject.parent)
    limited = replace(installed.accounts, impersonation=IMPERSONATION)
    if account is None or installed.accounts.impersonation or limited.may_impersonate(account):
        return
    if _uses_default(subject.parent):  # the remedy of its own note does not allow `default`
        return
    name = f"{account.namespace}/{account.name}"
    yield (
        f"it stops unless the controller may still impersonate ServiceAccount {name}.",
        f'Add "{name}" to the chart value impersonation.serviceAccounts, beside "*/copyhold-runner",'
        " or upgrade with --reuse-values, which keeps the limit off. With kustomize, follow the changelog.",
    )


def _default_account(subject: _Subject, _installed: Installation) -> Iterator[Note]:
    if _uses_default(parent := subject.parent):
        yield (
            f"it stops under the limit on impersonation, and the Pods of {parent.namespace}/default keep its roles.",
            f"Add `{line_to_add(parent)}` to its spec, and run `copyhold apply` with its file, which moves the generated roles."
            " Move roles of your own yourself.",
        )


def _uses_default(parent: Parent) -> bool:
    return bool(parent.namespace) and has_roles(parent.kind) and not parent.traits.temporary and lacks_account(parent)


def _impersonated(parent: Parent) -> Identity | None:
    """The ServiceAccount that a spec chooses, or the runner of a permit that has not ended."""
    if name := text_at(parent.object, "spec", "serviceAccountRef", "name"):
        return Identity(parent.namespace, name)
    if not parent.traits.temporary:
        return own_account(parent) if has_roles(parent.kind) else None
    namespace, name = (text_at(parent.status, "request", "impersonation", part) for part in ("namespace", "name"))
    return Identity(namespace, name) if name and not is_finished(parent.status) else None


def _data_waits(subject: _Subject, installed: Installation) -> Iterator[Note]:
    if installed.confirms_data or not subject.parent.traits.is_resource:
        return
    created = (record for record in subject.records if record.created and has_data(record))
    deletable = (record for record in created if record.policy.deletion is Deletion.REMOVE and not record.policy.confirm_deletion)
    if names := sorted(str(record.key) for record in deletable):
        yield (
            f"it deletes its data only after a confirmation: {some(names)}.",
            "If that data may be deleted without a confirmation, set policy.disposable: true in its group after the upgrade.",
        )


def _namespaces_reserved(subject: _Subject, installed: Installation) -> Iterator[Note]:
    rule = Reservations(subject.parent, installed.world, installed.preset)
    if names := sorted(str(record.key) for record in subject.records if rule.why_waiting(record)):
        yield (
            f"it no longer updates its targets in the namespaces of the cluster's platform: {some(names)}.",
            "To keep them, list their namespaces in namespaceNames.include, or set the chart value platform to none."
            " Otherwise, confirm their removal after the upgrade.",
        )


def _annotations_lost(subject: _Subject, _installed: Installation) -> Iterator[Note]:
    queries = (query for group in _groups(subject.parent) for query in group.copies)
    if any(query.keys for query in queries):
        yield "its copies with keys lose the annotations of their sources.", "Set those that you need in additionalMetadata."


def _parameters_refused(subject: _Subject, _installed: Installation) -> Iterator[Note]:
    for name in unchecked_parameters(subject.parent, subject.template) if subject.template else ():
        summary = f"it keeps its value of {name}, but admission refuses a new instance with that value."
        yield summary, refusal(subject.parent, name, subject.template)


def _stopped_at_tenant(subject: _Subject, installed: Installation) -> Iterator[Note]:
    parent, world = subject.parent, installed.world
    is_frozen = text_at(subject.template or {}, "spec", "sync", "mode") in ("", Mode.OFF)
    if parent.kind.family is not Family.V2 or parent.template is None or is_frozen:
        return
    try:
        for record in subject.records:
            check_confined(record.ref, parent.template, parent.namespace, world, "status")
        for namespace in _namespaces_of_secrets(parent, world):
            check_same_tenant(namespace, parent.namespace, world)
    except Problem as problem:
        yield "it fails and keeps its objects, because it reaches into another Tenant.", str(problem)


def _namespaces_of_secrets(parent: Parent, world: Tenancy) -> Iterator[str]:
    """The namespaces in which the shared ServiceAccount reads Secrets for an instance."""
    instances = (group.instance for group in _groups(parent) if group.instance and not group.instance.reader)
    for source in (parameter.source for instance in instances for parameter in instance.parameters):
        if source is None or source.kind != "Secret":
            continue
        if isinstance(source, KeyRef) or source.namespace:
            yield source.namespace
        else:
            selector = source.namespaces
            yield from (name for name, each in world.namespaces.items() if selector is None or selector.matches(labels_of(each)))


def _template_lost(subject: _Subject, installed: Installation) -> Iterator[Note]:
    if subject.parent.kind.kind in TemplateKind:
        yield from lost_template_notes(subject.parent, installed.losses)


def _permits_limited(subject: _Subject, _installed: Installation) -> Iterator[Note]:
    spec = subject.parent.object.get("spec") or {}
    if subject.parent.kind.kind in TemplateKind and not spec.get("maxDuration"):
        yield (
            f"its new permits and follow-ups last at most {longest_duration(spec)}.",
            "To allow more, set spec.maxDuration now. For permits without an end, set it to 0s after the upgrade.",
        )


def _groups(parent: Parent) -> Sequence[Group]:
    try:
        return parent.intent().groups if parent.kind.is_parent and not parent.traits.temporary else ()
    except Invalid:  # another finding reports it
        return ()


_CHECKS = (
    _default_account,
    _stopped_by_limit,
    _stopped_at_tenant,
    _namespaces_reserved,
    _data_waits,
    _annotations_lost,
    _parameters_refused,
    _template_lost,
    _permits_limited,
)
