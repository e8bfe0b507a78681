"""Looks up the parameter objects that a binding passes to its policy, by name or by selector."""

from collections.abc import Callable

from copyhold.apis.meta import Manifest, split_api_version
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.policies.matching import labels, selector
from copyhold.manager.apimachinery.policies.request import VersionedKind
from copyhold.manager.embedded.auth.objects import Objects
from copyhold.manager.embedded.storage.registry import place_of
from copyhold.manager.embedded.storage.store import StoreKey

Kinds = Callable[[str, str, str], Served | None]
"""Looks up a served kind by group, version and kind."""


class Misconfigured(Exception):
    """A policy or binding cannot be evaluated. The message says why."""


@value_class
class Params:
    """Finds parameters among the stored objects."""

    objects: Objects
    kinds: Kinds

    def kind(self, param_kind: Manifest) -> Served:
        """Return the served kind of a policy's paramKind. Raises Misconfigured if it is not served."""
        group, version = split_api_version(param_kind["apiVersion"])
        served = self.kinds(group, version, param_kind["kind"])
        if served is None:
            named = VersionedKind(group, version, param_kind["kind"])
            raise Misconfigured(f"failed to find resource referenced by paramKind: '{named}'")
        return served

    def found(self, served: Served | None, reference: Manifest | None, namespace: str) -> list[Manifest | None]:
        """Return the parameters of a binding for a request in `namespace`. Raises Misconfigured.

        `[None]` means that the policy is evaluated without parameters. An empty list means that it is skipped.
        """
        if served is None or reference is None:
            return [None]
        home = self._namespace(served, reference, namespace)
        if name := reference.get("name"):
            named = self.objects.read(StoreKey(place_of(served), home, name))
            found = [] if named is None else [named]
        else:
            wanted = selector(reference.get("selector"))
            stored = self.objects.manifests(place_of(served), home)
            found = [each for each in stored if wanted.matches(labels(each))]
        if not found and reference.get("parameterNotFoundAction") == "Deny":
            raise Misconfigured("no params found for policy binding with `Deny` parameterNotFoundAction")
        return [{**each, "apiVersion": served.api_version} for each in found]

    def _namespace(self, served: Served, reference: Manifest, namespace: str) -> str:
        given: str = reference.get("namespace") or ""
        if not served.namespaced:
            if given:
                raise Misconfigured("paramRef.namespace must not be provided for a cluster-scoped `paramKind`")
            return ""
        if not given and not namespace:
            raise Misconfigured("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources")
        return given or namespace
