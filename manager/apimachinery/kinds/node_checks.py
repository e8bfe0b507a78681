"""Validates Nodes and RuntimeClasses (pkg/apis/core/validation, pkg/apis/node/validation)."""

from collections.abc import Iterator

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds import metadata, names, values
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.status import Cause

_EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
_ONCE = 'node updates may not change {} except from "" to valid'


def node(obj: Manifest) -> Iterator[Cause]:
    """Validate a Node."""
    yield from _taints(obj["spec"].get("taints", ()))
    for index, each in enumerate(obj["spec"].get("podCIDRs", ())):
        yield from values.network(each, f"spec.podCIDRs[{index}]")


def node_update(new: Manifest, old: Manifest) -> Iterator[Cause]:
    """Validate an update. `podCIDRs` and `providerID` cannot change after they are set."""
    if old["spec"].get("podCIDRs") and new["spec"].get("podCIDRs") != old["spec"]["podCIDRs"]:
        yield causes.forbidden("spec.podCIDRs", _ONCE.format("podCIDR"))
    if old["spec"].get("providerID") and new["spec"].get("providerID") != old["spec"]["providerID"]:
        yield causes.forbidden("spec.providerID", _ONCE.format("providerID"))
    yield from _taints(new["spec"].get("taints", ()))


def runtime_class(obj: Manifest) -> Iterator[Cause]:
    """Validate a RuntimeClass."""
    yield from values.named(obj["handler"], "handler", names.label)


def runtime_class_update(new: Manifest, old: Manifest) -> Iterator[Cause]:
    """Validate an update. `handler` is immutable."""
    yield from metadata.declared_immutable(new["handler"], old["handler"], "handler")


def _taints(taints: list[Manifest]) -> Iterator[Cause]:
    for index, each in enumerate(taints):
        # The real server also reports taints under `metadata`.
        at = f"metadata.taints[{index}]"
        yield from values.named(each["key"], f"{at}.key", names.qualified)
        if wrong := names.label_value(each.get("value", "")):
            yield causes.invalid(f"{at}.value", each["value"], ";".join(wrong))
        if not each["effect"]:
            yield causes.required(f"{at}.effect")
        elif each["effect"] not in _EFFECTS:
            yield causes.not_supported(f"{at}.effect", each["effect"], _EFFECTS)
