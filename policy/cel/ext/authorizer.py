"""The Kubernetes `authorizer` library, with which an expression checks the permissions of a user.

The caller supplies the decisions. It binds `Authorizer(check)` to the variable `authorizer`, and
`request_resource(check, ...)` to `authorizer.requestResource`.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import ClassVar, Final

from copyhold.apis.values import value_class
from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.ext.formats import CHECKS
from copyhold.policy.cel.library import Function, Library, member
from copyhold.policy.cel.types import BOOL, STRING, Type, opaque
from copyhold.policy.cel.values import Opaque

AUTHORIZER = opaque("kubernetes.authorization.Authorizer")
PATH_CHECK = opaque("kubernetes.authorization.PathCheck")
GROUP_CHECK = opaque("kubernetes.authorization.GroupCheck")
RESOURCE_CHECK = opaque("kubernetes.authorization.ResourceCheck")
DECISION = opaque("kubernetes.authorization.Decision")

COST: Final = 350_000
"""The cost of one check. As in Kubernetes it is high, because a check may call a webhook."""


@value_class
class Attributes:
    """An authorization request: a verb on a path, or on a resource if there is no path.

    `account` is the namespace and name of a ServiceAccount, or None for the requesting user. Selectors are not parsed.
    """

    verb: str
    account: tuple[str, str] | None = None
    path: str = ""
    group: str = ""
    resource: str = ""
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    field_selector: str = ""
    label_selector: str = ""


class NoDecision(Exception):
    """Raised by a check that failed. In the expression, `errored()` is true and `error()` returns the message."""


Check = Callable[[Attributes], tuple[bool, str]]
"""Returns whether the request is allowed, and the reason. Raises NoDecision."""


@value_class
class Authorizer(Opaque):
    """The function that makes decisions, and the ServiceAccount to check (None for the requesting user)."""

    cel: ClassVar[Type] = AUTHORIZER

    check: Check
    account: tuple[str, str] | None = None


@value_class
class PathCheck(Opaque):
    """A check of a non-resource path."""

    cel: ClassVar[Type] = PATH_CHECK

    authorizer: Authorizer
    path: str


@value_class
class GroupCheck(Opaque):
    """A check of an API group, before the resource is named."""

    cel: ClassVar[Type] = GROUP_CHECK

    authorizer: Authorizer
    group: str


@value_class
class ResourceCheck(Opaque):
    """A check of a resource, before the verb is named."""

    cel: ClassVar[Type] = RESOURCE_CHECK

    authorizer: Authorizer
    asked: Attributes


@value_class
class CheckResult(Opaque):
    """The result of a check. `error` is set only if no decision could be made."""

    cel: ClassVar[Type] = DECISION

    allowed: bool
    reason: str = ""
    error: str | None = None


def request_resource(
    check: Check, *, group: str, resource: str, subresource: str = "", namespace: str = "", name: str = ""
) -> ResourceCheck:
    """Build the value of `authorizer.requestResource`: a check of the resource in the admission request."""
    asked = Attributes("", None, "", group, resource, subresource, namespace, name)
    return ResourceCheck(Authorizer(check), asked)


def path(authorizer: Authorizer, where: str) -> PathCheck:
    """Start a check of a non-resource path. Raises CelError if the path is empty."""
    if not where.strip():
        raise CelError("the path to be checked is empty")
    return PathCheck(authorizer, where)


def resource(check: GroupCheck, plural: str) -> ResourceCheck:
    """Start a check of a resource by its plural name. Raises CelError if the name is empty."""
    if not plural.strip():
        raise CelError("the resource to be checked is empty")
    return ResourceCheck(check.authorizer, Attributes("", check.authorizer.account, group=check.group, resource=plural))


def service_account(authorizer: Authorizer, namespace: str, name: str) -> Authorizer:
    """Return an authorizer for a ServiceAccount. Raises CelError for an invalid name or namespace."""
    if CHECKS["dns1123Subdomain"](name):
        raise CelError("this is not a valid name of a service account")
    if CHECKS["dns1123Label"](namespace):
        raise CelError("this is not a valid name of a namespace")
    return Authorizer(authorizer.check, (namespace, name))


def check_path(budget: Budget, check: PathCheck, verb: str) -> CheckResult:
    """Check whether the HTTP verb is allowed on the path."""
    return _decide(budget, check.authorizer, Attributes(verb, check.authorizer.account, path=check.path))


def check_resource(budget: Budget, check: ResourceCheck, verb: str) -> CheckResult:
    """Check whether the API verb is allowed on the resource."""
    return _decide(budget, check.authorizer, replace(check.asked, verb=verb))


def _decide(budget: Budget, authorizer: Authorizer, asked: Attributes) -> CheckResult:
    budget.charge(COST)
    try:
        return CheckResult(*authorizer.check(asked))
    except NoDecision as error:
        return CheckResult(False, error=str(error))


def _narrowing_method(say: Callable[[Attributes, str], Attributes]) -> Callable[[ResourceCheck, str], ResourceCheck]:
    return lambda check, value: ResourceCheck(check.authorizer, say(check.asked, value))


NARROWER: Final[dict[str, Callable[[Attributes, str], Attributes]]] = {
    "subresource": lambda asked, value: replace(asked, subresource=value),
    "namespace": lambda asked, value: replace(asked, namespace=value),
    "name": lambda asked, value: replace(asked, name=value),
    "fieldSelector": lambda asked, value: replace(asked, field_selector=value),
    "labelSelector": lambda asked, value: replace(asked, label_selector=value),
}
"""The CEL methods that narrow a resource check, each with the attribute that it sets."""

LIBRARY = Library(
    "authorizer",
    functions=(
        Function("path", member((AUTHORIZER, STRING), PATH_CHECK, path)),
        Function("group", member((AUTHORIZER, STRING), GROUP_CHECK, GroupCheck)),
        Function("serviceAccount", member((AUTHORIZER, STRING, STRING), AUTHORIZER, service_account)),
        Function("resource", member((GROUP_CHECK, STRING), RESOURCE_CHECK, resource)),
        *(
            Function(name, member((RESOURCE_CHECK, STRING), RESOURCE_CHECK, _narrowing_method(field)))
            for name, field in NARROWER.items()
        ),
        Function(
            "check",
            member((PATH_CHECK, STRING), DECISION, check_path, budget=True),
            member((RESOURCE_CHECK, STRING), DECISION, check_resource, budget=True),
        ),
        Function("allowed", member((DECISION,), BOOL, lambda decision: decision.allowed)),
        Function("reason", member((DECISION,), STRING, lambda decision: decision.reason)),
        Function("errored", member((DECISION,), BOOL, lambda decision: decision.error is not None)),
        Function("error", member((DECISION,), STRING, lambda decision: decision.error or "")),
    ),
)
