"""One rule of a Role or ClusterRole: the requests that it allows, and the other rules that it covers.

Source: https://kubernetes.io/docs/reference/access-authn-authz/rbac/ and the behaviour of the real server.
"""

from collections.abc import Iterator
from itertools import product

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.attributes import RequestAttributes
from copyhold.manager.embedded.auth.refusal import quoted_list

ALL = "*"


@value_class
class RbacRule:
    """One PolicyRule. Empty `names` matches every name. `urls` holds the nonResourceURLs."""

    verbs: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    resources: tuple[str, ...] = ()
    names: tuple[str, ...] = ()
    urls: tuple[str, ...] = ()

    @classmethod
    def of(cls, manifest: Manifest) -> RbacRule:
        """Parse one entry of a role's `rules`."""
        fields = ("verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs")
        return cls(*(tuple(manifest.get(field) or ()) for field in fields))

    def __str__(self) -> str:
        """Format the rule for an escalation error: `{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}`."""
        parts = (
            ("APIGroups", self.groups),
            ("Resources", self.resources),
            ("NonResourceURLs", self.urls),
            ("ResourceNames", self.names),
            ("Verbs", self.verbs),
        )
        return "{" + ", ".join(f"{name}:{quoted_list(values)}" for name, values in parts if values) + "}"

    def concerns(self, asked: RequestAttributes) -> bool:
        """Return True if the rule matches the request, ignoring resourceNames."""
        if not _has(self.verbs, asked.verb):
            return False
        if asked.path:
            return any(_covers_path(url, asked.path) for url in self.urls)
        return _has(self.groups, asked.group) and self._has_resource(asked.resource, asked.subresource)

    def allows(self, asked: RequestAttributes) -> bool:
        """Return True if the rule allows the request. A rule with resourceNames never allows a request without a name."""
        return self.concerns(asked) and (bool(asked.path) or not self.names or asked.name in self.names)

    def _has_resource(self, resource: str, subresource: str) -> bool:
        if not subresource:
            return _has(self.resources, resource)
        return _has(self.resources, f"{resource}/{subresource}") or f"*/{subresource}" in self.resources

    def parts(self) -> Iterator[RbacRule]:
        """Split the rule into rules with one verb, one resource and at most one name each."""
        for group, resource, verb in product(self.groups, self.resources, self.verbs):
            for name in self.names or (None,):
                yield RbacRule((verb,), (group,), (resource,), () if name is None else (name,))
        for url, verb in product(self.urls, self.verbs):
            yield RbacRule((verb,), urls=(url,))

    def covers(self, part: RbacRule) -> bool:
        """Return True if this rule allows everything that `part` allows. `part` comes from `parts`."""
        return (
            _has_all(self.verbs, part.verbs)
            and _has_all(self.groups, part.groups)
            and all(self._covers_resource(resource) for resource in part.resources)
            and (not self.names or (bool(part.names) and set(part.names) <= set(self.names)))
            and all(any(_covers_path(own, url) for own in self.urls) for url in part.urls)
        )

    def _covers_resource(self, resource: str) -> bool:
        if _has(self.resources, resource):
            return True
        _, slash, subresource = resource.partition("/")
        return bool(slash) and f"*/{subresource}" in self.resources


def _has(values: tuple[str, ...], value: str) -> bool:
    return value in values or ALL in values


def _has_all(values: tuple[str, ...], wanted: tuple[str, ...]) -> bool:
    return ALL in values or all(value in values for value in wanted)


def _covers_path(own: str, path: str) -> bool:
    return own == path or (own.endswith(ALL) and path.startswith(own.rstrip(ALL)))
