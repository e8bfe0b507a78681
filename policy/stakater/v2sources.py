"""Extracts the value of a v2 parameter from the objects that were read, and decides which failures a default replaces."""

from collections.abc import Iterable
from typing import Any

from copyhold.apis.intent import KeyRef, ObjectRef
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.v2status import FallbackReason
from copyhold.policy.kube import jsonpath
from copyhold.policy.stakater.v2targets import owning_tenant
from copyhold.policy.tenancy import Tenancy, terminating


class SourceNotFound(Blocked):
    """The object that a parameter names does not exist."""


class BadSource(Invalid):
    """A source is written incorrectly, so it can never be read."""


def check_source(source: ObjectRef) -> None:
    """Raise BadSource for the mistakes that do not depend on the cluster."""
    try:
        jsonpath.parse(source.json_path)
    except jsonpath.BadPath as error:
        raise _bad_source_error(f"jsonPath: {error}") from None
    if source.namespaces is not None and (source.name or source.namespace):
        raise _bad_source_error(
            f"namespaceSelector cannot be used with {'name' if source.name else 'namespace'}: remove one of them"
        )


def check_scope(source: ObjectRef, *, namespaced: bool) -> None:
    """Raise BadSource if the source does not fit the scope of its kind."""
    if source.namespaces is not None and not namespaced:
        raise _bad_source_error(
            "namespaceSelector cannot be used with a cluster-scoped kind: remove it, and filter in the template"
        )
    if namespaced and source.name and not source.namespace:
        raise _bad_source_error("namespace is missing: the kind is namespaced, so set it")


def _bad_source_error(message: str) -> BadSource:
    return BadSource(Reason.PARAMETER_RESOLUTION_FAILED, f"objectFieldRef.{message}")


def selected(source: ObjectRef, matching: Iterable[Manifest]) -> list[str]:
    """The sorted names of the matching namespaces that are not terminating. Raises Blocked if there are none."""
    names = sorted(namespace["metadata"]["name"] for namespace in matching if not terminating(namespace))
    if not names:
        message = f"no namespace matches namespaceSelector {source.namespaces}: label a namespace, or set a defaultValue"
        raise Blocked(Reason.SELECTOR_MATCHED_ZERO, message)
    return names


def value_of_object(source: ObjectRef, manifest: Manifest) -> Any:
    """The match of the path in one object, or a list if there are several. Raises Blocked if there is none, and BadSource."""
    _, found = _matches(source, manifest, "correct it")
    return found[0] if len(found) == 1 else found


def value_of_list(source: ObjectRef, items: list[Manifest], *, nested: bool = False) -> list[Any]:
    """The matches of the path in a list of objects, or the list that a path such as `.items` names. Raises Blocked, BadSource.

    With `nested`, it is always the matches (see `OldBehaviour.NESTS_LISTS`). A filter or an empty list may then have none.
    """
    root = {"apiVersion": source.api_version, "kind": f"{source.kind}List", "items": items}
    optional = nested and (not items or jsonpath.parse(source.json_path).filters)
    path, found = _matches(source, root, "correct it, use .items for a list that may be empty", optional=optional)
    return found[0] if not (nested or path.many) and isinstance(found[0], list) else found


def _matches(source: ObjectRef, root: Manifest, remedy: str, *, optional: bool = False) -> tuple[jsonpath.JsonPath, list[Any]]:
    path = jsonpath.parse(source.json_path)
    try:
        found = [value for value in path.find(root) if value is not None]
    except jsonpath.TooMuch as error:
        raise _bad_source_error(f"jsonPath: {error}") from None
    if not found and not optional:
        raise Blocked(Reason.PARAMETER_RESOLUTION_FAILED, f"the path finds nothing: {remedy}, or set a defaultValue")
    return path, found


def check_same_tenant(namespace: str, home: str, world: Tenancy) -> None:
    """Raise BadSource if the shared ServiceAccount would read a Secret of another tenant for a tenant's instance in `home`."""
    if not namespace or namespace == home:
        return
    theirs, ours = owning_tenant(namespace, world), owning_tenant(home, world)
    if not (theirs and ours) and (world.unknown or world.unclear):
        remedy = world.unknown or f"correct Tenant {', '.join(sorted(world.unclear))}"
        raise Unavailable(f"the tenant of namespace {namespace} is not known: {remedy}")
    if theirs and ours and theirs != ours:
        remedy = "read another namespace, or name a ServiceAccount that may read them in spec.serviceAccountRef"
        raise BadSource(
            Reason.PARAMETER_RESOLUTION_FAILED, f"the Secrets of namespace {namespace} belong to another tenant: {remedy}"
        )


def source_failure(name: str, source: KeyRef | ObjectRef, problem: Problem) -> Problem:
    """The problem of reading a parameter's source, with the reason and the message that the instance reports."""
    message = f'parameter "{name}": {place(source)}: {problem}'
    if isinstance(problem, Forbidden):
        if "cannot impersonate" in problem.message:  # the API server has no structured form of it
            return Forbidden(message, reason=Reason.IMPERSONATION_NOT_PERMITTED)
        return Forbidden(message, reason=Reason.PARAMETER_ACCESS_DENIED)
    if problem.reason is Reason.RENDER_FAILED:  # the sources are too large, and a default would prune their targets
        return BadSource(Reason.PARAMETER_RESOLUTION_FAILED, message)
    failure = problem.reworded(message) if isinstance(problem, Blocked | Invalid | Unavailable) else Unavailable(message)
    if failure.reason is not Reason.SELECTOR_MATCHED_ZERO:
        failure.reason = Reason.PARAMETER_RESOLUTION_FAILED
    return failure


def fallback_reason(problem: Problem) -> FallbackReason | None:
    """Why `defaultValue` replaces a source with this problem, or None if it must not.

    After an outage, the objects would change to the default and back. A default would also hide a mistake in the setup.
    """
    if isinstance(problem, Unavailable | BadSource) or problem.reason is Reason.IMPERSONATION_NOT_PERMITTED:
        return None
    if isinstance(problem, Forbidden):
        return FallbackReason.ACCESS_DENIED
    return FallbackReason.SOURCE_NOT_FOUND if isinstance(problem, SourceNotFound) else FallbackReason.RESOLUTION_FAILED


def place(source: KeyRef | ObjectRef) -> str:
    """The name of a source in messages."""
    name = f"{source.namespace}/{source.name}".strip("/")
    if isinstance(source, KeyRef):
        return f"key {source.key} of {source.kind} {name}"
    return f"{source.json_path} of {source.kind} {name}" if source.name else f"{source.json_path} of the list of {source.kind}"
