"""Kind, Parent, and the registry of kinds. A module in `apis.copyhold` registers a kind by defining `KIND`."""

import importlib
import pkgutil
from collections.abc import Callable, Mapping
from dataclasses import field, replace
from functools import cache
from typing import Any

from pydantic import ValidationError

from apis.intent import Family, Intent
from apis.invalid import explain
from apis.meta import FINALIZER, GROUP, Manifest, Model, Ref
from apis.problems import Invalid
from apis.reasons import Reason
from apis.traits import Traits, traits_of
from apis.values import value_class

# The fields that are not validated. Only the controller writes `status`, and it must not make a spec invalid.
_NOT_SPECIFIED = frozenset({"apiVersion", "kind", "metadata", "status"})

UNOBSERVED = -1
"""The CRDs' default of `status.observedGeneration`. Without that field, kstatus would count a new object as healthy."""


@value_class
class Column:
    """One column of `kubectl get`. `path` is a JSONPath; a priority above 0 is shown only with `-o wide`."""

    name: str
    path: str
    type: str = "string"
    priority: int = 0


AGE = Column("Age", ".metadata.creationTimestamp", "date")


def condition_column(name: str, field: str, type_: str = "Ready") -> Column:
    """A column that shows one field (`status`, `message` ...) of the condition `type_`."""
    return Column(name, f'.status.conditions[?(@.type=="{type_}")].{field}')


MESSAGE = replace(condition_column("Message", "message"), priority=1)
"""The whole Ready message. It can be long, so only `-o wide` shows it."""


@value_class
class Kind:
    """A kind that Copyhold serves: its CRD, and how its objects are converted to an Intent."""

    group: str
    version: str
    kind: str
    plural: str
    singular: str
    namespaced: bool
    model: type[Model]  # the top-level fields except apiVersion, kind and metadata
    short_names: tuple[str, ...] = ()
    sharing_group: str = ""  # parents with the same value may share a target that one of them created
    family: Family = Family.NATIVE
    finalizer: str = FINALIZER  # added to a parent before its first write
    field_manager: str = GROUP  # the prefix of its parents' field managers
    lower: Callable[[Any, Manifest], Intent] | None = None  # converts the model and the object; None: not a parent
    template: Callable[[Manifest], Ref | None] | None = None  # reads the Template reference of an object
    of_platform: Callable[[Manifest], bool] | None = None  # whether a namespaced parent has its targets from the platform
    gated: bool = False  # grants temporary access: the intent depends on the status
    columns: tuple[Column, ...] = (AGE,)
    status: bool = True
    prune_budget: bool = True  # whether the delete budget limits its removals
    target_finalizer: str = ""  # a finalizer that its targets carry
    selectable: tuple[str, ...] = ()  # JSONPaths for `--field-selector`, on servers that support them
    library: bool = False  # the kind of an owner of the Python library; the controller does not serve it
    origins: bool = True  # False if admission would refuse the origin annotation on its targets
    traits: Traits = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        native = self.family is Family.NATIVE
        traits = traits_of(
            temporary=self.gated, library=self.library, target_finalizer=bool(self.target_finalizer), native=native
        )
        object.__setattr__(self, "traits", traits)

    def is_called(self, word: str) -> bool:
        """Whether a word on a command line names this kind, such as `gtr` or `globaltenantresources.copyhold.dev`."""
        names = self.kind.lower(), self.singular, self.plural, str(self).lower(), self.crd_name, *self.short_names
        return word.lower() in names

    @property
    def api_version(self) -> str:
        """`copyhold.dev/v1alpha1`."""
        return f"{self.group}/{self.version}"

    @property
    def crd_name(self) -> str:
        """The name of its CustomResourceDefinition."""
        return f"{self.plural}.{self.group}"

    @property
    def manager_prefix(self) -> str:
        """`Parent.manager` without the UID."""
        return f"{self.field_manager}/{self.kind.lower()}"

    def __str__(self) -> str:
        return f"{self.kind}.{self.group}"

    def title(self, manifest: Manifest) -> str:
        """The name of an object in messages: `GlobalTenantResource baseline`, `TenantResource solar-dev/quota`."""
        ref = Ref.of(manifest)
        return f"{self.kind} {ref.namespace}/{ref.name}" if self.namespaced and ref.namespace else f"{self.kind} {ref.name}"

    def argument(self, manifest: Manifest) -> str:
        """The name of an object in a command, such as `tr/solar-dev/quota`. No command can name a library's owner."""
        if self.library:
            return ""
        ref = Ref.of(manifest)
        word = self.short_names[0] if self.short_names else str(self).lower()
        return f"{word}/{ref.namespace}/{ref.name}" if self.namespaced and ref.namespace else f"{word}/{ref.name}"

    def parse(self, manifest: Manifest) -> Any:
        """Parse an object into the kind's model. Raises Invalid, which names every wrong field and its remedy."""
        fields = {key: value for key, value in manifest.items() if key not in _NOT_SPECIFIED}
        try:
            return self.model.model_validate(fields)
        except ValidationError as error:
            raise Invalid(Reason.INVALID, explain(self.title(manifest), error, self.model)) from error


@value_class
class Parent:
    """An object that manages targets, as it was read from the API server."""

    kind: Kind
    object: Manifest

    @classmethod
    def named(cls, kind: Kind, namespace: str, name: str, uid: str = "") -> "Parent":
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
    from apis import copyhold, optional_kinds  # they import this module

    modules = (importlib.import_module(each.name) for each in pkgutil.iter_modules(copyhold.__path__, "apis.copyhold."))
    found = [*(module.KIND for module in modules if hasattr(module, "KIND")), *optional_kinds.KINDS]
    return tuple(sorted(found, key=lambda kind: (kind.group, kind.plural)))


@cache
def kinds(families: frozenset[Family] = NATIVE) -> tuple[Kind, ...]:
    """The kinds of these API groups, ordered by group and plural."""
    return tuple(kind for kind in _registered() if kind.family in families)


def parents(families: frozenset[Family] = NATIVE) -> tuple[Kind, ...]:
    """The kinds of these API groups whose objects are parents."""
    return tuple(kind for kind in kinds(families) if kind.lower is not None)


def find(group: str, kind: str) -> Kind | None:
    """The kind with this group and name, or None if Copyhold does not serve it."""
    return next((ours for ours in _registered() if (ours.group, ours.kind) == (group, kind)), None)
