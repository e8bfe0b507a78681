"""The inputs and the result of the decision about one target. `decide.py` has the table.

`decide(item, owner)` returns a `Decision`. The `Item` has the three views of a target: what was rendered, what is live, and
what is recorded. The `Owner` is the parent. A `Holding` is the share of one parent in the live object.

A *permit* is a parent that grants access for a limited time. An *instance* is a parent whose targets come from a Template.
"""

from dataclasses import field, replace
from enum import StrEnum

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Digests, Record
from copyhold.apis.traits import Traits, traits_of
from copyhold.apis.values import value_class
from copyhold.policy.plan.peers import Peer, Precedence, Proof
from copyhold.policy.ssa.origin import Origin
from copyhold.policy.ssa.ownership import Holding, Live, field_manager, is_library
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.predecessor import Predecessor


class Verb(StrEnum):
    """The action to take on a target."""

    CREATE = "Create"  # create the missing object
    ADOPT = "Adopt"  # apply to an existing object that the parent does not manage yet
    APPLY = "Apply"  # update an object that the parent manages, or join the object of a related parent
    SKIP = "Skip"  # leave the content as it is; the reason says why
    CONFLICT = "Conflict"  # write nothing, and report that another client or parent has the object or one of its fields
    REMOVE = "Remove"  # delete the object
    RELEASE = "Release"  # keep the object, and remove this parent's fields from it
    ORPHAN = "Orphan"  # keep the object with its content, and remove only Copyhold's labels and annotations


WRITES = frozenset({Verb.CREATE, Verb.ADOPT, Verb.APPLY, Verb.REMOVE, Verb.RELEASE, Verb.ORPHAN})
PRUNES = frozenset({Verb.REMOVE, Verb.RELEASE, Verb.ORPHAN})


@value_class
class Owner:
    """The parent that a decision is made for: its field manager, its UID and its ServiceAccount ("namespace/name")."""

    manager: str
    parent: str
    account: str
    temporary: bool = False  # the targets that it created are deleted when it ends, unless a successor has joined them
    as_controller: bool = False  # no impersonation: the controller revokes targets when the ServiceAccount no longer can
    finalizer: str = ""  # a finalizer that the parent puts on each target, until it removes that target
    may_freeze: bool = False  # the parent is an instance that may never reconcile a finished target again
    title: str = ""  # `<Kind>/<namespace>/<name>`, if the parent writes the origin annotation
    controller_namespace: str = ""
    blocks: frozenset[Key] = frozenset()  # the objects whose deletion waits for that of the parent
    predecessor: Predecessor | None = None  # the Capsule replication whose targets the parent takes over
    native: bool = True  # its kind is not one of Template Operator
    blocks_namespace: bool = False  # the parent and its namespace are being deleted, so it must not wait for anything
    local: bool = False  # a tenant can write the parent
    stalled_at_upgrade: bool = False  # it has not been Ready or edited since an upgrade, so a new `roleRef` replaces no binding
    argument: str = field(default="", compare=False)  # how `copyhold rbac` names the parent, for messages
    literal_roles: frozenset[str] = field(default=frozenset(), compare=False)  # the roles that it names, for messages
    traits: Traits = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        library = is_library(self.manager)
        finalizes = self.finalizer == OUTPUT_FINALIZER
        traits = traits_of(temporary=self.temporary, library=library, target_finalizer=finalizes, native=self.native)
        object.__setattr__(self, "traits", traits)

    @property
    def restores(self) -> bool:
        """Whether the parent takes its targets back after a restore from a backup.

        A restore changes all UIDs, so the parent can recognise a target only by its own `title` in the target's origin
        annotation. A parent without a title writes no such annotation. A permit (`temporary`) never takes a target back.
        """
        return bool(self.title) and not self.temporary

    @property
    def recreates(self) -> bool:
        """Whether the parent's kind has `policy.recreate`, which deletes and creates a target to change an immutable field.

        TenantResource and GlobalTenantResource have it, and `restores` is true for both. The owners of the Python library have it
        too. They run outside the controller, and may have no `title`.
        """
        return self.restores or not self.traits.in_controller


