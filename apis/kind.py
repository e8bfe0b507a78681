"""Parent, and the registry of kinds. The modules that define a kind import `kind_definition.py` instead."""

import importlib
import pkgutil
from collections.abc import Mapping
from functools import cache
from typing import Any

from copyhold.apis.intent import Family, Intent
from copyhold.apis.kind_definition import UNOBSERVED
from copyhold.apis.kind_definition import Kind as Kind
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.traits import Traits
from copyhold.apis.values import value_class


@value_class
class Parent:
    """An object that manages targets, as it was read from the API server."""

    kind: Kind
    object: Manifest

    @classmethod
    def named(cls, kind: Kind, namespace: str, name: str, uid: str = "") -> Parent:
        """A parent that has only its identity, and may not exist. A cluster-scoped kind ignores the namespace."""
        metadata = {"name": name, "namespace": namespace if kind.namespaced else "", "uid": uid}
        stated = {field: value for field, value in metadata.items() if value}
        return cls(kind, {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": stated})

    @property
    def _metadata(self) -> Mapping[str, Any]:
        return self.object.get("metadata") or {}

    @property
    def traits(self) -> Traits:
        """How its kind behaves."""
        return self.kind.traits

    @property
    def is_local(self) -> bool:
        """Whether a tenant can write it, so that the platform's parents take precedence over it."""
        kind = self.kind
        if not kind.namespaced or not kind.traits.in_controller:
            return False
        return kind.of_platform is None or not kind.of_platform(self.object)

    @property
    def ref(self) -> Ref:
        """A reference to this object, in the storage version of its kind."""
        return Ref(self.kind.group, self.kind.version, self.kind.kind, self.namespace, self.name)

    @property
    def name(self) -> str:
        """`metadata.name`."""
        return self._metadata.get("name") or ""

    @property
    def namespace(self) -> str:
        """`metadata.namespace`; empty for cluster-scoped kinds."""
        return (self._metadata.get("namespace") or "") if self.kind.namespaced else ""

    @property
    def uid(self) -> str:
        """`metadata.uid`; empty before a server has stored the object."""
        return self._metadata.get("uid") or ""

    @property
    def generation(self) -> int:
        """`metadata.generation`; 0 before a server has stored the object."""
        return self._metadata.get("generation") or 0

    @property
    def resource_version(self) -> str:
        """`metadata.resourceVersion`."""
        return self._metadata.get("resourceVersion") or ""

    @property
    def labels(self) -> Mapping[str, str]:
        """`metadata.labels`, empty when there are none."""
        return self._metadata.get("labels") or {}

    @property
    def annotations(self) -> Mapping[str, str]:
        """`metadata.annotations`, empty when there are none."""
        return self._metadata.get("annotations") or {}

    @property
    def finalizers(self) -> tuple[str, ...]:
        """`metadata.finalizers`."""
        return tuple(self._metadata.get("finalizers") or ())

    @property
    def deleting(self) -> bool:
        """Whether `metadata.deletionTimestamp` is set."""
        return bool(self._metadata.get("deletionTimestamp"))

    @property
    def status(self) -> Manifest:
        """The status as it was written, without the CRD's default; empty when there is none."""
        status: Manifest = self.object.get("status") or {}
        if status.get("observedGeneration") == UNOBSERVED:
            return {name: value for name, value in status.items() if name != "observedGeneration"}
        return status

    @property
    def cordoned(self) -> bool:
        """Whether `spec.cordoned` is set, even if the rest of the spec is invalid."""
        spec = self.object.get("spec")
        return isinstance(spec, dict) and spec.get("cordoned") is True

    @property
    def is_paused(self) -> bool:
        """Whether a cordon stops all writes. It does not stop the deletion of the parent."""
        return self.cordoned and not self.deleting

    @property
    def template(self) -> Ref | None:
        """The Template that it refers to, even if the rest of the spec is invalid."""
        return self.kind.template(self.object) if self.kind.template is not None else None

    @property
    def manager(self) -> str:
        """The name under which it owns targets: its field manager, unless its kind shares one (`policy.ssa.ownership`)."""
        return f"{self.kind.manager_prefix}/{self.uid}"

    @property
    def argument(self) -> str:
        """Its name in a command, or "" for an owner of the Python library."""
        return self.kind.argument(self.object)

    def __str__(self) -> str:
        return self.kind.title(self.object)

    def intent(self) -> Intent:
        """The parent's desired state. Raises Invalid if its spec is invalid."""
        if self.kind.lower is None:
            raise Invalid(Reason.INVALID, f"{self}: this kind manages no objects: name a parent, such as a TenantResource")
        return self.kind.lower(self.kind.parse(self.object), self.object)


NATIVE = frozenset({Family.NATIVE})
"""The API group that is always enabled."""

EVERY = frozenset(Family)
"""All API groups."""


@cache
def _registered() -> tuple[Kind, ...]:
    from copyhold.apis import copyhold, optional_kinds  # at first use, because the models load slowly

    modules = (importlib.import_module(each.name) for each in pkgutil.iter_modules(copyhold.__path__, "copyhold.apis.copyhold."))
    found = [*(module.KIND for module in modules if hasattr(module, "KIND")), *optional_kinds.KINDS]
    return tuple(sorted(found, key=lambda kind: (kind.group, kind.plural)))


@cache
def kinds(families: frozenset[Family] = NATIVE) -> tuple[Kind, ...]:
    """The kinds of these API groups, ordered by group and plural."""
    return tuple(kind for kind in _registered() if kind.family in families)


def parents(families: frozenset[Family] = NATIVE) -> tuple[Kind, ...]:
    """The kinds of these API groups whose objects are parents."""
    return tuple(kind for kind in kinds(families) if kind.is_parent)


def find(group: str, kind: str) -> Kind | None:
    """The kind with this group and name, or None if Copyhold does not serve it."""
    return next((ours for ours in _registered() if (ours.group, ours.kind) == (group, kind)), None)
