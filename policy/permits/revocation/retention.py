"""Applies the installation's default for `keepFor`."""

from copyhold.apis.meta import Manifest, text_at


def with_default_retention(template: Manifest, default: str) -> Manifest:
    """The template with the default, unless it has a `keepFor`. The value `0s` counts as one."""
    if not default or text_at(template, "spec", "keepFor"):
        return template
    return template | {"spec": template["spec"] | {"keepFor": default}}
