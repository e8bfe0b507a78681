"""The requests of one apply, and their preconditions."""

from typing import Any, cast

import orjson
import pytest

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Actor, Applied, Cluster, Resource
from copyhold.manager.reconcile.write.ssa import dry_run, prepare, remove_target_finalizer, send
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import Desired
from tests.support.build import INSTANCE, item, live, record, stored, want

OWNED: Manifest = {"apiVersion": "g/v1", "kind": "Instance", "name": "one", "uid": "uid-owner", "controller": True}
LEGACY: Manifest = {"apiVersion": "old/v1", "kind": "Instance", "name": "one", "uid": "uid-old", "controller": True}
GOING = {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": ["example.com/keep", OUTPUT_FINALIZER]}


class Server:
    """A server with at most one object, which records its requests. `left` sets the result of a JSON patch."""

    def __init__(self, found: Manifest | None, **left: Any) -> None:
        self.found = found
        self.left = left
        self.asked: list[str] = []
        self.bodies: list[Manifest] = []

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        self.asked.append("metadata" if metadata else f"body as {actor.identity.name if actor else 'the manager'}")
        return self.found

    async def json_patch(self, resource: Resource, namespace: str, name: str, operations: list[Manifest], **_: Any) -> Manifest:
        """The object after the patch."""
        self.asked.append(f"patch {[one['path'] for one in operations if one['op'] != 'test']}")
        assert self.found is not None
        return {**self.found, "metadata": {**self.found["metadata"], "resourceVersion": "11", **self.left}}

    async def apply(
        self, _resource: Resource, _namespace: str, _name: str, body: bytes, *, manager: str, dry_run: bool, **_: Any
    ) -> Applied:
        """The unchanged object."""
        self.asked.append(f"{'rehearse' if dry_run else 'apply'} by {manager}")
        self.bodies.append(orjson.loads(body))
        return Applied(False, stored())


def as_cluster(server: Server) -> Cluster:
    """Cast the fake, which has all methods that these tests use."""
    return cast(Cluster, server)


def decision(of: Desired, found: Manifest | None, verb: Verb = Verb.APPLY) -> Decision:
    """A decision about the object as it was found."""
    there = observe(found) if found else None
    return Decision(item(of, there, record(of)), verb, Reason.CHANGED, created=True)


async def test_a_plain_apply_reads_nothing() -> None:
    server = Server(stored())
    writing = await prepare(as_cluster(server), INSTANCE, decision(want(), stored()))
    await send(as_cluster(server), INSTANCE, writing)
    assert server.asked == ["apply by template-operator"]


async def test_preparatory_patch_comes_first_and_the_apply_uses_its_resource_version() -> None:
    found = stored(ownerReferences=[LEGACY])
    write_options = WriteOptions(retain=True, owner=OWNED, yields=("old/v1", "Instance", "one"))
    server = Server(found)
    await send(
        as_cluster(server),
        INSTANCE,
        await prepare(as_cluster(server), INSTANCE, decision(want(write_options=write_options), found)),
    )
    assert server.asked == [
        "body as distributor",
        "patch ['/metadata/ownerReferences/0/controller']",
        "apply by template-operator",
    ]
    assert server.bodies[0]["metadata"]["resourceVersion"] == "11"


async def test_dry_run_writes_nothing() -> None:
    found = stored(ownerReferences=[LEGACY])
    write_options = WriteOptions(retain=True, owner=OWNED, yields=("old/v1", "Instance", "one"))
    server = Server(found)
    await dry_run(as_cluster(server), INSTANCE, decision(want(write_options=write_options), found))
    assert server.asked == ["body as distributor", "rehearse by template-operator"]


@pytest.mark.parametrize("found", [None, stored(uid="u2")])
async def test_replaced_object_gets_a_new_decision(found: Manifest | None) -> None:
    with pytest.raises(Stale, match="was deleted or replaced"):
        await prepare(as_cluster(Server(found)), INSTANCE, decision(want(write_options=WriteOptions(retain=True)), stored()))


@pytest.mark.parametrize(
    ("found", "left", "gone", "asked"),
    [
        pytest.param(None, {}, True, ["metadata"], id="already deleted"),
        pytest.param(stored(uid="u2"), {}, True, ["metadata"], id="replaced"),
        pytest.param(
            stored(**GOING),
            {"finalizers": []},
            True,
            ["metadata", "patch ['/metadata/finalizers/1']"],
            id="Copyhold's finalizer was the last",
        ),
        pytest.param(
            stored(**GOING),
            {"finalizers": ["example.com/keep"]},
            False,
            ["metadata", "patch ['/metadata/finalizers/1']"],
            id="another finalizer is left",
        ),
        pytest.param(
            stored(**GOING, deletionGracePeriodSeconds=30),
            {"finalizers": []},
            False,
            ["metadata", "patch ['/metadata/finalizers/1']"],
            id="within its grace period",
        ),
        pytest.param(
            stored(**{**GOING, "finalizers": ["example.com/keep"]}),
            {},
            False,
            ["metadata"],
            id="Copyhold's finalizer is already removed",
        ),
    ],
)
async def test_finalizer_is_removed_from_a_terminating_object(
    found: Manifest | None, left: Manifest, gone: bool, asked: list[str]
) -> None:
    server = Server(found, **left)
    removal = Decision(item(None, live(terminating=True), record()), Verb.REMOVE, Reason.TERMINATING)
    assert await remove_target_finalizer(as_cluster(server), INSTANCE, removal) is gone
    assert server.asked == asked


async def test_finalizer_stays_on_an_object_that_is_not_terminating() -> None:
    """The delete request may never have arrived."""
    removal = Decision(item(None, live(), record()), Verb.REMOVE, Reason.NOT_WANTED)
    with pytest.raises(Stale, match="is no longer being deleted"):
        await remove_target_finalizer(as_cluster(Server(stored(finalizers=[OUTPUT_FINALIZER]))), INSTANCE, removal)
