"""`spec.resources[].namespaceNames`: selects namespaces by name."""

import re
from typing import Annotated, ClassVar

from pydantic import Field

from copyhold.apis.intent import NameFilter
from copyhold.apis.rule import Rule, Ruled

_Glob = Annotated[str, Field(min_length=1, max_length=128)]
_NOT_GLOB = r"[^-a-z0-9*?!\[\]]"


def _only_globs(field: str) -> Rule:
    """A rule instead of a pattern in the schema, because the message of a pattern is only its regular expression."""
    return Rule(
        f"!has(self.{field}) || self.{field}.all(one, !one.matches(r'{_NOT_GLOB}'))",
        "an entry is not a name or a pattern: use lowercase names and wildcards such as team-*, not regular expressions",
        lambda self: not any(re.search(_NOT_GLOB, one) for one in getattr(self, field) or ()),
        (field,),
    )


class NamespaceNames(Ruled):
    """Selects namespaces by name. In a pattern, `*` matches any text, `?` one character, and `[abc]` one of these characters."""

    rules: ClassVar[tuple[Rule, ...]] = (_only_globs("include"), _only_globs("exclude"))

    include: Annotated[tuple[_Glob, ...], Field(min_length=1, max_length=256)] | None = None
    """A namespace must match one of these patterns. Defaults to all namespaces. Only a GlobalTenantResource can select
    a namespace that starts with `kube-`, and it must list the exact name."""
    exclude: Annotated[tuple[_Glob, ...], Field(max_length=256)] = ()
    """A namespace that matches one of these patterns is excluded, even if it matches `include`."""

    def lower(self) -> NameFilter:
        """Convert to a NameFilter."""
        return NameFilter(self.include or (), self.exclude)
