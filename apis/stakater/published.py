"""Base types for the Template Operator APIs. They accept every manifest that Stakater's Template Operator accepts."""

from typing import Annotated, Any

from pydantic import ConfigDict, Field, Strict

from copyhold.apis.meta import Manifest
from copyhold.apis.rule import Ruled


class Published(Ruled):
    """A model that ignores unknown fields, just as the API server prunes them."""

    model_config = ConfigDict(extra="ignore")


def _without_default(schema: dict[str, Any]) -> None:
    """Omit the default, as Template Operator's schema does, so that the stored object equals the applied one."""
    schema.pop("default", None)


Switch = Annotated[bool, Strict(), Field(json_schema_extra=_without_default)]
"""A boolean that stays absent when it is omitted. Numbers and strings are rejected."""

_EMBEDDED = {
    "description": "A Kubernetes manifest. It is stored unchanged, including null values.",
    "x-kubernetes-embedded-resource": True,
    "x-kubernetes-preserve-unknown-fields": True,
}
Embedded = Annotated[Manifest, Field(json_schema_extra=_EMBEDDED)]
"""An embedded object. The API server requires its apiVersion and kind, and preserves the other fields."""

Text = Annotated[str, Field(min_length=1)]

BY_NAME = {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}
"""Requires the entries of a list to have unique names."""

Time = Annotated[str, Field(json_schema_extra={"format": "date-time"})]
