"""Label selectors of the Template Operator APIs: `metav1.LabelSelector`, with requirements that the CRD does not validate."""

from typing import Annotated, ClassVar

from pydantic import Field

from copyhold.apis.copyhold.labels import Operator, is_key, is_value
from copyhold.apis.rule import Rule
from copyhold.apis.selector import Requirement, Selector
from copyhold.apis.stakater.published import Published

_WITH_VALUES = (Operator.IN, Operator.NOT_IN)


class Expression(Published):
    """A label selector requirement."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule("", "must be a label key such as stage or example.com/stage", lambda self: is_key(self.key), ("key",)),
        Rule("", "must be In, NotIn, Exists or DoesNotExist", lambda self: self.operator in set(Operator), ("operator",)),
        Rule(
            "",
            "operators In and NotIn need at least one value, Exists and DoesNotExist allow none: add or remove `values`",
            lambda self: self.operator not in set(Operator) or (self.operator in _WITH_VALUES) == bool(self.values),
            ("values",),
        ),
        Rule("", "every value must be a label value", lambda self: all(map(is_value, self.values)), ("values",)),
    )

    key: str
    """The label key that the requirement applies to."""
    operator: str
    """How the value of the key relates to `values`: In, NotIn, Exists or DoesNotExist."""
    values: tuple[str, ...] = ()
    """Required for `In` and `NotIn`, and must be empty for `Exists` and `DoesNotExist`."""


class LabelSelector(Published):
    """Selects namespaces by label. All requirements must be met."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            "",
            "every key must be a label key such as stage or example.com/stage",
            lambda self: all(map(is_key, self.match_labels)),
            ("matchLabels",),
        ),
        Rule(
            "", "every value must be a label value", lambda self: all(map(is_value, self.match_labels.values())), ("matchLabels",)
        ),
    )

    match_labels: Annotated[dict[str, str], Field(default_factory=dict)]
    """Labels that the namespace must have, with these values."""
    match_expressions: tuple[Expression, ...] = ()
    """Label selector requirements. All of them must be met."""

    def lower(self) -> Selector:
        """Convert to a Selector. One without requirements matches everything."""
        return Selector.of(self.match_labels, [Requirement(one.key, one.operator, one.values) for one in self.match_expressions])