@value_class
class Override:
    """An *exception*: a permit of a global template that changes fields of a GlobalTenantResource's target for a time."""

    hold: Holding  # the permit's share in the object
    title: str  # the permit's name and end, for messages
    active: bool  # otherwise the parent may overwrite its fields
    # Only if the owner is a permit too. True if the other permit does not block the owner: both belong to one chain of
    # permits that extend each other, or the other one ends before the owner's later start time.
    continues: bool = False


@value_class
class Item:
    """The inputs of the decision about one target. It is not an item of `forEach`, which is `Desired.item`."""

    key: Key
    desired: Desired | None  # None if it is not rendered
    live: Live | None  # None if the object does not exist
    record: Record | None  # None if it is not in the inventory
    condition: bool | Problem = True  # a Problem if the condition failed to evaluate or the object could not be read
    known: bool = True  # False if a failure leaves it open whether the parent still wants the target
    peers: tuple[Peer, ...] = ()  # the other parents of the live object
    namespace_terminating: bool = False
    restored: Origin | None = None  # the Template instance that had applied it before a restore
    named: frozenset[str] = frozenset()  # the people whom failed items still want in a binding
    is_own_orphan: bool = False  # this parent has orphaned it, and it has not changed since
    is_edited: bool = False  # a deleted parent has left the object behind without protection, and it has changed since
    overrides: tuple[Override, ...] = ()  # the permits that override its fields

    def proving(self, proof: Proof) -> tuple[Holding, ...]:
        """The holdings of the other parents whose inventories confirm this fact."""
        return tuple([peer.holding for peer in self.peers if proof in peer.proofs])

    def with_proof(self, proof: Proof, *holdings: Holding) -> Item:
        """The item in which the inventories of these parents confirm a fact."""
        peers = (replace(peer, proofs=peer.proofs | {proof}) if peer.holding in holdings else peer for peer in self.peers)
        return replace(self, peers=tuple(peers))

    @property
    def exclusive(self) -> Digests:
        """The digests of the fields of an adopted object that this parent has protected before any other client owned them.

        The result is empty if the record is about an earlier object of the same name.
        """
        record = self.record
        if record is None or self.live is None or record.uid != self.live.uid:
            return ()
        return record.exclusive or ()

    @property
    def managed_by(self) -> tuple[Holding, ...]:
        """The holdings of the object's other parents, without those of deleted parents."""
        return tuple([peer.holding for peer in self.peers if peer.exists]) if self.peers else ()

    @property
    def higher(self) -> tuple[Holding, ...]:
        """The other parents that take precedence over this one, including deleted ones."""
        return tuple([peer.holding for peer in self.peers if peer.precedence is Precedence.HIGHER]) if self.peers else ()

    @property
    def lower(self) -> tuple[Holding, ...]:
        """The local parents, including deleted ones, if this one belongs to the platform."""
        return tuple([peer.holding for peer in self.peers if peer.precedence is Precedence.LOWER]) if self.peers else ()

    @property
    def transfer_from(self) -> tuple[str, ...]:
        """The holders that wait for this parent to take the object over."""
        return tuple([hold.manager for hold in self.proving(Proof.TRANSFERS)]) if self.peers else ()

    @property
    def is_joinable(self) -> bool:
        """Whether another parent has created the object, and lets this one join as a further creator."""
        return bool(self.peers and self.proving(Proof.JOINABLE))

    @property
    def kept_by(self) -> tuple[Holding, ...]:
        """The other parents that neither transfer the object to this one, nor have to yield it."""
        return tuple(hold for hold in self.managed_by if hold.manager not in self.transfer_from and hold not in self.lower)

    @property
    def superiors(self) -> tuple[Holding, ...]:
        """The parents whose fields this one must not change. A transfer ends their precedence."""
        return tuple(hold for hold in self.higher if hold.manager not in self.transfer_from) if self.peers else ()

    @property
    def superior_managers(self) -> set[str]:
        """The field managers of the superiors."""
        return {field_manager(hold.manager) for hold in self.superiors}

    @property
    def protected_by(self) -> tuple[Holding, ...]:
        """The superiors that protect the object."""
        return tuple(hold for hold in self.superiors if hold.protects)


