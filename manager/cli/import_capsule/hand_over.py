"""Moves the targets of Capsule replications to Copyhold parents, in six steps.

All state is in the cluster, and each step can be repeated. A step ends for all replications before the next one begins, because
they may share targets or depend on each other. The controller does the work of step 5 (`policy.capsule.replications`).
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import count
from time import monotonic

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import SUCCEEDS, Manifest
from copyhold.apis.problems import Blocked, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.import_capsule.preflight import Preflight
from copyhold.manager.cli.import_capsule.replications import checked_conversion, list_replications, missing, read
from copyhold.manager.controller.cache import is_ready
from copyhold.manager.controller.handlers import resource_of
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.render.pool import Renderer
from copyhold.policy.capsule.hand_over import BEFORE, UPGRADE, entanglements, prepared, prunes, status_account
from copyhold.policy.capsule.model import NATIVE_KINDS
from copyhold.policy.capsule.rbac import account_of
from copyhold.policy.capsule.replications import is_replicated, listed_targets, manager_prefix
from copyhold.policy.delays import exponential
from copyhold.policy.kube.conditions import ready_of

MOST_OBSTACLES = 20
"""The maximum number of reasons that a refusal lists."""

REPORT_PERIOD = 30.0
"""Seconds between two lines about a long wait."""

_AGAIN = "run the command again"
_PRUNES = (
    "pruning was turned on again, so nothing is deleted: pause the tool that syncs it from Git, set spec.pruningOnDelete: false "
    f"(and policy.deletion: Orphan in each policy), and {_AGAIN}"
)


@dataclass(slots=True)
class Move:
    """A replication in the generation that was checked or written last, and the parent that succeeds it."""

    replication: Parent
    successor: Parent
    stored: bool = False  # the successor exists in the cluster

    @property
    def prefix(self) -> str:
        """The start of the replication's field managers."""
        return manager_prefix(self.replication.namespace, self.replication.name)

    @property
    def taking(self) -> bool:
        """Whether an earlier run has already annotated the successor, so that the controller takes over the targets."""
        return self.stored and self.successor.annotations.get(SUCCEEDS) == self.prefix

    @property
    def annotated(self) -> Parent:
        """The successor with the annotation that lets it take the targets."""
        manifest, annotations = self.successor.object, {**self.successor.annotations, SUCCEEDS: self.prefix}
        return Parent(self.successor.kind, manifest | {"metadata": manifest["metadata"] | {"annotations": annotations}})


