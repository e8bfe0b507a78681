"""`spec.resources[].policy`: how the targets of a group are applied and pruned."""

from typing import Annotated, ClassVar

from pydantic import Field, Strict

from copyhold.apis.intent import Creation, Deletion, Pace, Policy, Protection
from copyhold.apis.rule import Rule, Ruled

LIST_DEPTH = 6
"""The maximum number of fields in a path of `mergeLists`. The tolerations of a CronJob need all six."""

_ListPath = Annotated[str, Field(max_length=256, pattern=rf"^(\.[A-Za-z_][-A-Za-z0-9_]*){{1,{LIST_DEPTH}}}$")]

UNSTORED_DEFAULT = Field(json_schema_extra=lambda schema: schema.__delitem__("default"))
"""For a field that an earlier release does not know: its default stays out of the CRD.

The API server would add the default to every existing object, and during an upgrade the old replicas would refuse them all.
"""


class ResourcePolicy(Ruled):
    """How the targets of a group are applied and pruned. The policy is evaluated separately for each target."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule(
            r"!has(self.condition) || self.condition.matches('\\S')",
            "the condition is empty: write a CEL expression, or omit the field to always apply the targets",
            lambda self: self.condition is None or bool(self.condition.strip()),
            ("condition",),
        ),
        Rule(
            r"!has(self.readyExpr) || self.readyExpr.matches('\\S')",
            "readyExpr is empty: write a CEL expression, or omit the field",
            lambda self: self.ready_expr is None or bool(self.ready_expr.strip()),
            ("readyExpr",),
        ),
        Rule(
            "!has(self.readyExpr) || !has(self.restart) || !self.restart",
            "with restart, the workloads decide the health of a target: replace readyExpr with wait: true",
            lambda self: self.ready_expr is None or not self.restart,
            ("readyExpr",),
            "FieldValueForbidden",
        ),
        Rule(
            "!has(self.disposable) || !self.disposable || !has(self.confirmDeletion) || !self.confirmDeletion",
            "disposable deletes without a confirmation, and confirmDeletion asks for one: remove one of them",
            lambda self: not (self.disposable and self.confirm_deletion),
            ("disposable",),
            "FieldValueForbidden",
        ),
    )

    creation: Creation = Creation.OWNER
    """What to do if the object already exists. `Owner`: report a conflict, unless this resource created the object.
    Resources of one kind can also share an object that one of them created. `Merge`: adopt the object.
    `TakeOver`: take the object from another tool, remove that tool's other fields, and treat the object as created. A
    GlobalTenantResource also takes the object from a parent that a tenant can write. A permit template cannot use it."""
    protect: Annotated[bool, Strict()] = True
    """Denies updates and deletion of the targets, even to administrators. Copyhold and the impersonated ServiceAccount are
    exempt. Parents that a tenant can write are bound by the platform's protection, and theirs binds no administrator."""
    protection: Annotated[Protection, UNSTORED_DEFAULT] = Protection.OBJECT
    """What `protect` denies. `Object` (the default): every update. `Fields`: only updates of the fields that Copyhold applies.
    Both deny deletion. An adopted Namespace is always protected as `Fields`, and can be deleted."""
    force: Annotated[bool, Strict()] = False
    """Takes over fields that another field manager owns with a different value, instead of reporting a conflict."""
    deletion: Deletion = Deletion.REMOVE
    """What happens to a target that is no longer desired. `Remove`: a created target is deleted, and the fields of an adopted one
    are released. `Orphan`: the content is kept, and Copyhold's labels and annotations are removed."""
    confirm_deletion: Annotated[bool, Strict(), UNSTORED_DEFAULT] = False
    """Makes every deletion of a target wait for a confirmation with the annotation `copyhold.dev/confirm-prune`. Without it, only
    the deletion of data waits. A deleted resource leaves such targets behind, apart from roles and bindings. Defaults to false.
    A permit template cannot use it."""
    disposable: Annotated[bool, Strict(), UNSTORED_DEFAULT] = False
    """Deletes the data of this group without a confirmation, such as a claim or a preview Namespace. The delete budget still
    applies. It counts for a target once the group has rendered that target with it. Defaults to false. A permit template cannot
    use it."""
    condition: Annotated[str, Field(max_length=4096)] | None = None
    """A CEL expression that can use `object` (the live target, or null) and `now`. The target is written only while it is true.
    For example, `object == null` creates the target and never updates it. If omitted, the target is always applied."""
    merge_lists: Annotated[tuple[_ListPath, ...], Field(max_length=16)] | None = None
    """Paths of lists that server-side apply replaces as a whole, such as `.imagePullSecrets`. Copyhold adds its entries to these
    lists, keeps the other entries, and later removes only its own. A path consists of up to six field names."""
    recreate: Annotated[bool, Strict(), UNSTORED_DEFAULT] = False
    """Deletes a target and creates it again if a change concerns an immutable field. This applies only to objects that Copyhold
    created, and only if the API server accepts the new object in a dry run. It never applies with `deletion: Orphan`. Unless it
    is `disposable`, data needs a confirmation with the annotation `copyhold.dev/confirm-prune`. Defaults to false.
    A binding whose `roleRef` changes is replaced without this field. The copy of a Secret needs no dry run."""
    wait: Annotated[bool, Strict(), UNSTORED_DEFAULT] = False
    """Reports Ready only while the targets are healthy, such as a Deployment whose Pods are available, or a Job that is
    complete. Defaults to false. A permit template cannot use it."""
    ready_expr: Annotated[str, Field(max_length=4096)] | None = None
    """A CEL expression that is true if a target is healthy, such as `object.status.phase == 'Bound'`. It can use `object` and
    `now`, and it implies `wait`. If it reads a field that does not exist, the target is not healthy yet."""
    restart: Annotated[bool, Strict(), UNSTORED_DEFAULT] = False
    """When the data of a target changes, restarts the Deployments, StatefulSets and DaemonSets of its namespace that use it and
    have the label `copyhold.dev/restart: "true"`. With `wait`, the target is healthy once they have rolled out. The group may
    have only Secrets and ConfigMaps. Defaults to false. A permit template cannot use it."""
    rollout: Annotated[Pace, UNSTORED_DEFAULT] = Pace.WAVES
    """`Waves` (the default): with `spec.rollout`, a change of this group reaches the namespaces in waves. `Immediate`: it reaches
    all of them at once, even while the rollout is halted or paused. Use it for credentials."""

    def lower(self) -> Policy:
        """Convert to the planner's Policy."""
        lists = tuple(sorted(set(self.merge_lists or ())))
        applying = self.creation, self.protect, self.force, self.deletion, self.condition, self.protection, lists, self.recreate
        return Policy(
            *applying,
            wait=self.wait or self.ready_expr is not None,
            ready_expr=self.ready_expr,
            rollout=self.rollout,
            confirm_deletion=self.confirm_deletion,
            disposable=self.disposable,
            restart=self.restart,
        )
