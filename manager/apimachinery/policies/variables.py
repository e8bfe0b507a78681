"""Declares the variables that policy expressions can use, and builds their values for one request."""

from collections.abc import Callable, Mapping
from typing import Any, Protocol

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.attributes import ACCOUNT_PREFIX, AuthDecision, RequestAttributes, User
from copyhold.manager.apimachinery.policies.matching import Matched
from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from copyhold.manager.apimachinery.policies.structures import NAMESPACE, REQUEST
from copyhold.policy.cel.ext import authorizer as cel
from copyhold.policy.cel.types import DYN, Type

_ALWAYS: Mapping[str, Type] = {"object": DYN, "oldObject": DYN, "request": REQUEST, "namespaceObject": NAMESPACE}
_AUTHORIZER = {"authorizer": cel.AUTHORIZER, "authorizer.requestResource": cel.RESOURCE_CHECK}


class AccessChecker(Protocol):
    """An authorizer."""

    def decide(self, asked: RequestAttributes) -> AuthDecision:
        """Decide whether the request is allowed."""


def declared(*, params: bool, authorizer: bool) -> dict[str, Type]:
    """Return the types of the built-in variables, without the policy's own."""
    return {**_ALWAYS, **({"params": DYN} if params else {}), **(_AUTHORIZER if authorizer else {})}


def values(request: AdmissionRequest, matched: Matched, params: Manifest | None, namespace: Manifest | None) -> dict[str, Any]:
    """The variables of one request as a policy sees it."""
    kind = matched.kind
    return {
        "object": in_version(request.object, request, kind.version),
        "oldObject": in_version(request.old, request, kind.version),
        "request": request.shown(matched.resource, kind),
        "namespaceObject": None if namespace is None else shown_namespace(namespace),
        "params": params,
    }


def questions(request: AdmissionRequest, authorizer: AccessChecker) -> dict[str, Any]:
    """Return the authorizer variables for the requesting user."""
    check = _check(request.user, authorizer)
    about = cel.request_resource(
        check,
        group=request.resource.group,
        resource=request.resource.plural,
        subresource=request.subresource,
        namespace=request.namespace,
        name=request.name,
    )
    return {"authorizer": cel.Authorizer(check), "authorizer.requestResource": about}


def _check(user: User, authorizer: AccessChecker) -> Callable[[cel.Attributes], tuple[bool, str]]:
    def check(asked: cel.Attributes) -> tuple[bool, str]:
        decision = authorizer.decide(
            RequestAttributes(
                user if asked.account is None else _account(*asked.account),
                asked.verb,
                asked.group,
                "*",
                asked.resource,
                asked.subresource,
                asked.namespace,
                asked.name,
                asked.path,
            )
        )
        return decision.allowed, decision.reason

    return check


def _account(namespace: str, name: str) -> User:
    """Return the user for a ServiceAccount that an expression checks. It is not in `system:authenticated`."""
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{namespace}")
    return User(f"{ACCOUNT_PREFIX}{namespace}:{name}", groups=groups)


def in_version(manifest: Manifest | None, request: AdmissionRequest, version: str) -> Manifest | None:
    """The object in the version that the policy matched. All versions have the same shape here."""
    if manifest is None or version == request.kind.version:
        return manifest
    group = request.kind.group
    return {**manifest, "apiVersion": f"{group}/{version}" if group else version}


_SHOWN = (
    "name", "generateName", "namespace", "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
    "deletionGracePeriodSeconds", "labels", "annotations", "finalizers",
)  # fmt: skip


def shown_namespace(namespace: Manifest) -> Manifest:
    """The variable `namespaceObject`: without managed fields and owner references."""
    metadata = namespace["metadata"]
    return {
        "metadata": {name: metadata[name] for name in _SHOWN if name in metadata},
        "spec": namespace.get("spec", {}),
        "status": namespace.get("status", {}),
    }
