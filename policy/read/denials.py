"""Rewrites the API server's RBAC denial of a ServiceAccount into a message with a remedy.

The API server says `secrets is forbidden: User "system:serviceaccount:a:b" cannot list resource "secrets" ...`, even if that
ServiceAccount does not exist. `denial_in` parses the text into a `Denial`. The caller finds out what is missing, and chooses
the method that words the problem. `Parent.argument` is how `copyhold rbac` names the parent.
"""

import re
from collections.abc import Sequence

from copyhold.apis.advice import advised
from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Forbidden, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import did_you_mean
from copyhold.apis.values import value_class
from copyhold.policy.kube.conditions import cut
from copyhold.policy.wording.lists import some

_DENIAL = re.compile(
    r'(?P<subject>.*?)\S+(?: "[^"]*")? is forbidden: User "system:serviceaccount:(?P<home>[^:"]+):(?P<name>[^:"]+)" '
    r'(?P<denied>cannot (?P<verb>get|list|create|patch|update|delete) resource "(?P<resource>[^"]+)" in API group "[^"]*"'
    r'(?P<namespaced> in the namespace "[^"]+")?(?: at the cluster scope)?)(?P<detail>: .*)?'
)
_ESCALATION = re.compile(
    r'(?P<subject>.*?)\S+ "[^"]*" is forbidden: user "system:serviceaccount:(?P<home>[^:"]+):(?P<name>[^:"]+)"'
    r"(?: \(groups=.*?\))? is attempting to grant RBAC permissions not currently held(?::(?P<missing>.*))?",
    re.DOTALL,
)
_RULE = re.compile(r'(?:Resources|NonResourceURLs):\["(?P<resource>[^"]+)"[^{}]*Verbs:\[(?P<verbs>[^\]]*)\]')
_MAX_LISTED = 120  # characters of the missing permissions


def rbac_argument(parent: Parent, options: str) -> str:
    """The arguments with which `copyhold rbac` reads the same version of a parent as a command with these options."""
    return f"{parent.argument} {options}".rstrip() if parent.argument else ""


def rbac_remedy(argument: str, by_hand: str) -> str:
    """The remedy for a missing permission or ServiceAccount. It is `by_hand` if there is no `Parent.argument`."""
    return f"an administrator must apply the output of `copyhold rbac {argument}`" if argument else by_hand


def see_rbac(argument: str) -> str:
    """The suffix of a remedy that `copyhold rbac` can help with."""
    return f"; `copyhold rbac {argument}` prints the manifests for that" if argument else ""


@value_class
class Denial:
    """A request that RBAC denied to a ServiceAccount."""

    account: Identity
    subject: str  # the start of the message, which names the object
    cause: str
    grant: str  # the remedy without `copyhold rbac`
    escalates: bool = False  # the request would grant permissions that the ServiceAccount lacks
    argument: str = ""  # `Parent.argument`, if the output of `copyhold rbac` ends the denial
    explained_verb: str = ""  # the denied verb, if an authorizer has added a reason of its own

    def despite_rbac(self) -> Forbidden:
        """The problem if an authorizer denies the request before RBAC is asked, as in a namespace that the provider manages."""
        remedy = "remove the target, or leave its namespace out with namespaceNames.exclude or the chart value platform"
        return Forbidden(advised(f"{self._head} {self.cause}: no role can allow this", remedy))

    def without_permission(self) -> Forbidden:
        """The problem if the ServiceAccount exists."""
        return Forbidden(advised(f"{self._head} {self.cause}", rbac_remedy(self.argument, self.grant)))

    def without_account(self, others: Sequence[str]) -> Forbidden:
        """The problem if the ServiceAccount does not exist. `others` are the ServiceAccounts in its namespace."""
        remedy = rbac_remedy(self.argument, f"create it, and {self.grant}")
        if similar := did_you_mean(self.account.name, others):
            remedy = f"{similar} If not, {remedy}"
        return Forbidden(advised(f"{self._head} does not exist", remedy))

    def without_namespace(self) -> Forbidden:
        """The problem if the namespace of the ServiceAccount does not exist."""
        cause = f"does not exist, because namespace {self.account.namespace} does not exist"
        then = rbac_remedy(self.argument, "the ServiceAccount")
        return Forbidden(advised(f"{self._head} {cause}", f"create the namespace, and then {then}"))

    @property
    def _head(self) -> str:
        return f"{self.subject}ServiceAccount {self.account.namespace}/{self.account.name}"


def denial_in(problem: Problem) -> Denial | None:
    """The denial that a problem reports, or None. The API server has no structured form of it."""
    if not isinstance(problem, Forbidden) or problem.reason != Reason.FORBIDDEN:
        return None

    if found := _ESCALATION.fullmatch(problem.message):
        account = Identity(found["home"], found["name"])
        cause = f"cannot grant permissions that it lacks{_missing_permissions(found['missing'] or '')}"
        return Denial(account, found["subject"], cause, "grant it all permissions of the role", escalates=True)

    if (found := _DENIAL.fullmatch(problem.message)) is None:
        return None

    verbs = found["verb"] if found["verb"] in ("get", "list") else "get, create, patch and delete"
    binding = "a RoleBinding or ClusterRoleBinding" if found["namespaced"] else "a ClusterRoleBinding"
    cause = found["denied"].replace(' in API group ""', "") + (found["detail"] or "")
    grant = f"grant it {verbs} on {found['resource']} with {binding}"
    explained_verb = found["verb"] if found["detail"] else ""
    return Denial(Identity(found["home"], found["name"]), found["subject"], cause, grant, explained_verb=explained_verb)


def _missing_permissions(rules: str) -> str:
    """The first permissions of the rules that the API server lists in Go's syntax."""
    missing = []
    for resource, verbs in _RULE.findall(rules):
        missing += [f"{verb} {resource}" for verb in verbs.replace('"', "").split()]
    return f" ({cut(some(missing), _MAX_LISTED)})" if missing else ""
