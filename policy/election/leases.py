"""The Lease protocol: computes a replica's next action from the Leases it has observed and its monotonic clock (`now`).

Each shard has a Lease. Each replica (member) has one more, which shows that it is alive. A rendezvous hash assigns each shard to
a live member. The following is true while clock rates differ by less than `margin / lease`, and the server serializes the writes
to a Lease by resourceVersion:

- At most one member's fence for a shard is open at any time. A holder's fence closes `lease - margin` after the *start* of its
  last successful renewal. Another member takes the Lease only after it has seen it unchanged for `lease`.
- A closed fence stays closed until the Lease is acquired again, which starts a new term.

A fence limits only when a write is sent. A write that reached the server in time may still be executed later.

An outdated member must not get a shard from a current one, so a replica joins only when no outdated member is left.
"""

from collections.abc import Iterable, Mapping
from dataclasses import field, replace
from enum import Enum, auto

from copyhold.apis.meta import older
from copyhold.apis.values import value_class
from copyhold.policy.election.membership import owner

SHARD_PREFIX = "copyhold-shard-"
MEMBER_PREFIX = "copyhold-member-"

SHARDS = 4
"""The number of shards into which the parents are divided."""

SHARD_LEASES = tuple(f"{SHARD_PREFIX}{shard}" for shard in range(SHARDS))


@value_class
class Terms:
    """The timing of the protocol, in seconds."""

    lease: float = 35.0
    renew: float = 7.5  # between two successful renewals
    retry: float = 5.0  # between two attempts after a failure
    margin: float = 5.0  # the fence closes this long before the Lease expires
    request: float = 15.0  # the timeout of each request
    drain: float = 5.0  # running reconciles may take this long before their shard is released
    forget: float = 60.0  # the Lease of a member that is silent for this long is deleted

    @classmethod
    def of(cls, duration: float, deadline: float, retry: float) -> Terms:
        """The terms for client-go's lease duration, renew deadline and retry period. Raises ValueError.

        A replica has up to five Leases, so it renews them a little less often than client-go renews one.
        """
        if not 1 <= duration < 2**31:
            raise ValueError(f"the lease duration ({duration:g}s) must be at least 1s, and less than 68 years")
        if deadline >= duration:
            raise ValueError(f"the renew deadline ({deadline:g}s) must be shorter than the lease duration ({duration:g}s)")
        if not 0 < retry < deadline:
            raise ValueError(
                f"the retry period ({retry:g}s) must be above 0s, and shorter than the renew deadline ({deadline:g}s)"
            )
        return cls(duration, min(1.5 * retry, deadline / 2), retry, duration - deadline, deadline / 2)

    @property
    def fence(self) -> float:
        """The renew deadline: how long a replica may write after the start of a successful renewal."""
        return self.lease - self.margin


@value_class
class Lease:
    """A Lease as the server stores it. `holder` is empty if the Lease is free."""

    name: str
    holder: str
    version: str
    uid: str = ""
    transitions: int = 0
    duration: float = 4.0
    acquired: str = ""  # wall clock time, only for display
    outdated: bool = False  # its holder would misread what this replica stores
    replaces_passwords: bool = False  # its holder must not gain a shard, not even from another outdated member


@value_class
class ObservedLease:
    """A Lease, and the time at which this replica first saw this version.

    `stale` means that a write conflicted, so the Lease must be read again. A Lease without a version has been deleted.
    """

    lease: Lease
    since: float
    written: float | None = None  # when this replica's last write got its response
    stale: bool = False


class LeasePhase(Enum):
    """The phase of a tenure. `DRAINING` still renews, so that running reconciles can finish. `DRAINED` has closed the fence."""

    HOLDING = auto()
    DRAINING = auto()
    DRAINED = auto()


@value_class
class LeaseTerm:
    """A tenure: an uninterrupted period in which this replica holds a shard."""

    acquired: float
    renewed: float  # start of the last successful request
    tried: float  # start of the last request
    phase: LeasePhase = LeasePhase.HOLDING
    drain_by: float = 0.0
    inherited: bool = False  # the previous holder did not release it, so its last write may still arrive


