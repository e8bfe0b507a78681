"""`Group` and `Policy`, which describe the objects that a caller wants to apply."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, fields, replace
from datetime import datetime
from typing import TYPE_CHECKING, Any, Literal

from copyhold.apis import intent
from copyhold.apis.copyhold.policy import ResourcePolicy
from copyhold.manager.library.arguments import check_policy, end_of
from copyhold.manager.library.errors import InvalidInput
from copyhold.manager.library.iterators import listed
from copyhold.manager.library.objects import KubernetesObject, is_object, manifest_of


@dataclass(frozen=True, slots=True, kw_only=True)
class Policy:
    """How the targets of a group are applied and pruned, as in `spec.resources[].policy`. Raises InvalidInput."""

    creation: Literal["Owner", "Merge", "TakeOver"] = "Owner"
    """If the object exists already, `Owner` reports a conflict, `Merge` adopts it, and `TakeOver` treats it as created."""
    protect: bool = True
    """Denies other users' updates and deletions. This needs Copyhold's admission policy: see `Result.warnings`."""
    protection: Literal["Object", "Fields"] = "Object"
    """Whether `protect` denies every update, or only those of the applied fields."""
    force: bool = False
    """Takes over fields that another field manager owns with a different value."""
    deletion: Literal["Remove", "Orphan"] = "Remove"
    """Whether a target that is no longer wanted is removed or kept."""
    condition: str | None = None
    """A CEL expression over `object` and `now`. The target is written only while it is true."""
    merge_lists: Sequence[str] | None = None
    """Paths of lists, such as `.imagePullSecrets`, in which the entries of other users are kept."""
    recreate: bool = False
    """Deletes a target and creates it again if an immutable field changes."""
    wait: bool = False
    """Reports Ready only while the targets are healthy. Until then, `Result.requeue_after` says when to call again."""
    ready_expr: str | None = None
    """A CEL expression over `object` and `now` that is true if a target is healthy. It implies `wait`."""
    confirm_deletion: bool = False
    """Makes every deletion wait for the annotation `copyhold.dev/confirm-prune` on the owner. After `until`, only data waits."""

    def __post_init__(self) -> None:
        if isinstance(self.merge_lists, Iterable) and not isinstance(self.merge_lists, str):
            object.__setattr__(self, "merge_lists", listed(self.merge_lists, "Policy: merge_lists"))
        check_policy(self._values())

    def _values(self) -> dict[str, object]:
        return {each.name: getattr(self, each.name) for each in fields(self)}


@dataclass(frozen=True, slots=True)
class Group:
    """Targets that share a policy. Raises InvalidInput."""

    name: str
    """A name for the reader of your code. A target can move to another group without being created again."""
    targets: Sequence[Any] = field(default=(), repr=False)
    """The objects, which are not rendered. A namespaced target without `metadata.namespace` gets the owner's."""
    policy: Policy = field(default_factory=Policy)
    """How the targets are applied and pruned."""
    until: datetime | None = None
    """The first call at or after this time prunes the targets. It needs a time zone."""

    if TYPE_CHECKING:  # the caller knows which types it reads back from `targets`

        def __init__(
            self, name: str, targets: Iterable[KubernetesObject] = ..., policy: Policy = ..., until: datetime | None = ...
        ) -> None: ...

    def __post_init__(self) -> None:
        targets: object = self.targets
        if not isinstance(self.name, str) or not self.name:
            raise InvalidInput('Group: name is missing or not a string: write Group("config", targets=[...])')
        if is_object(targets) or isinstance(targets, str | bytes) or not isinstance(targets, Iterable):
            raise InvalidInput(f"Group {self.name}: targets is not a list: write targets=[manifest]")
        if not isinstance(self.policy, Policy):
            raise InvalidInput(f"Group {self.name}: policy is not a Policy: write policy=copyhold.Policy(...)")
        end_of(self.until, self.name)
        documents = listed(targets, f"Group {self.name}: targets")
        object.__setattr__(self, "targets", tuple(each for each in documents if each is not None))  # an empty YAML document


def lower(group: Group, index: int, namespace: str) -> intent.Group:
    """The planner's form of a group, with a copy of each target. Raises InvalidInput."""
    targets = tuple(manifest_of(each, ("groups", index, "targets", at), namespace) for at, each in enumerate(group.targets))
    policy = replace(ResourcePolicy.model_validate(group.policy._values()).lower(), until=end_of(group.until, group.name))
    return intent.Group(group.name, policy, rendered=targets, place=f"groups[{index}]")


def lower_valid(group: Group, index: int, namespace: str) -> intent.Group:
    """Like `lower`, but without the invalid targets."""
    targets = []
    for target in group.targets:
        with suppress(InvalidInput):  # `lower` raises it
            targets.append(manifest_of(target, ("groups", index), namespace))
    return replace(lower(replace(group, targets=()), index, namespace), rendered=tuple(targets))
