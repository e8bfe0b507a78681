"""Maintains the annotation in which the server counts the template changes of a DaemonSet."""

from datetime import datetime

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds.defaults import TEMPLATE_GENERATION


def make_daemon_set(daemon_set: Manifest, now: datetime) -> None:
    """Set the template generation to 1."""
    del now
    _annotate(daemon_set, 1)


def mend_daemon_set(new: Manifest, old: Manifest) -> None:
    """Increment the template generation if the template changed."""
    counted = int(old["metadata"].get("annotations", {}).get(TEMPLATE_GENERATION, "0"))
    _annotate(new, counted + (new["spec"]["template"] != old["spec"]["template"]))


def _annotate(daemon_set: Manifest, generation: int) -> None:
    metadata = daemon_set["metadata"]
    metadata["annotations"] = metadata.get("annotations", {}) | {TEMPLATE_GENERATION: str(generation)}
