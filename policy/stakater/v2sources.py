"""Extracts the value of a v2 parameter from the objects that were read, and decides which failures a default replaces."""

from collections.abc import Iterable
from typing import Any

from apis.intent import KeyRef, ObjectRef
from apis.meta import Manifest
from apis.problems import Blocked, Forbidden, Invalid, Problem, Unavailable
from apis.reasons import Reason
from apis.stakater.v2status import FallbackReason
from policy.kube import jsonpath
from policy.tenancy import terminating


class SourceNotFound(Blocked):
    """The object that a parameter names does not exist."""


class BadSelector(Invalid):
    """`namespaceSelector` does not fit the other fields of its source."""


def check_selector(source: ObjectRef, *, namespaced: bool = True) -> None:
    """Raise BadSelector unless the source lists a namespaced kind, or has no `namespaceSelector`."""
    faults = (
        (source.name, "name: remove one of them"),
        (source.namespace, "namespace: remove one of them"),
        (not namespaced, "a cluster-scoped kind: remove it, and filter in jsonPath or in the template"),
    )
    for present, fault in faults:
        if present and source.namespaces is not None:
            raise BadSelector(Reason.PARAMETER_RESOLUTION_FAILED, f"objectFieldRef.namespaceSelector cannot be used with {fault}")


def selected(source: ObjectRef, matching: Iterable[Manifest]) -> list[str]:
    """The sorted names of the matching namespaces that are not terminating. Raises Blocked if there are none."""
    names = sorted(namespace["metadata"]["name"] for namespace in matching if not terminating(namespace))
    if not names:
        message = f"no namespace matches namespaceSelector {source.namespaces}: label a namespace, or set a defaultValue"
        raise Blocked(Reason.SELECTOR_MATCHED_ZERO, message)
    return names


def value_of_object(source: ObjectRef, manifest: Manifest) -> Any:
    """The match of the path in one object, or a list if there are several. Raises Blocked if there is none, and Invalid."""
    _, found = _matches(source, manifest, "correct it")
    return found[0] if len(found) == 1 else found


def value_of_list(source: ObjectRef, items: list[Manifest]) -> list[Any]:
    """The matches of the path in a list of objects, or the list that a path such as `.items` names. Raises Blocked, Invalid."""
    root = {"apiVersion": source.api_version, "kind": f"{source.kind}List", "items": items}
    path, found = _matches(source, root, "correct it, use .items for a list that may be empty")
    return found[0] if not path.many and isinstance(found[0], list) else found


def _matches(source: ObjectRef, root: Manifest, remedy: str) -> tuple[jsonpath.JsonPath, list[Any]]:
    try:
        path = jsonpath.parse(source.json_path)
        found = [value for value in path.find(root) if value is not None]
    except (jsonpath.BadPath, jsonpath.TooMuch) as error:
        raise Invalid(Reason.PARAMETER_RESOLUTION_FAILED, f"objectFieldRef.jsonPath: {error}") from None
    if not found:
        raise Blocked(Reason.PARAMETER_RESOLUTION_FAILED, f"the path finds nothing: {remedy}, or set a defaultValue")
    return path, found


def source_failure(name: str, source: KeyRef | ObjectRef, problem: Problem) -> Problem:
    """The problem of reading a parameter's source, with the reason and the message that the instance reports."""
    message = f'parameter "{name}": {place(source)}: {problem}'
    if isinstance(problem, Forbidden):
        if "cannot impersonate" in problem.message:  # the API server has no structured form of it
            remedy = "grant the controller the verb impersonate on the ServiceAccount"
            return Forbidden(f"{message}: {remedy}", reason=Reason.IMPERSONATION_NOT_PERMITTED)
        return Forbidden(message, reason=Reason.PARAMETER_ACCESS_DENIED)
    failure = problem.reworded(message) if isinstance(problem, Blocked | Invalid | Unavailable) else Unavailable(message)
    if failure.reason is not Reason.SELECTOR_MATCHED_ZERO:
        failure.reason = Reason.PARAMETER_RESOLUTION_FAILED
    return failure


def fallback_reason(problem: Problem) -> FallbackReason | None:
    """Why `defaultValue` replaces a source with this problem, or None if it must not.

    After an outage, the objects would change to the default and back. A default would also hide a mistake in the setup.
    """
    if isinstance(problem, Unavailable | BadSelector) or problem.reason is Reason.IMPERSONATION_NOT_PERMITTED:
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
