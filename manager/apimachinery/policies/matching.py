"""Matches a request against the rules, names and selectors of a policy or binding, before any CEL is evaluated."""

from collections.abc import Callable, Mapping, Sequence

from copyhold.apis.meta import Manifest
from copyhold.apis.selector import Selector
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.label_selector import from_manifest
from copyhold.manager.apimachinery.policies.request import AdmissionRequest, Operation, VersionedKind, VersionedResource

ALL = "*"
Labels = Mapping[str, str]
NamespaceLabels = Callable[[str], Labels]
"""The labels of a stored namespace. Raises StatusError 404."""


@value_class
class Matched:
    """The resource and kind, in the version that a policy matched."""

    resource: VersionedResource
    kind: VersionedKind


@value_class
class MatchRule:
    """One `NamedRuleWithOperations`. Resources are pairs of plural and subresource, either of which may be `*`."""

    operations: frozenset[str]
    groups: frozenset[str]
    versions: frozenset[str]
    resources: tuple[tuple[str, str], ...]
    scope: str
    names: frozenset[str]

    @classmethod
    def of(cls, manifest: Manifest) -> MatchRule:
        """Read one rule."""
        resources = (each.partition("/") for each in manifest.get("resources") or ())
        return cls(
            operations=frozenset(manifest.get("operations") or ()),
            groups=frozenset(manifest.get("apiGroups") or ()),
            versions=frozenset(manifest.get("apiVersions") or ()),
            resources=tuple((plural, subresource) for plural, _, subresource in resources),
            scope=manifest.get("scope") or ALL,
            names=frozenset(manifest.get("resourceNames") or ()),
        )

    def concerns(self, operation: Operation, resource: VersionedResource, subresource: str) -> bool:
        """Return True if the rule matches the operation and the resource, regardless of scope and name."""
        return (
            _has(self.operations, operation)
            and _has(self.groups, resource.group)
            and _has(self.versions, resource.version)
            and any(plural in (ALL, resource.plural) and below in (ALL, subresource) for plural, below in self.resources)
        )

    def fits(self, request: AdmissionRequest) -> bool:
        """Return True if the rule matches the scope and the name of the request."""
        clustered = request.of_namespaces or not request.namespace
        in_scope = self.scope == ALL or clustered == (self.scope == "Cluster")
        return in_scope and (not self.names or request.name in self.names)


def _has(values: frozenset[str], value: str) -> bool:
    return value in values or ALL in values


@value_class
class Constraints:
    """The `matchConstraints` of a policy, or the `matchResources` of a binding. Without rules, every resource matches."""

    rules: tuple[MatchRule, ...]
    excluded: tuple[MatchRule, ...]
    namespaces: Selector
    objects: Selector
    equivalent: bool

    @classmethod
    def of(cls, manifest: Manifest) -> Constraints:
        """Parse the constraints. Raises ValueError for an unknown selector operator."""
        return cls(
            rules=tuple(map(MatchRule.of, manifest.get("resourceRules") or ())),
            excluded=tuple(map(MatchRule.of, manifest.get("excludeResourceRules") or ())),
            namespaces=selector(manifest.get("namespaceSelector")),
            objects=selector(manifest.get("objectSelector")),
            equivalent=manifest.get("matchPolicy", "Equivalent") == "Equivalent",
        )

    def concern(self, operation: Operation, resources: Sequence[VersionedResource], subresource: str) -> bool:
        """Return True if such a request could match. `resources` are the requested version, then the other versions."""
        if not self.rules:
            return True
        seen = resources if self.equivalent else resources[:1]
        return any(rule.concerns(operation, resource, subresource) for rule in self.rules for resource in seen)

    def match(self, request: AdmissionRequest, labels_of: NamespaceLabels) -> Matched | None:
        """Return the matched version of the request, or None if the constraints do not match.

        Raises StatusError 404 if the namespace's labels are needed and the namespace does not exist.
        """
        if not self._selects_object(request):
            return None
        if self._rule(self.excluded, request) is not None:
            return None
        matched = Matched(request.resource, request.kind) if not self.rules else self._rule(self.rules, request)
        # Check the namespace last, because a missing namespace is an error only if the rules match.
        return matched if matched is not None and self._selects_namespace(request, labels_of) else None

    def _rule(self, rules: tuple[MatchRule, ...], request: AdmissionRequest) -> Matched | None:
        own = request.resource
        for rule in rules:
            if rule.concerns(request.operation, own, request.subresource) and rule.fits(request):
                return Matched(own, request.kind)
        for rule in rules if self.equivalent else ():
            for resource, kind in request.others.items():
                if rule.concerns(request.operation, resource, request.subresource) and rule.fits(request):
                    return Matched(resource, kind)
        return None

    def _selects_object(self, request: AdmissionRequest) -> bool:
        if not self.objects.requirements:
            return True
        states = (request.object, request.old)
        return any(state is not None and self.objects.matches(labels(state)) for state in states)

    def _selects_namespace(self, request: AdmissionRequest, labels_of: NamespaceLabels) -> bool:
        if not self.namespaces.requirements:
            return True
        if request.of_namespaces and not request.subresource and request.operation in (Operation.CREATE, Operation.UPDATE):
            return request.object is not None and self.namespaces.matches(labels(request.object))
        # A namespace selector never excludes a cluster-scoped object.
        return not request.namespace or self.namespaces.matches(labels_of(request.namespace))


def labels(manifest: Manifest) -> Labels:
    """The labels of an object."""
    found: Labels = (manifest.get("metadata") or {}).get("labels") or {}
    return found


def selector(manifest: Manifest | None) -> Selector:
    """Parse a `metav1.LabelSelector`. A missing selector matches everything."""
    return from_manifest(manifest or {})
