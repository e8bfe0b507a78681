"""Chooses the ServiceAccount for a parent: the one it names, or the configured default. Guarded ServiceAccounts are refused."""

import json
from collections.abc import Collection, Mapping
from dataclasses import field, replace

from copyhold.apis.advice import advised
from copyhold.apis.intent import Family, Identity, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, GROUP, text_at
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class

AUTHENTICATED = "system:authenticated"


@value_class
class Accounts:
    """The administrator's ServiceAccount settings.

    `default` is for cluster-scoped parents. `allowed` may be used although they are in a guarded namespace. `families` has one
    shared ServiceAccount for each API group whose objects cannot name one. `impersonation` describes the controller's
    RBAC, as NAMESPACE/NAME, NAMESPACE/* and */NAME. It is empty if no limit is known. With `enforced`, the limit
    also applies if RBAC allows more: the controller of `copyhold up` is an administrator.
    """

    default: Identity | None = None
    manager_namespace: str = "copyhold-system"
    allowed: frozenset[Identity] = field(default_factory=frozenset)
    families: Mapping[Family, Identity] = field(default_factory=dict)
    impersonation: tuple[str, ...] = ()
    enforced: bool = False

    @property
    def guarded(self) -> frozenset[str]:
        """The namespaces whose ServiceAccounts are refused unless they are explicitly allowed."""
        return frozenset({"kube-system", self.manager_namespace})

    @property
    def nameable(self) -> tuple[str, ...]:
        """The ServiceAccounts that a spec may name even in a guarded namespace, as NAMESPACE/NAME. The default is one of them."""
        return tuple(sorted(f"{each.namespace}/{each.name}" for each in {*self.allowed, self.default} if each is not None))

    def lists(self, account: Identity) -> bool:
        """Whether the administrator has chosen this ServiceAccount, or its namespace."""
        entries = (f"{account.namespace}/{account.name}", f"{account.namespace}/*")
        return account in (self.default, *self.allowed, *self.families.values()) or any(map(self.impersonation.count, entries))

    def may_impersonate(self, account: Identity) -> bool:
        """Whether the known limit includes this ServiceAccount. A role of the administrator's own can allow others."""
        return not self.impersonation or self.lists(account) or f"*/{account.name}" in self.impersonation

    def refuses(self, account: Identity) -> bool:
        """Whether the controller must not impersonate this ServiceAccount, whatever RBAC allows."""
        return self.enforced and not self.may_impersonate(account)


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
        remedy = f"start the controller with {_FLAGS[family]} NAMESPACE/NAME, or add --values to a plan"
        message = f"no ServiceAccount is configured for Template instances: {remedy}"
        raise Blocked(Reason.ACCOUNT_MISSING, message)
    return chosen