@dataclass(slots=True)
class HandOver:
    """One run of the command. `show` prints each step before it begins."""

    cluster: ApiCluster
    renderer: Renderer
    show: Callable[[str], None]
    warn: Callable[[str], None]
    timeout: float  # seconds for one wait
    account: Identity | None = None
    edited: Sequence[Parent] = ()  # manifests to create instead of the conversions

    async def run(self, names: Sequence[Parent], *, dry_run: bool = False) -> None:
        """Hand these replications over. Raises Blocked with the reasons for a refusal, and the problems of the cluster."""
        staying = {one.ref.key: one for one in await list_replications(self.cluster)}
        moves, finished = [], []
        for key, name in {name.ref.key: name for name in names}.items():
            kind = NATIVE_KINDS[name.kind.kind]
            await self.cluster.resource(kind.api_version, kind.kind)  # raises if Copyhold is not installed
            replication, stored = staying.pop(key, None), await read(self.cluster, name, kind)
            if replication is not None:
                moves.append(Move(replication, await self._successor(replication, stored), stored is not None))
            elif stored is None:
                raise missing(name)
            elif is_ready(stored):
                finished.append(stored)
            else:
                remedy = f"to take objects that Capsule left behind, annotate it with {SUCCEEDS}={Move(name, stored).prefix}"
                raise _refusal([f"Capsule's {name} does not exist, and Copyhold's is not Ready: see its status; {remedy}"])
        await self._check(moves, list(staying.values()))
        for number, (text, step) in enumerate(self._steps(), 2):
            for move in moves:
                account = account_of(move.successor)
                self.show(f"{number}/6 {move.replication}: {text.format(account=f'{account.namespace}/{account.name}')}")
                if not dry_run:
                    await step(move)
        if dry_run:
            self.show("dry run: the checks have passed, and nothing was changed")
            return
        for parent in (*finished, *(move.successor for move in moves)):
            await self._annotate(parent, None)
            self.show(f"{parent} is managed by Copyhold: replace its manifest in Git before you resume syncing")

    def _steps(self) -> Iterator[tuple[str, Callable[[Move], Awaitable[None]]]]:
        yield "turn off Capsule's pruning, and set its ServiceAccount to {account}", self._prepare
        yield "cordon Capsule's replication", self._cordon
        yield f"create Copyhold's parent, with the annotation {SUCCEEDS}", self._create
        yield "wait until Copyhold owns every target and has removed Capsule's metadata", self._await_targets
        yield "delete Capsule's replication, and remove the annotation", self._delete

    async def _successor(self, replication: Parent, stored: Parent | None) -> Parent:
        if stored is not None:
            self.warn(f"Copyhold's {stored} exists already, so its spec is used as it is")
            return stored
        if self.edited:
            if given := next((one for one in self.edited if str(one) == str(replication)), None):
                return given
            raise _refusal([f"{replication}: the files have no converted manifest with this name: add it, or omit -f"])
        conversion = await checked_conversion(replication, self.account, self.renderer)
        for message in conversion.warnings:
            self.warn(f"{replication}: {message}")
        if conversion.errors:
            raise _refusal([f"{replication}: {message}" for message in conversion.errors])
        return conversion.parent

    async def _check(self, moves: Sequence[Move], staying: Sequence[Parent]) -> None:
        obstacles = []
        for move in moves:
            replication, listed = move.replication, listed_targets(move.replication.object)
            created = sum(listed.values())
            self.show(f"1/6 {replication}: compare the targets ({created} created, {len(listed) - created} adopted)")
            found = [*filter(None, [_state_obstacle(move)]), *entanglements(replication, staying)]
            if not found and not move.taking:
                preflight = Preflight(self.cluster, replication, move.successor)
                found = await preflight.obstacles(self.renderer, [one.annotated for one in moves])
                for message in dict.fromkeys(preflight.warnings):
                    self.warn(f"{replication}: {message}")
            obstacles += [f"{replication}: {message}" for message in dict.fromkeys(found)]
        if obstacles:
            raise _refusal(obstacles)
        for parent in (move.annotated for move in moves if not move.stored):
            await self.cluster.create(resource_of(parent.kind), parent.namespace, parent.object, dry_run=True)

    async def _prepare(self, move: Move) -> None:
        await self._edit(move, prepared(move.replication, account_of(move.successor)))

    async def _cordon(self, move: Move) -> None:
        await self._edit(move, {"metadata": {}, "spec": {"cordoned": True}})

    async def _edit(self, move: Move, patch: Manifest) -> None:
        """Patch the replication, and wait until Capsule has observed that."""
        if move.replication.deleting:
            return

        async def patched() -> str:
            current = _require_unchanged(move.replication, await read(self.cluster, move.replication))
            body = patch | {"metadata": patch["metadata"] | {"resourceVersion": current.resource_version}}
            stored = await self.cluster.merge_patch(resource_of(current.kind), current.namespace, current.name, body)
            move.replication = Parent(current.kind, stored)
            return ""

        async def observed() -> str:
            move.replication = current = _require_unchanged(move.replication, await read(self.cluster, move.replication))
            seen = current.status.get("observedGeneration"), status_account(current)
            wanted = current.generation, account_of(move.successor)
            return "" if seen == wanted else "Capsule has not finished its reconcile: if that lasts, check its controller"

        await self._until(move, patched)
        await self._until(move, observed)

    async def _create(self, move: Move) -> None:
        parent = move.annotated
        if not move.stored:
            await self.cluster.create(resource_of(parent.kind), parent.namespace, parent.object)
            return
        if move.taking:  # a change triggers a reconcile: Capsule may have applied its metadata again since the last run
            await self._annotate(parent, None)
        await self._annotate(parent, move.prefix)

    async def _annotate(self, parent: Parent, value: str | None) -> None:
        patch = {"metadata": {"annotations": {SUCCEEDS: value}}}
        await self.cluster.merge_patch(resource_of(parent.kind), parent.namespace, parent.name, patch)

    async def _await_targets(self, move: Move) -> None:
        waiting = list(listed_targets(move.replication.object))
        resources = {kind: await self.cluster.any_version(*kind) for kind in {(key.group, key.kind) for key in waiting}}

        async def taken() -> str:
            parent = await read(self.cluster, move.successor)
            if parent is None or parent.deleting:
                raise Blocked(Reason.REFUSED, f"Copyhold's {move.successor} was deleted, so Capsule's is kept: {_AGAIN}")
            message = ready_of(parent.status).get("message") or "no status"
            state = f"({message}): if that lasts, check that the controller runs with --tenants capsule"
            if not is_ready(parent):
                return f"Copyhold's parent is not Ready {state}"
            while waiting:
                key = waiting[-1]
                found = await self.cluster.get(resources[key.group, key.kind], key.namespace, key.name, metadata=True)
                if found is not None and is_replicated(found, move.prefix):
                    return f"Copyhold has not taken {key} {state}"
                waiting.pop()
            return ""

        await self._until(move, taken)

    async def _delete(self, move: Move) -> None:
        async def deleted() -> str:
            current = await read(self.cluster, move.replication)
            if current is not None and not current.deleting:
                current = _require_unchanged(move.replication, current)
                if listed_targets(current.object).keys() - listed_targets(move.replication.object).keys():
                    move.replication = current  # a reconcile for a new namespace was running during step 3
                    await self._await_targets(move)
                place = resource_of(current.kind), current.namespace, current.name
                await self.cluster.delete(*place, uid=current.uid, resource_version=current.resource_version)
            return "" if current is None else "Capsule has not removed its finalizer: if that lasts, check its controller"

        await self._until(move, deleted)

    async def _until(self, move: Move, attempt: Callable[[], Awaitable[str]]) -> None:
        """Repeat an attempt until it returns an empty string. Any other result says what it still waits for."""
        deadline, reported = monotonic() + self.timeout, monotonic()
        for polls in count():
            try:
                reason = await attempt()
            except Stale as problem:  # Capsule has written the status in between
                reason = str(problem)
            if not reason:
                return
            if monotonic() > deadline:
                raise Unavailable(f"{move.replication}: stopped after {self.timeout:g}s: {reason}, and {_AGAIN}")
            if monotonic() - reported > REPORT_PERIOD:
                self.show(f"    still waiting: {reason}")
                reported = monotonic()
            await asyncio.sleep(exponential(polls, 0.02, 1.0))


