"""Applies the installation's default for `keepFor`, which is empty if there is none."""

from collections.abc import Iterable, Iterator

from apis.kind import Parent
from apis.meta import Manifest, text_at


def with_default_retention(template: Manifest, default: str) -> Manifest:
    """The template with the default, unless it has a `keepFor`. The value `0s` counts as one."""
    if not default or text_at(template, "spec", "keepFor"):
        return template
    return template | {"spec": template["spec"] | {"keepFor": default}}


def retention_warnings(parents: Iterable[Parent], default: str | None) -> Iterator[str]:
    """One warning for each permit template whose permits leave no record. None stands for an unknown default."""
    for parent in parents if default == "" else ():
        if not parent.kind.is_parent and not text_at(parent.object, "spec", "keepFor"):
            yield (
                f"{parent}: its permits are deleted at their end, and are then missing from the access report: "
                "set spec.keepFor, or the chart value permits.keepFor"
            )