class LeaseVerb(Enum):
    """The actions on a Lease. All except DRAIN are requests to the server."""

    HEARTBEAT = auto()  # write the member Lease of this replica
    ACQUIRE = auto()
    RENEW = auto()
    RELEASE = auto()
    DELETE = auto()  # a member Lease: one that this replica no longer needs, or one that has long expired
    DRAIN = auto()  # ask the main loop to finish its work for this shard


@value_class
class LeaseAction:
    """One action. `lease` is the Lease to replace or delete, or None to create it. `shard` is -1 for a member Lease."""

    do: LeaseVerb
    name: str
    shard: int = -1
    lease: Lease | None = None


@value_class
class ElectionState:
    """The state of one replica (its "view"): its identity, the Leases that it has seen, and its tenures."""

    me: str
    shards: int = 4
    terms: Terms = field(default_factory=Terms)
    seen: Mapping[str, ObservedLease] = field(default_factory=dict)
    tenures: Mapping[int, LeaseTerm] = field(default_factory=dict)
    beaten: float | None = None  # start of the last heartbeat
    looked: bool = False  # the Leases have been listed at least once
    stopping: bool = False
    suspended: bool = False  # the replica keeps running, but cannot reconcile

    @property
    def absent(self) -> bool:
        """Whether this replica wants no shard."""
        return self.stopping or self.suspended


def shard_name(shard: int) -> str:
    """The name of a shard's Lease."""
    return f"{SHARD_PREFIX}{shard}"


def member_name(identity: str) -> str:
    """The name of a member's Lease."""
    return f"{MEMBER_PREFIX}{identity}"


def open_until(view: ElectionState, shard: int) -> float | None:
    """The time at which the fence of a shard closes, or None if this replica does not hold the shard or has drained it."""
    tenure = view.tenures.get(shard)
    if tenure is None or tenure.phase is LeasePhase.DRAINED:
        return None
    return tenure.renewed + view.terms.fence


def members(view: ElectionState, now: float) -> list[str]:
    """The members that share the shards: the live replicas that are not outdated, and this one if it takes part."""
    others = {lease.holder for lease in _live_member_leases(view, now) if not lease.outdated} - {view.me}
    return sorted(others if view.absent or awaited_members(view, now) else others | {view.me})


def has_joined(view: ElectionState) -> bool:
    """Whether the member Lease of this replica is stored."""
    known = view.seen.get(member_name(view.me))
    return known is not None and bool(known.lease.version)


def awaited_members(view: ElectionState, now: float) -> list[Lease]:
    """The outdated members that keep this replica from joining. In a rollback, it has joined already, and keeps its shards."""
    return [] if has_joined(view) else [lease for lease in _live_member_leases(view, now) if lease.outdated]


def _live_member_leases(view: ElectionState, now: float) -> list[Lease]:
    """The member Leases that have changed within their duration."""
    live = (seen.lease for seen in view.seen.values() if not _is_expired(view, seen, now))
    return [lease for lease in live if lease.name.startswith(MEMBER_PREFIX) and lease.holder]


# Updating the view


def observe(view: ElectionState, leases: Iterable[Lease], asked: float, now: float) -> ElectionState:
    """The view after a list that was sent at `asked` and returned at `now`. This replica's later writes take precedence."""
    seen = {name: known for name, known in view.seen.items() if known.written is not None and known.written >= asked}
    for lease in leases:
        known = view.seen.get(lease.name)
        if lease.name in seen:
            continue
        if known is not None and known.lease.version == lease.version:
            seen[lease.name] = replace(known, stale=False)
        else:
            seen[lease.name] = ObservedLease(lease, now)
    for name, known in view.seen.items():
        if name not in seen:
            seen |= _tombstone(known.lease, known.since if not known.lease.version else now)
    return replace(view, seen=seen, looked=True)


def on_event(view: ElectionState, lease: Lease, now: float, *, deleted: bool = False) -> ElectionState:
    """The view after a watch event. The response to a write of this replica may have been newer."""
    known = view.seen.get(lease.name)
    if known is not None and (older(lease.version, known.lease.version) or (lease == known.lease and not deleted)):
        return view
    others = {name: each for name, each in view.seen.items() if name != lease.name}
    return replace(view, seen=others | (_tombstone(lease, now) if deleted else {lease.name: ObservedLease(lease, now)}))


