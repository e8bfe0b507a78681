"""Chooses the ServiceAccount for a parent: the one it names, or the configured default. Guarded ServiceAccounts are refused."""

from collections.abc import Collection, Mapping
from dataclasses import field, replace

from apis.intent import Family, Identity, Intent
from apis.kind import Parent
from apis.meta import ACCOUNTS_NAMESPACE, GROUP, text_at
from apis.problems import Blocked
from apis.reasons import Reason
from apis.values import value_class

AUTHENTICATED = "system:authenticated"


@value_class
class Accounts:
    """The administrator's ServiceAccount settings.

    `default` is for cluster-scoped parents. `allowed` may be used although they are in a guarded namespace. `families` has one
    shared ServiceAccount for each API group whose objects cannot name one.
    """

    default: Identity | None = None
    manager_namespace: str = "copyhold-system"
    allowed: frozenset[Identity] = field(default_factory=frozenset)
    families: Mapping[Family, Identity] = field(default_factory=dict)

    @property
    def guarded(self) -> frozenset[str]:
        """The namespaces whose ServiceAccounts are refused unless they are explicitly allowed."""
        return frozenset({"kube-system", self.manager_namespace})

    @property
    def nameable(self) -> tuple[str, ...]:
        """The ServiceAccounts that a spec may name even in a guarded namespace, as NAMESPACE/NAME. The default is one of them."""
        return tuple(sorted(f"{each.namespace}/{each.name}" for each in {*self.allowed, self.default} if each is not None))


def account(intent: Intent, namespace: str, accounts: Accounts) -> Identity:
    """The ServiceAccount to impersonate for a parent in `namespace` ("" for a cluster-scoped one).

    Raises Blocked, with the remedy, if there is none or if it is refused.
    """
    if intent.family is not Family.NATIVE:
        return of_family(intent.family, accounts)
    return resolve_account(intent.identity, namespace, accounts)


def with_recorded(accounts: Accounts, family: Family, acted: Collection[str]) -> Accounts:
    """Use the ServiceAccount from a parent's records if none is configured. `acted` has the recorded `NAMESPACE/NAME`."""
    if len(acted) != 1:
        return accounts
    (one,) = acted
    namespace, _, name = one.partition("/")
    before = Identity(namespace, name)
    if family is Family.NATIVE:
        return replace(accounts, default=accounts.default or before)
    return replace(accounts, families={family: before, **accounts.families})


_FLAGS = {
    Family.V1: "--template-service-account",
    Family.LEGACY: "--template-service-account",
    Family.V2: "--template-v2-service-account",
}


def of_family(family: Family, accounts: Accounts) -> Identity:
    """The shared ServiceAccount of an API group. It may be in a guarded namespace, because an administrator has chosen it."""
    chosen = accounts.families.get(family)
    if chosen is None:
        remedy = f"start the controller with {_FLAGS[family]} NAMESPACE/NAME, or pass that flag to the command that you ran"
        message = f"no ServiceAccount is configured for Template instances: {remedy}"
        raise Blocked(Reason.ACCOUNT_MISSING, message)
    return chosen


def resolve_account(named: Identity | None, namespace: str, accounts: Accounts, field: str = "spec.serviceAccount") -> Identity:
    """The ServiceAccount in `field`, or else `default` in `namespace`, or else the configured default. Raises Blocked."""
    chosen = named or (Identity(namespace, "default") if namespace else accounts.default)
    if chosen is None:
        message = f"no ServiceAccount is set: set {field}, or start the controller with --default-service-account NAMESPACE/NAME"
        raise Blocked(Reason.ACCOUNT_MISSING, message)
    allowed = chosen in accounts.allowed or chosen == accounts.default
    if chosen.namespace in accounts.guarded and not allowed:
        # A namespaced parent can name only the ServiceAccounts of its own namespace.
        remedy = "create the parent in another namespace" if namespace else f"name another one in {field}"
        message = (
            f"ServiceAccount {chosen.namespace}/{chosen.name} is in a reserved namespace: {remedy}, "
            f"or allow it with --allow-service-account {chosen.namespace}/{chosen.name}"
        )
        raise Blocked(Reason.ACCOUNT_REFUSED, message)
    return chosen


def by_family(template: Identity | None, template_v2: Identity | None) -> dict[Family, Identity]:
    """The shared ServiceAccounts of Template Operator's API groups."""
    given = {Family.V1: template, Family.LEGACY: template, Family.V2: template_v2}
    return {family: account for family, account in given.items() if account is not None}


def named_account(subject: Parent) -> Identity | None:
    """The ServiceAccount in the spec of a cluster-scoped parent or permit template, even if the rest of it is invalid."""
    path = ("spec", account_field(subject))
    name, namespace = (text_at(subject.object, *path, part) for part in ("name", "namespace"))
    is_global = subject.kind.group == GROUP and not subject.namespace  # an owner of the library can have any field
    return Identity(namespace or ACCOUNTS_NAMESPACE, name) if name and is_global else None


def account_field(subject: Parent) -> str:
    """The field of the spec that names the ServiceAccount."""
    return "impersonation" if subject.kind.lower is None else "serviceAccount"


def exposure(subject: Parent, owners: Mapping[str, str]) -> str:
    """The warning for a cluster-scoped subject whose ServiceAccount a tenant can use, or "". `owners` is `Tenancy.owner`."""
    named = named_account(subject)
    if named is None or named.namespace not in owners:
        return ""
    field_path = f"spec.{account_field(subject)}.namespace"
    return (
        f"ServiceAccount {named.namespace}/{named.name} is in a namespace of Tenant {owners[named.namespace]}, whose users can "
        f"use its permissions: remove {field_path} and run `copyhold apply`, which creates one in {ACCOUNTS_NAMESPACE}"
    )


def groups_of(user: str) -> list[str]:
    """The groups that every request of this user has. The API server adds none to a SubjectAccessReview."""
    account = account_of(user)
    return [AUTHENTICATED, *(account.groups if account else ())]


def account_of(user: str) -> Identity | None:
    """The ServiceAccount that has this user name, if any."""
    parts = user.split(":")
    return Identity(parts[2], parts[3]) if len(parts) == 4 and parts[:2] == ["system", "serviceaccount"] else None
