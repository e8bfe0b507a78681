"""Sets and validates the finalizer, the name label and the phase of a Namespace."""

from collections.abc import Iterator
from datetime import datetime

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds import names
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.status import Cause

FINALIZER = "kubernetes"
NAME_LABEL = "kubernetes.io/metadata.name"


def make(namespace: Manifest, now: datetime) -> None:
    """Set the phase Active, the finalizer of the namespace controller, and the name label."""
    del now
    namespace["status"] = {"phase": "Active"}
    finalizers = namespace["spec"].get("finalizers", [])
    if FINALIZER not in finalizers:
        namespace["spec"]["finalizers"] = [*finalizers, FINALIZER]
    _set_name_label(namespace)


def mend(new: Manifest, old: Manifest) -> None:
    """Keep `spec.finalizers`, which only the `finalize` subresource can change, and set the name label."""
    new["spec"].pop("finalizers", None)
    if "finalizers" in old["spec"]:
        new["spec"]["finalizers"] = old["spec"]["finalizers"]
    _set_name_label(new)


def finalized(new: Manifest, old: Manifest) -> Manifest:
    """Return the result of a write to `finalize`: the new object with the old status."""
    return new | ({"status": old["status"]} if "status" in old else {})


def check(namespace: Manifest) -> Iterator[Cause]:
    """Require the finalizers to be qualified names."""
    for each in namespace["spec"].get("finalizers", ()):
        for why in names.qualified(each):
            yield causes.invalid("spec.finalizers", each, why)


def _set_name_label(namespace: Manifest) -> None:
    metadata = namespace["metadata"]
    metadata["labels"] = metadata.get("labels", {}) | {NAME_LABEL: metadata["name"]}
