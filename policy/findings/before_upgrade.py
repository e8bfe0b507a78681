"""The findings for what an upgrade to the command's version would stop or change."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import field, replace

from apis.intent import Deletion, Identity
from apis.kind import Parent
from apis.meta import text_at
from apis.record import Record
from apis.values import value_class
from policy.account import Accounts, account_field, own_account
from policy.defaults import IMPERSONATION
from policy.findings.finding import Finding, Places, Urgency, kubectl
from policy.kube.contents import has_data
from policy.plan.messages.failures import some
from policy.rbac.generated import has_roles

REASON = "BeforeUpgrade"


@value_class
class Installation:
    """The settings of the installed controller. `records` has the readable inventories that `needs_records` asks for, by UID."""

    accounts: Accounts
    confirms_data: bool
    records: Mapping[str, Sequence[Record]] = field(default_factory=dict)

    def needs_records(self, subject: Parent) -> bool:
        """Whether the upgrade changes how this subject deletes its targets."""
        return not self.confirms_data and subject.kind.is_parent and subject.traits.confirms_data


def upgrade_findings(subjects: Iterable[Parent], installed: Installation) -> Iterator[Finding]:
    """They are notes, because nothing is wrong until the upgrade, and its values decide some of them."""
    for subject in subjects:
        for check in _CHECKS:
            for summary, remedy in check(subject, installed):
                yield Finding(
                    subject=subject,
                    urgency=Urgency.NOTE,
                    reason=REASON,
                    summary=summary,
                    remedy=remedy,
                    command=kubectl("describe", subject),
                    places=Places((subject.namespace,) if subject.namespace else ()),
                )


def _stopped_by_limit(subject: Parent, installed: Installation) -> Iterator[tuple[str, str]]:
    """An installation that has a limit keeps it."""
    account, path = _impersonated(subject)
    limited = replace(installed.accounts, impersonation=IMPERSONATION)
    if account is None or installed.accounts.impersonation or limited.may_impersonate(account):
        return
    name = f"{account.namespace}/{account.name}"
    other = f"set {path}.name to copyhold-runner" if subject.namespace else f"remove {path}.namespace"
    yield (
        f"After the upgrade, it stops unless the controller may still impersonate ServiceAccount {name}.",
        f"Add {name} to the chart value impersonation.serviceAccounts, or upgrade with --reuse-values, which keeps the limit off."
        f" With kustomize, follow docs/guides/upgrade.md. You can also {other}, and grant the permissions again.",
    )


def _impersonated(subject: Parent) -> tuple[Identity | None, str]:
    """The ServiceAccount that a subject chooses, and its field."""
    if name := text_at(subject.object, "spec", "serviceAccountRef", "name"):
        return Identity(subject.namespace, name), "spec.serviceAccountRef"
    is_author = has_roles(subject.kind) and not subject.traits.temporary
    return own_account(subject) if is_author else None, f"spec.{account_field(subject)}"


def _data_waits(subject: Parent, installed: Installation) -> Iterator[tuple[str, str]]:
    created = (record for record in installed.records.get(subject.uid, ()) if record.created and has_data(record))
    deletable = (record for record in created if record.policy.deletion is Deletion.REMOVE and not record.policy.confirm_deletion)
    if names := sorted(str(record.key) for record in deletable):
        yield (
            f"After the upgrade, it deletes its data only after a confirmation: {some(names)}.",
            "If that data may be deleted without a confirmation, set policy.disposable: true in its group after the upgrade.",
        )


_CHECKS = (_stopped_by_limit, _data_waits)