def resolve_account(named: Identity | None, namespace: str, accounts: Accounts, field: str = "spec.serviceAccount") -> Identity:
    """The ServiceAccount in `field`, or else `default` in `namespace`, or else the configured default. Raises Blocked."""
    chosen = named or (Identity(namespace, "default") if namespace else accounts.default)
    if chosen is None:
        remedy = f"set {field}, or start the controller with --default-service-account NAMESPACE/NAME"
        raise Blocked(Reason.ACCOUNT_MISSING, advised("no ServiceAccount is set", remedy))
    allowed = chosen in accounts.allowed or chosen == accounts.default
    if chosen.namespace in accounts.guarded and not allowed:
        # A namespaced parent can name only the ServiceAccounts of its own namespace.
        remedy = "create the parent in another namespace" if namespace else f"name another one in {field}"
        message = advised(
            f"ServiceAccount {chosen.namespace}/{chosen.name} is in a reserved namespace",
            f"{remedy}, or allow it with --allow-service-account {chosen.namespace}/{chosen.name}",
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
    return "serviceAccount" if subject.kind.is_parent else "impersonation"


def own_account(subject: Parent) -> Identity | None:
    """Like `named_account`, and also for a namespaced parent or permit template."""
    if subject.kind.group != GROUP or not subject.namespace:
        return named_account(subject)
    return Identity(subject.namespace, text_at(subject.object, "spec", account_field(subject), "name") or "default")


def impersonation_denial(account: Identity, home: str, accounts: Accounts, field: str) -> str:
    """The message for a ServiceAccount that the controller may not impersonate. `home` is "" for a cluster-scoped parent."""
    entries = [entry.partition("/")[::2] for entry in accounts.impersonation]
    if home:
        names = {name for namespace, name in entries if namespace in ("*", home)} - {"*", account.name}
        other = f"set {field}.name to {' or '.join(sorted(names))}" if names else ""
    else:
        is_usable = (ACCOUNTS_NAMESPACE, "*") in entries and account.namespace != ACCOUNTS_NAMESPACE
        other = f"set {field}.namespace to {ACCOUNTS_NAMESPACE} and {field}.name to an unused name," if is_usable else ""
    named = f"{account.namespace}/{account.name}"
    allow = f"ask an administrator to add {named} to the chart value impersonation.serviceAccounts"
    if not accounts.impersonation:  # the roles may not be the chart's
        allow = "grant it the verbs get and impersonate on that ServiceAccount (chart value `impersonation`)"
    if accounts.enforced:
        allow = f"restart `copyhold up` with --may-impersonate {named}"
    rename = f"{other} and run `copyhold apply`" if other else ""
    remedy = rename if rename and account.name == "default" else ", or ".join(filter(None, (rename, allow)))
    return advised(f"the controller may not impersonate ServiceAccount {named}", remedy)


def line_to_allow(account: Identity, accounts: Accounts) -> str:
    """The line of the chart's values that also allows this ServiceAccount. It repeats the others, because Helm replaces lists."""
    others = (each for each in accounts.impersonation if not each.endswith("/*"))
    entries = [each for each in others if not each.startswith(f"{accounts.manager_namespace}/")]
    return f"serviceAccounts: {json.dumps([*entries, f'{account.namespace}/{account.name}'])}"


def is_for_teams(account: Identity, accounts: Accounts) -> bool:
    """Whether only an entry */NAME allows this ServiceAccount. Such an entry is meant for the teams' own parents."""
    is_matched = f"*/{account.name}" in accounts.impersonation
    return is_matched and not accounts.lists(account) and account.namespace != ACCOUNTS_NAMESPACE


def exposure(subject: Parent, owners: Mapping[str, str], accounts: Accounts | None = None) -> str:
    """The warning for a cluster-scoped subject whose ServiceAccount a team can use, or "". `owners` is `Tenancy.owner`."""
    named = named_account(subject)
    if named is None:
        return ""
    if named.namespace in owners:
        cause = f"is in a namespace of Tenant {owners[named.namespace]}, whose users"
    elif accounts is not None and is_for_teams(named, accounts):
        cause = f"is allowed only by the entry */{named.name} for teams, and the editors of its namespace"
    else:
        return ""
    return f"ServiceAccount {named.namespace}/{named.name} {cause} can use its permissions: {move_remedy(subject)}"


def move_remedy(subject: Parent) -> str:
    """How a cluster-scoped subject gets a ServiceAccount that no team can use."""
    return f"{own_account_edit(subject)} and run `copyhold apply`, which creates one in {ACCOUNTS_NAMESPACE}"


def own_account_edit(subject: Parent) -> str:
    """The edit that names a ServiceAccount for this subject alone. Under its present name, it could share one with others."""
    path = f"spec.{account_field(subject)}"
    return f"set {path}.name to {subject.kind.short_names[0]}-{subject.name}, remove {path}.namespace"


def groups_of(user: str) -> list[str]:
    """The groups that every request of this user has. The API server adds none to a SubjectAccessReview."""
    account = account_of(user)
    return [AUTHENTICATED, *(account.groups if account else ())]


def account_of(user: str) -> Identity | None:
    """The ServiceAccount that has this user name, if any."""
    parts = user.split(":")
    return Identity(parts[2], parts[3]) if len(parts) == 4 and parts[:2] == ["system", "serviceaccount"] else None
