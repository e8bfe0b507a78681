"""API models of `metav1.LabelSelector`, with its validation rules."""

import re
from enum import StrEnum
from typing import Annotated, ClassVar

from pydantic import Field

from copyhold.apis.rule import Rule, Ruled
from copyhold.apis.selector import Requirement, Selector

_KEY = re.compile(
    r"([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
)
KEY_MAX = 317
"""A prefix of 253 characters, a slash and a name of 63 characters."""

LabelKey = Annotated[str, Field(min_length=1, max_length=KEY_MAX)]
_VALUE = r"([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?"
VALUE_MAX = 63
LabelValue = Annotated[str, Field(max_length=VALUE_MAX, pattern=f"^{_VALUE}$")]
TemplateValue = Annotated[str, Field(max_length=1024)]


class Operator(StrEnum):
    """How the value of the key relates to `values`."""

    IN = "In"
    NOT_IN = "NotIn"
    EXISTS = "Exists"
    DOES_NOT_EXIST = "DoesNotExist"


def _values_fit(expression: TemplateExpression) -> bool:
    return (expression.operator in (Operator.IN, Operator.NOT_IN)) == bool(expression.values)


def is_key(key: str) -> bool:
    """Whether the API server accepts this as a label key."""
    return len(key) <= KEY_MAX and _KEY.fullmatch(key) is not None


def is_value(value: str) -> bool:
    """Whether the API server accepts this as a label value."""
    return len(value) <= VALUE_MAX and re.fullmatch(_VALUE, value) is not None


class TemplateExpression(Ruled):
    """A label selector requirement."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",
            "operators In and NotIn need at least one value, Exists and DoesNotExist allow none: add or remove `values`",
            _values_fit,
            ("values",),
        ),
        Rule("", "must be a label key such as stage or example.com/stage", lambda self: is_key(self.key), ("key",)),
    )

    key: LabelKey
    """The label key that the requirement applies to."""
    operator: Operator
    """How the value of the key relates to `values`. `NotIn` and `DoesNotExist` also match objects without the key."""
    values: Annotated[tuple[TemplateValue, ...], Field(max_length=64)] = ()
    """Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`. Each is a template, like `name`."""


class Expression(TemplateExpression):
    """A label selector requirement."""

    values: Annotated[tuple[LabelValue, ...], Field(max_length=64)] = ()
    """Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`."""


_LABEL_KEYS = Rule(
    "",
    "every key must be a label key such as stage or example.com/stage",
    lambda self: all(map(is_key, self.match_labels)),
    ("matchLabels",),
)


class TemplateSelector(Ruled):
    """Selects objects by label. All requirements must be met. Values may be templates."""

    rules: ClassVar[tuple[Rule, ...]] = (_LABEL_KEYS,)

    match_labels: Annotated[dict[str, TemplateValue], Field(default_factory=dict, max_length=64)]
    """Labels that the object must have, with these values. Values are templates that can use `tenant`, `namespace` and
    `parent`."""
    match_expressions: Annotated[tuple[TemplateExpression, ...], Field(max_length=32)] = ()
    """Label selector requirements. All of them must be met."""

    @property
    def empty(self) -> bool:
        """Whether the selector has no requirements and therefore matches everything."""
        return not self.match_labels and not self.match_expressions

    def lower(self) -> Selector:
        """Convert to a Selector."""
        expressions = [Requirement(one.key, one.operator.value, one.values) for one in self.match_expressions]
        return Selector.of(self.match_labels, expressions)


class LabelSelector(TemplateSelector):
    """Selects objects by label. All requirements must be met."""

    match_labels: Annotated[dict[str, LabelValue], Field(default_factory=dict, max_length=64)]
    """Labels that the object must have, with these values."""
    match_expressions: Annotated[tuple[Expression, ...], Field(max_length=32)] = ()
    """Label selector requirements. All of them must be met."""


def to_selector(selector: TemplateSelector | None) -> Selector | None:
    """Convert an optional selector to a Selector, or to None."""
    return None if selector is None else selector.lower()
