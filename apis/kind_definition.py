"""Kind, which describes one CRD. A module in `apis.copyhold` registers a kind by defining `KIND`."""

from collections.abc import Callable
from dataclasses import field, replace
from typing import Any

from pydantic import ValidationError

from copyhold.apis.intent import Family, Intent
from copyhold.apis.invalid import explain
from copyhold.apis.meta import FINALIZER, GROUP, Manifest, Model, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.traits import Traits, traits_of
from copyhold.apis.values import value_class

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
    required: bool = True  # whether the controller refuses to start without its CRD
    prune_budget: bool = True  # whether the delete budget limits its removals
    target_finalizer: str = ""  # a finalizer that its targets carry
    selectable: tuple[str, ...] = ()  # JSONPaths for `--field-selector`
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
    def is_parent(self) -> bool:
        """Whether its objects manage targets. Tenants, templates and TargetRecords do not."""
        return self.lower is not None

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