def _tombstone(lease: Lease, since: float) -> dict[str, ObservedLease]:
    """The entry to keep for a deleted Lease. The holder of a shard may not know of the deletion, so the shard is not free yet."""
    held = lease.holder and lease.name.startswith(SHARD_PREFIX)
    return {lease.name: ObservedLease(replace(lease, version="", uid=""), since)} if held else {}


def sent(view: ElectionState, action: LeaseAction, now: float) -> ElectionState:
    """The view when the request of `action` is about to be sent."""
    if action.do is LeaseVerb.HEARTBEAT:
        return replace(view, beaten=now)
    tenure = view.tenures.get(action.shard)
    return _with_tenure(view, action.shard, replace(tenure, tried=now)) if tenure is not None else view


def on_response(view: ElectionState, action: LeaseAction, lease: Lease | None, asked: float, now: float) -> ElectionState:
    """The view after a request succeeded. `lease` is the stored Lease, or None if it was deleted."""
    seen = {name: known for name, known in view.seen.items() if name != action.name}
    if lease is not None:
        watched = view.seen.get(action.name)
        overtaken = watched is not None and older(lease.version, watched.lease.version)
        seen[action.name] = watched if watched is not None and overtaken else ObservedLease(lease, now, written=now)
    view = replace(view, seen=seen)
    if action.do is LeaseVerb.ACQUIRE:
        # A replica that is stopping or suspended by now releases the shard at once.
        phase = LeasePhase.DRAINED if view.absent else LeasePhase.HOLDING
        inherited = action.lease is not None and action.lease.holder != ""
        return _with_tenure(
            view, action.shard, LeaseTerm(acquired=now, renewed=asked, tried=asked, phase=phase, inherited=inherited)
        )
    if action.do is LeaseVerb.RELEASE:
        return _without_tenure(view, action.shard)
    tenure = view.tenures.get(action.shard)
    if action.do is LeaseVerb.RENEW and tenure is not None and now < tenure.renewed + view.terms.fence:
        return _with_tenure(view, action.shard, replace(tenure, renewed=asked))
    return view  # too late for this tenure: the next step ends it


def on_failure(view: ElectionState, action: LeaseAction, *, stale: bool) -> ElectionState:
    """The view after a request failed. With `stale`, the Lease has changed, so it is not written until it is read again."""
    known = view.seen.get(action.name)
    if not stale or (known is not None and known.lease.version != (action.lease.version if action.lease else "")):
        return view  # after a conflict, the watch may already have delivered the other version
    if known is None:
        known = ObservedLease(Lease(action.name, "", ""), 0.0)
    return replace(view, seen=dict(view.seen) | {action.name: replace(known, stale=True, written=None)})


def on_drained(view: ElectionState, shard: int) -> ElectionState:
    """The view when the work of a shard that is being drained has ended."""
    tenure = view.tenures.get(shard)
    if tenure is None or tenure.phase is not LeasePhase.DRAINING:
        return view
    return _with_tenure(view, shard, replace(tenure, phase=LeasePhase.DRAINED))


def stopping(view: ElectionState) -> ElectionState:
    """The view of a replica that begins to stop."""
    return replace(view, stopping=True)


def is_released(view: ElectionState) -> bool:
    """Whether a stopping replica has released all its Leases."""
    if not view.stopping or view.tenures:
        return False
    return not has_joined(view) and not any(_is_mine(view, known) for known in view.seen.values())


# Deciding


def step(view: ElectionState, now: float) -> tuple[ElectionState, tuple[LeaseAction, ...]]:
    """The updated view and the actions that are due, with at most one request for each Lease."""
    view = _end_lost_tenures(view, now)
    living = members(view, now)
    view, draining = _drain(view, living, now)
    actions = [*draining, *_member_actions(view, now)]
    for shard in range(view.shards):
        action = _shard_action(view, shard, living, now)
        if action is not None:
            actions.append(action)
    return view, tuple(actions)