def _require_unchanged(known: Parent, current: Parent | None) -> Parent:
    """The current replication. Raises Blocked if another client has changed its spec."""
    if current is not None and prunes(current) and BEFORE in known.annotations:
        raise Blocked(Reason.REFUSED, f"Capsule's {known}: {_PRUNES}")
    if current is None or (current.uid, current.generation) != (known.uid, known.generation):
        remedy = f"pause the tool that syncs it from Git, and {_AGAIN}"
        raise Blocked(Reason.REFUSED, f"Capsule's {known} was changed during the hand-over, so nothing is deleted: {remedy}")
    return current


def _state_obstacle(move: Move) -> str:
    """The reason why the state of the two objects prevents the hand-over, or an empty string."""
    replication, successor = move.replication, move.successor
    if successor.deleting or (replication.deleting and not move.taking):
        return "it is being deleted: wait until that has ended"
    if not account_of(successor).namespace:
        return "Copyhold's parent has no spec.serviceAccount: set it, because Capsule must use the same one"
    begun = move.taking or BEFORE in replication.annotations
    if successor.cordoned or (replication.cordoned and not begun):
        return "it is cordoned, so its targets may be outdated: set spec.cordoned: false"
    if begun:
        return _PRUNES if prunes(replication) else ""
    if replication.status.get("processedItems") and not status_account(replication).name:
        return f"its status has no serviceAccount: {UPGRADE}"
    remedy = f"see `kubectl describe {replication.kind.crd_name}`, and correct the cause"
    return "" if is_ready(replication) else f"Capsule does not report it as Ready: {remedy}"


def _refusal(obstacles: Sequence[str]) -> Blocked:
    problem = Blocked(Reason.REFUSED, "the hand-over is refused, and nothing was changed")
    more = [f"and {len(obstacles) - MOST_OBSTACLES} more"] if len(obstacles) > MOST_OBSTACLES else []
    for line in (*obstacles[:MOST_OBSTACLES], *more):
        problem.add_note(line)
    return problem
