"""The kinds of Template Operator's API groups. Their models in `apis.stakater` are imported at first use.

A controller needs these facts even about a disabled API group, to recognize the targets of its instances.
"""

from collections.abc import Callable
from dataclasses import field, replace
from functools import cache
from pkgutil import resolve_name
from typing import Any

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.instance_keys import V2 as V2
from copyhold.apis.intent import Family
from copyhold.apis.kind_definition import Column, Kind
from copyhold.apis.meta import Manifest, Model, Ref, text_at
from copyhold.apis.values import value_class

V1 = "templates.stakater.com"
LEGACY = "tenantoperator.stakater.com"

VERSION = "v1alpha1"
"""The API version of the V1 and LEGACY groups."""
V2_VERSION = "v2alpha1"


@value_class
class OptionalKind(Kind):
    """A kind that imports its model when `model` is first read."""

    model: type[Model] = field(init=False, compare=False, repr=False)
    model_path: str = field(kw_only=True)  # `module:name` below `apis.stakater`

    def __getattr__(self, name: str) -> Any:
        if name != "model":
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}")
        return _load(self.model_path)


@cache
def _load(path: str) -> Any:
    return resolve_name(f"copyhold.apis.stakater.{path}")


def _function(path: str) -> Callable[..., Any]:
    """The function at `module:name` below `apis.stakater`, which is imported at its first call."""
    return lambda *arguments: _load(path)(*arguments)


def template_of(group: str) -> Callable[[Manifest], Ref | None]:
    """Return a function that maps a v1 or legacy instance to its Template, or to None if it names no Template."""

    def read(manifest: Manifest) -> Ref | None:
        name = text_at(manifest, "spec", "template")
        return Ref(group, VERSION, "Template", "", name) if name else None

    return read


_V1_KIN = "template"
"""An instance of v1 or of the legacy API group may share a target that an instance of either has created."""

_PHASE = Column("Phase", ".status.phase")

V1_TEMPLATE = OptionalKind(
    group=V1,
    version=VERSION,
    kind="Template",
    plural="templates",
    singular="template",
    namespaced=False,
    family=Family.V1,
    finalizer=f"{V1}/template",
    model_path="template:Template",
)
V1_INSTANCE = OptionalKind(
    group=V1,
    version=VERSION,
    kind="TemplateInstance",
    plural="templateinstances",
    singular="templateinstance",
    namespaced=True,
    sharing_group=_V1_KIN,
    family=Family.V1,
    prune_budget=False,
    finalizer=f"{V1}/ti",
    model_path="templateinstance:TemplateInstance",
    lower=_function("templateinstance:lower"),
    template=template_of(V1),
)
V1_CLUSTER_INSTANCE = OptionalKind(
    group=V1,
    version=VERSION,
    kind="ClusterTemplateInstance",
    plural="clustertemplateinstances",
    singular="clustertemplateinstance",
    namespaced=False,
    sharing_group=_V1_KIN,
    family=Family.V1,
    prune_budget=False,
    model_path="clustertemplateinstance:ClusterTemplateInstance",
    lower=_function("clustertemplateinstance:lower"),
    template=template_of(V1),
)

LEGACY_TEMPLATE = replace(V1_TEMPLATE, group=LEGACY, family=Family.LEGACY, finalizer=f"{LEGACY}/template")
LEGACY_INSTANCE = replace(
    V1_INSTANCE,
    group=LEGACY,
    family=Family.LEGACY,
    finalizer=f"{LEGACY}/ti",
    lower=_function("legacytemplateinstance:lower"),
    template=template_of(LEGACY),
)
LEGACY_GROUP_INSTANCE = replace(
    V1_CLUSTER_INSTANCE,
    group=LEGACY,
    kind="TemplateGroupInstance",
    plural="templategroupinstances",
    singular="templategroupinstance",
    family=Family.LEGACY,
    lower=_function("templategroupinstance:lower"),
    template=template_of(LEGACY),
)

V2_TEMPLATE = OptionalKind(
    group=V2,
    version=V2_VERSION,
    kind="Template",
    plural="templates",
    singular="template",
    namespaced=True,
    family=Family.V2,
    finalizer=f"{V2}/finalizer",
    model_path="v2template:Template",
    columns=(_PHASE,),
)
V2_INSTANCE = OptionalKind(
    group=V2,
    version=V2_VERSION,
    kind="TemplateInstance",
    plural="templateinstances",
    singular="templateinstance",
    namespaced=True,
    sharing_group="template-v2",
    family=Family.V2,
    prune_budget=False,
    target_finalizer=OUTPUT_FINALIZER,
    finalizer=f"{V2}/template-instance",
    field_manager="template-operator",  # all instances share it
    model_path="v2templateinstance:TemplateInstance",
    lower=_function("v2templateinstance:lower"),
    template=_function("v2templateinstance:template_of"),
    columns=(_PHASE,),
)

KINDS = (
    V1_TEMPLATE,
    V1_INSTANCE,
    V1_CLUSTER_INSTANCE,
    LEGACY_TEMPLATE,
    LEGACY_INSTANCE,
    LEGACY_GROUP_INSTANCE,
    V2_TEMPLATE,
    V2_INSTANCE,
)