def _end_lost_tenures(view: ElectionState, now: float) -> ElectionState:
    """End the tenures whose fence has closed, and those whose Lease another replica holds."""
    for shard, tenure in view.tenures.items():
        known = view.seen.get(shard_name(shard))
        taken = known is not None and not known.stale and known.lease.holder != view.me
        if taken or now >= tenure.renewed + view.terms.fence:
            view = _without_tenure(view, shard)
    return view


def _drain(view: ElectionState, living: list[str], now: float) -> tuple[ElectionState, list[LeaseAction]]:
    """Start draining the shards that are assigned to another member, and end the drains that have timed out."""
    begun: list[LeaseAction] = []
    for shard, tenure in view.tenures.items():
        if tenure.phase is LeasePhase.HOLDING and owner(shard, living, view.shards) != view.me:
            view = _with_tenure(view, shard, replace(tenure, phase=LeasePhase.DRAINING, drain_by=now + view.terms.drain))
            begun.append(LeaseAction(LeaseVerb.DRAIN, shard_name(shard), shard))
        elif tenure.phase is LeasePhase.DRAINING and now >= tenure.drain_by:
            view = _with_tenure(view, shard, replace(tenure, phase=LeasePhase.DRAINED))
    return view, begun


def _member_actions(view: ElectionState, now: float) -> list[LeaseAction]:
    mine = view.seen.get(member_name(view.me))
    name = member_name(view.me)
    if view.absent:
        return [LeaseAction(LeaseVerb.DELETE, name, lease=mine.lease)] if mine is not None and not mine.stale else []
    actions: list[LeaseAction] = []
    due = view.beaten is None or now >= view.beaten + (view.terms.renew if mine is not None else view.terms.retry)
    writable = view.looked and not awaited_members(view, now) and not (mine is not None and mine.stale)
    if due and writable:
        actions.append(LeaseAction(LeaseVerb.HEARTBEAT, name, lease=mine.lease if mine is not None else None))
    for other, seen in view.seen.items():
        silent = now >= seen.since + view.terms.forget and _is_expired(view, seen, now)
        of_other_member = other.startswith(MEMBER_PREFIX) and other != name
        if of_other_member and not seen.stale and silent:
            actions.append(LeaseAction(LeaseVerb.DELETE, other, lease=seen.lease))
    return actions


def _shard_action(view: ElectionState, shard: int, living: list[str], now: float) -> LeaseAction | None:
    name = shard_name(shard)
    known, tenure = view.seen.get(name), view.tenures.get(shard)
    if not view.looked or (known is not None and known.stale):
        return None
    lease = known.lease if known is not None and known.lease.version else None
    if tenure is None:
        if owner(shard, living, view.shards) == view.me:
            return LeaseAction(LeaseVerb.ACQUIRE, name, shard, lease) if _is_free(view, known, now) else None
        # Without a release, the next holder would wait for a whole Lease duration.
        return LeaseAction(LeaseVerb.RELEASE, name, shard, lease) if known is not None and _is_mine(view, known) else None
    if tenure.phase is LeasePhase.DRAINED:
        return LeaseAction(LeaseVerb.RELEASE, name, shard, lease)
    # After a failed attempt, the next one follows after `retry`.
    due = tenure.renewed + view.terms.renew if tenure.tried == tenure.renewed else tenure.tried + view.terms.retry
    return LeaseAction(LeaseVerb.RENEW, name, shard, lease) if now >= due else None


def _is_mine(view: ElectionState, seen: ObservedLease) -> bool:
    return seen.lease.holder == view.me and bool(seen.lease.version)


def _is_free(view: ElectionState, seen: ObservedLease | None, now: float) -> bool:
    # The Lease can name this replica without a tenure: the response to its acquisition was lost, or its fence has closed.
    return seen is None or seen.lease.holder in ("", view.me) or _is_expired(view, seen, now)


def _is_expired(view: ElectionState, seen: ObservedLease, now: float) -> bool:
    return now >= seen.since + max(seen.lease.duration, view.terms.lease)


def _with_tenure(view: ElectionState, shard: int, tenure: LeaseTerm) -> ElectionState:
    return replace(view, tenures=dict(view.tenures) | {shard: tenure})


def _without_tenure(view: ElectionState, shard: int) -> ElectionState:
    return replace(view, tenures={number: tenure for number, tenure in view.tenures.items() if number != shard})
