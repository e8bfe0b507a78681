"""The names that the templates of one group can read. Hints suggest only these."""

from collections.abc import Sequence

from copyhold.apis.values import value_class

REQUEST_FIELDS = ("name", "namespace", "username", "groups", "timestamp", "reason")
"""The fields of the variable `request`."""


@value_class
class Names:
    """The indexes of the context, and the parameters. `params` is None unless the group is in a permit template."""

    indexes: Sequence[str] = ()
    params: Sequence[str] | None = None
    has_item: bool = False
    has_only_params: bool = False  # the schema allows no other parameters

    @property
    def variables(self) -> list[str]:
        """The variables of this kind of parent, sorted."""
        own = ["tenant"] if self.params is None else ["params", "request"]
        return sorted(["context", "namespace", "parent", *own, *(["item"] if self.has_item else [])])

    def variable_with(self, name: str) -> str:
        """The variable that has a field with this name, or ""."""
        return "context" if name in self.indexes else "params" if name in (self.params or ()) else ""


NO_NAMES = Names()


def field(name: str) -> str:
    """The Jinja2 syntax that reads a key of a map. After a dot, a name such as `items` would be a method."""
    return f".{name}" if name.isidentifier() and not hasattr(dict, name) else f"[{name!r}]"
