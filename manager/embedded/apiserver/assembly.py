"""Builds an API server from its components. No other module knows all of them."""

from collections.abc import Callable, Iterable, Mapping
from datetime import datetime

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.crd.published import openapi_of
from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.meta.attributes import RequestAttributes, User
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.policies.request import Operation, VersionedKind, VersionedResource
from copyhold.manager.apimachinery.strategy import Strategy
from copyhold.manager.embedded.apiserver.admission import CREATE, Admission, Attempt
from copyhold.manager.embedded.apiserver.defining import strategy_of
from copyhold.manager.embedded.apiserver.discovery import DiscoveryDocuments
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.apiserver.subresources import scale_of
from copyhold.manager.embedded.auth.authenticate import Authenticator
from copyhold.manager.embedded.auth.escalation import check_escalation
from copyhold.manager.embedded.auth.rbac import RbacAuthorizer
from copyhold.manager.embedded.auth.reviews import Reviews
from copyhold.manager.embedded.auth.tokens import Tokens
from copyhold.manager.embedded.policies import AdmissionRequest, Policies
from copyhold.manager.embedded.storage.registry import Registry
from copyhold.manager.embedded.storage.store import Store, StoreKey
from copyhold.manager.embedded.storage.target import Target
from copyhold.manager.embedded.webhooks import Webhooks

CRDS = "customresourcedefinitions.apiextensions.k8s.io"
_VERBS = {"CREATE": "create", "UPDATE": "update", "DELETE": "delete"}


def assemble(store: Store, *, users: Mapping[str, User], key: bytes, clock: Callable[[], datetime]) -> ApiServer:
    """Build a server on a store.

    `users` maps static tokens to their users. `key` (32 bytes) signs ServiceAccount tokens.
    """
    registry = Registry(openapi.builtin())
    authorizer = RbacAuthorizer(store)
    tokens = Tokens(key, store, clock)
    authenticator = Authenticator(users, tokens)
    policies = Policies(store, registry.of_kind, authorizer)
    webhooks = Webhooks(store, authorizer)

    def escalate(attempt: Attempt) -> list[str]:
        if attempt.target.served.group == "rbac.authorization.k8s.io" and attempt.new is not None:
            check_escalation(_request_attributes(attempt), attempt.new, attempt.old, authorizer)
        return []

    def may_create(attempt: Attempt) -> list[str]:
        # An update or apply that creates the object also needs the `create` permission.
        if attempt.operation == CREATE and attempt.options.get("kind") != "CreateOptions":
            authorizer.require(_request_attributes(attempt))
        return []

    def judge(attempt: Attempt) -> list[str]:
        return policies.admit(_request(attempt, registry))

    def call(attempt: Attempt) -> list[str]:
        return webhooks.admit(_request(attempt, registry)) if webhooks.present else []

    def shape(attempt: Attempt) -> tuple[Manifest, list[str]]:
        new = attempt.new or {}
        if not webhooks.present or attempt.target.subresource in _SUBRESOURCE_KINDS:
            return new, []
        made, warnings = webhooks.mutate(_request(attempt, registry))
        return made or new, warnings

    return ApiServer(
        store=store,
        registry=registry,
        discovery=DiscoveryDocuments(registry, lambda served: _document(store, served)),
        authenticator=authenticator,
        authorizer=authorizer,
        reviews=Reviews(authorizer, authenticator, tokens, store, clock),
        admission=Admission(store, guards=(escalate,), judges=(may_create, judge, call), shaper=shape),
        strategy=_Strategies(registry).of,
        clock=clock,
        webhooks=webhooks,
    )


class _Strategies:
    """A cache of the strategy of each served kind."""

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        self._version = registry.version
        self._made: dict[tuple[str, str, str], Strategy] = {}

    def of(self, served: Served) -> Strategy:
        """Return the strategy of a kind."""
        if self._version != self._registry.version:
            self._version = self._registry.version
            self._made.clear()
        place = served.group, served.version, served.plural
        if place not in self._made:
            self._made[place] = strategy_of(served)
        return self._made[place]


def _request_attributes(attempt: Attempt) -> RequestAttributes:
    target = attempt.target
    served = target.served
    # A POST has no name in its path. An apply or a PUT that creates the object has one.
    name = "" if attempt.options.get("kind") == "CreateOptions" else target.name
    return RequestAttributes(
        attempt.user,
        _VERBS[attempt.operation],
        served.group,
        served.version,
        served.plural,
        target.subresource,
        target.namespace,
        name,
    )


_SUBRESOURCE_KINDS = {
    "scale": VersionedKind("autoscaling", "v1", "Scale"),
    "eviction": VersionedKind("policy", "v1", "Eviction"),
    "token": VersionedKind("authentication.k8s.io", "v1", "TokenRequest"),
}


def _kind(attempt: Attempt) -> VersionedKind:
    served = attempt.target.served
    return _SUBRESOURCE_KINDS.get(attempt.target.subresource) or VersionedKind(served.group, served.version, served.kind)


def _request(attempt: Attempt, registry: Registry) -> AdmissionRequest:
    target = attempt.target
    served = target.served
    namespace = target.name if target.key.resource == "namespaces" else target.namespace
    return AdmissionRequest(
        operation=Operation(attempt.operation),
        kind=_kind(attempt),
        resource=VersionedResource(served.group, served.version, served.plural),
        user=attempt.user,
        object=_admission_object(attempt.new, target),
        old=_admission_object(attempt.old, target),
        name=target.name,
        namespace=namespace,
        subresource=target.subresource,
        options=attempt.options,
        dry_run=attempt.dry_run,
        others=_other_versions(served, registry) if target.subresource not in _SUBRESOURCE_KINDS else {},
    )


def _admission_object(state: Manifest | None, target: Target) -> Manifest | None:
    """Return the object that admission receives. For the `scale` subresource, that is a Scale."""
    return scale_of(state, target.served) if state is not None and target.subresource == "scale" else state


def _other_versions(served: Served, registry: Registry) -> dict[VersionedResource, VersionedKind]:
    """Return the other versions of a resource. A policy that names one of them can match too."""
    if not served.custom:
        return {}
    same = (each for each in registry if each.definition == served.definition and each.version != served.version)
    return {
        VersionedResource(each.group, each.version, each.plural): VersionedKind(each.group, each.version, each.kind)
        for each in same
    }


def _document(store: Store, served: Iterable[Served]) -> Manifest:
    """Build the OpenAPI document of a custom group version, by merging the documents of its CRDs."""
    whole: Manifest = {}
    for each in served:
        definition = store.read(StoreKey(CRDS, "", each.definition))
        if definition is not None:
            part = openapi_of(definition, each.version)
            whole = _merge(whole, part)
    return whole


def _merge(whole: Manifest, part: Manifest) -> Manifest:
    """Merge two documents recursively. Values that are not maps are assumed to be equal in both."""
    if not whole:
        return part
    merged = dict(whole)
    for key, value in part.items():
        known = merged.get(key)
        merged[key] = _merge(known, value) if isinstance(known, dict) and isinstance(value, dict) else value
    return merged
