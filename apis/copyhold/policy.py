"""`spec.resources[].policy`: how the targets of a group are applied and pruned."""

from typing import Annotated, ClassVar

from pydantic import Field, Strict

from apis.intent import Creation, Deletion, Policy
from apis.rule import Rule, Ruled


class ResourcePolicy(Ruled):
    """How the targets of a group are applied and pruned. The policy is evaluated separately for each target."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            r"!has(self.condition) || self.condition.matches('\\S')",
            "an empty condition is not a condition: omit the field to apply always",
            lambda self: self.condition is None or bool(self.condition.strip()),
            ("condition",),
        ),
    )

    creation: Creation = Creation.OWNER
    """`Owner`: the target must not exist yet, unless this parent created it. TenantResources and GlobalTenantResources may also
    share targets that one of them created. `Merge`: an existing object is adopted."""
    protect: Annotated[bool, Strict()] = True
    """Denies updates and deletion of the targets, except by Copyhold and the parent's ServiceAccount."""
    force: Annotated[bool, Strict()] = False
    """Takes over fields that another field manager owns with a different value, instead of reporting a conflict."""
    deletion: Deletion = Deletion.REMOVE
    """What happens to a target that is no longer desired. `Remove`: a created target is deleted, and the fields of an adopted one
    are released. `Orphan`: the content is kept, and Copyhold's labels and annotations are removed."""
    condition: Annotated[str, Field(max_length=4096)] | None = None
    """A CEL expression over `object` (the live target or null) and `now`. The target is written only while it is true.
    Omit the field to apply always."""

    def lower(self) -> Policy:
        """Convert to the planner's Policy."""
        return Policy(self.creation, self.protect, self.force, self.deletion, self.condition)
