"""Label selector matching, with the semantics of `metav1.LabelSelector`."""

from collections.abc import Mapping, Sequence

from copyhold.apis.values import value_class


@value_class
class Requirement:
    """One expression: `key` `operator` (In, NotIn, Exists, DoesNotExist) `values`."""

    key: str
    operator: str
    values: tuple[str, ...] = ()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Whether the labels meet the requirement. As in Kubernetes, `NotIn` also matches when the label is absent."""
        match self.operator:
            case "In":
                return labels.get(self.key) in self.values and self.key in labels
            case "NotIn":
                return labels.get(self.key) not in self.values or self.key not in labels
            case "Exists":
                return self.key in labels
            case "DoesNotExist":
                return self.key not in labels
        raise ValueError(f"operator {self.operator!r} is not one of In, NotIn, Exists, DoesNotExist")

    def __str__(self) -> str:
        match self.operator:
            case "In" | "NotIn":
                return f"{self.key} {self.operator.lower()} ({','.join(self.values)})"
            case "Exists":
                return self.key
            case _:
                return f"!{self.key}"


@value_class
class Selector:
    """A set of requirements that must all be met. An empty selector matches everything."""

    requirements: tuple[Requirement, ...] = ()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Whether the labels meet every requirement."""
        return all(requirement.matches(labels) for requirement in self.requirements)

    @property
    def is_positive(self) -> bool:
        """Whether it requires a label, unlike an empty selector, `NotIn` and `DoesNotExist`."""
        return not self.matches({})

    @property
    def keys(self) -> frozenset[str]:
        """The label keys that the selector uses."""
        return frozenset(requirement.key for requirement in self.requirements)

    def __str__(self) -> str:
        """The selector in the syntax of the `labelSelector` query parameter."""
        return ",".join(str(requirement) for requirement in self.requirements)

    @classmethod
    def of(cls, match_labels: Mapping[str, str], match_expressions: Sequence[Requirement] = ()) -> Selector:
        """Build a selector from `matchLabels` and `matchExpressions`."""
        equal = tuple(Requirement(key, "In", (value,)) for key, value in sorted(match_labels.items()))
        return cls(equal + tuple(match_expressions))