@value_class
class Decision:
    """The verb and the reason for one target, with the details that its write needs."""

    item: Item
    verb: Verb
    reason: Reason
    message: str = ""
    # Whether the object counts as created by this parent, and not as adopted. An apply writes that to the parent's label.
    # Pruning may delete a created object, but never an adopted one.
    created: bool = False
    metadata_only: bool = False  # the content stays, but Copyhold's labels and annotations must be updated
    # A parent's UID if its managedFields entry must be rebuilt first: this parent's, or its UID before a restore.
    lost_entry_of: str = ""
    labels_orphan: bool = False  # the object gets a label that protects it from another parent, and keeps its container
    keeps_origin: bool = False  # the orphan stays marked with its parent's name, because its deletion is only unconfirmed
    former_owners: frozenset[str] = frozenset()  # the UIDs of the owner references that an orphan loses
    has_inherited: bool = False  # fields have just passed to the parent, and their previous owner may claim them again
    skips_wave: bool = False  # a rollout does not delay it, because its item has left or may have withdrawn access
    left_out: Reason | None = None  # the apply leaves out fields because of an exception, and the record gets this reason
    pins_only_uid: bool = False  # its writes omit the resourceVersion, because another client keeps changing the object

    @property
    def key(self) -> Key:
        """The identity of the target."""
        return self.item.key

    @property
    def source(self) -> Desired | Record:
        """The target's desired state, or else its record."""
        source = self.item.desired or self.item.record
        assert source is not None  # noqa: S101 - an item is desired, recorded or both
        return source

    def postponed(self, reason: Reason, message: str = "") -> Decision:
        """The Skip that takes the place of this decision while it waits."""
        return Decision(self.item, Verb.SKIP, reason, message, self.created)

    @property
    def joins(self) -> bool:
        """Whether the parent joins a target that a related parent created.

        Its labels are applied even if the content must wait.
        """
        # A pending owner is a parent that has inherited fields of the object, and has not applied it yet. An apply of only
        # the labels would remove the inherited fields.
        has_pending_owners = self.item.live is not None and bool(self.item.live.pending_owners)
        return self.verb == Verb.APPLY and self.item.is_joinable and not has_pending_owners and not self.item.protected_by

    @property
    def forces(self) -> bool:
        """Whether the apply overwrites the fields of other field managers, apart from those of `Item.superiors`."""
        return self.item.desired is not None and (self.item.desired.policy.force or self.reason == Reason.TAKE_OVER)

    @property
    def forces_all(self) -> bool:
        """Whether the apply can be forced without checking its conflicts."""
        return self.forces and not self.item.superiors

    @property
    def may_undo_edit(self) -> bool:
        """Whether the apply is forced in a *cycle*: the target's sources contain fields that were merged from its group's output.

        The apply could then overwrite a user's edit with an old value. It is safe only for the version of the object that the
        plan has found unedited.
        """
        desired = self.item.desired
        return desired is not None and desired.policy.force and desired.is_in_cycle

    @property
    def keeps_content(self) -> bool:
        """Whether an instance takes over a restored target without applying its manifest."""
        return self.metadata_only and self.reason == Reason.RESTORED

    @property
    def may_be_restored(self) -> bool:
        """Whether a restore may write what the apply must keep: rebuilt managedFields, or generated values."""
        return bool(self.lost_entry_of) or (self.item.desired is not None and self.item.desired.write_options.generated)

    @property
    def writes(self) -> bool:
        """Whether executing the decision writes to the target."""
        return self.verb in WRITES or self.metadata_only
