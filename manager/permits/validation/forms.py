"""Validates the `x-capsule-form` hints of a `paramSchema`, so that a UI form can rely on them. Copyhold does not use them."""

from typing import Annotated, Any, Literal

from pydantic import Field, ValidationError

from copyhold.apis.copyhold.query import ApiVersion, KindName
from copyhold.apis.invalid import explain
from copyhold.apis.rule import Ruled

FORM = "x-capsule-form"

_Text = Annotated[str, Field(min_length=1, max_length=1024)]
_Namespace = Annotated[str, Field(max_length=63, pattern=r"^(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$")]


class _Source(Ruled):
    """The objects that the user can choose from. The form lists them with the user's permissions."""

    api_version: ApiVersion
    """Their group and version."""
    kind: KindName
    """Their kind."""
    namespace: _Namespace | None = None
    """`request` for the permit's namespace, `*`, or a name. Omit it for a cluster-scoped kind."""
    label_selector: _Text | None = None
    """A label selector, as in a list request."""
    field_selector: _Text | None = None
    """A field selector, as in a list request."""


class _Option(Ruled):
    """How the form turns an object into an option."""

    label_template: _Text | None = None
    """The template for the text that the form shows."""
    value_template: _Text | None = None
    """The template for the value of the parameter."""


class _Form(Ruled):
    """The form field for one parameter."""

    widget: Literal["kubernetes-resource"]
    """The only supported widget."""
    source: _Source
    """The objects to choose from."""
    option: _Option = _Option()
    """How the form turns an object into an option."""


def problem(hints: Any, path: str) -> str:
    """Describe the errors in the hints at `path`, with remedies. Returns "" if they are valid."""
    try:
        _Form.model_validate(hints)
    except ValidationError as error:
        return explain(path, error)
    return ""
