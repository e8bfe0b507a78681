"""Chooses a ServiceAccount for a parent or permit template that names none. The default ServiceAccounts never get a role."""

from copyhold.apis.intent import Family
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.account import account_field

RUNNER = "copyhold-runner"
"""The only ServiceAccount of a team's namespace that the controller may impersonate by default."""


def lacks_account(subject: Parent) -> bool:
    """Whether the spec could name a ServiceAccount, and does not."""
    return subject.kind.family is Family.NATIVE and not text_at(subject.object, "spec", account_field(subject), "name")


def chosen_name(subject: Parent) -> str:
    """The name for the spec. That of a cluster-scoped subject is unique, and is in `copyhold-accounts`."""
    return RUNNER if subject.namespace else f"{subject.kind.short_names[0]}-{subject.name}"


def line_to_add(subject: Parent) -> str:
    """The line below `spec:` that names the ServiceAccount."""
    return f"{account_field(subject)}: {{name: {chosen_name(subject)}}}"


def with_account(subject: Parent) -> Manifest:
    """The manifest with that line. A malformed spec stays as it is, so that its validation reports it."""
    spec, field = subject.object.get("spec"), account_field(subject)
    if not isinstance(spec, dict) or spec.get(field) is not None:
        return subject.object
    return subject.object | {"spec": spec | {field: {"name": chosen_name(subject)}}}


def check_named(subject: Parent) -> None:
    """Raise Blocked if roles for the subject would go to a default ServiceAccount, which Pods or other parents use too."""
    if lacks_account(subject):
        cause = f"spec.{account_field(subject)} is not set, and a default ServiceAccount gets no permissions"
        remedy = f"add the line `{line_to_add(subject)}` to its spec, and run this command again"
        raise Blocked(Reason.ACCOUNT_MISSING, f"{subject}: {cause}: {remedy}")
