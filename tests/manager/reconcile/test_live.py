"""Reading live state: from the watch if possible, otherwise from the server, and absent only if that is proven."""

import asyncio
from dataclasses import dataclass, field
from typing import Any, cast

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Resource
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.live import LiveReader
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.tenancy import Tenancy
from tests.support.build import MANAGER, ME, OTHER, hold, live, record, stored, want

WANT = want()
RESOURCE = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)
NEWER = Resource("", "v2", "ConfigMap", "configmaps", namespaced=True)
ACTOR = Actor(Identity("platform", "distributor"), ME)
SPACES = {"solar-dev": {"metadata": {"name": "solar-dev"}}, "going": {"metadata": {"name": "going", "deletionTimestamp": "x"}}}
LABEL = f"parent.copyhold.dev/{ME}"
ENTRY = {"manager": MANAGER, "operation": "Apply", "fieldsV1": {"f:metadata": {"f:labels": {f"f:{LABEL}": {}}}}}
MINE = stored(ENTRY, labels={LABEL: "created"})

Answer = Manifest | Problem | None


@dataclass
class Reads:
    """A World that responds by version and by user, and records its requests. Namespaces are looked up by name."""

    answers: dict[tuple[str, str], Answer] = field(default_factory=dict)
    other: Resource | Problem = NEWER
    asked: list[str] = field(default_factory=list)

    async def get(
        self, resource: Resource, namespace: str, name: str, *, actor: Actor | None = None, metadata: bool = False
    ) -> Manifest | None:
        """The response for this version and this user."""
        who, what = "account" if actor else "manager", f"Namespace/{name}" if resource == NAMESPACES else resource.version
        self.asked.append(f"{what} {'metadata' if metadata else 'body'} as {who}")
        return _raised(self.answers.get((what, who)))

    async def any_version(self, group: str, kind: str) -> Resource:
        """Another version, or the error for the kind."""
        self.asked.append(f"versions of {kind}")
        if isinstance(self.other, Problem):
            raise self.other
        return self.other


def _raised(answer: Answer) -> Manifest | None:
    if isinstance(answer, Problem):
        raise answer
    return answer


def sight(reads: Reads, *seen: Manifest, optimistic: bool = True, **rest: Any) -> LiveReader:
    """A reader for a World with two namespaces, whose watch has delivered these objects."""
    index = TargetIndex()
    index.mark_synced("", "ConfigMap")
    for manifest in seen:
        index.put("", "ConfigMap", manifest)

    async def created_by(uid: str, key: Key) -> bool:
        return uid == OTHER

    about: dict[str, Any] = {"exists": lambda uid: uid != "uid-dead", "created_by": created_by, **rest}
    kin = frozenset({"copyhold.dev/globaltenantresource", "copyhold.dev/tenantresource"})
    return LiveReader(cast(ClusterReader, reads), ACTOR, Tenancy({}, SPACES), index, related=kin, optimistic=optimistic, **about)


# Metadata.


async def test_watched_object_is_not_read() -> None:
    reads = Reads()
    assert await sight(reads, MINE).live(RESOURCE, WANT.key, record()) == observe(MINE)
    assert reads.asked == []


async def test_an_object_of_another_parent_is_read() -> None:
    """The index omits the object's origin annotations, which may name this parent."""
    reads = Reads({("v1", "manager"): stored()})
    assert await sight(reads, stored()).live(RESOURCE, WANT.key, None) == observe(stored())
    assert reads.asked == ["v1 metadata as manager"]


async def test_unknown_target_is_assumed_absent() -> None:
    """The create-only apply fails if the object exists."""
    reads = Reads({("v1", "manager"): stored()})
    assert await sight(reads).live(RESOURCE, WANT.key, None) is None
    assert reads.asked == []


async def test_plan_reads_an_unknown_target() -> None:
    """A plan has no apply that would detect the object."""
    reads = Reads({("v1", "manager"): stored()})
    assert await sight(reads, optimistic=False).live(RESOURCE, WANT.key, None) == observe(stored())


@pytest.mark.parametrize(
    ("shown", "remembered", "fresh", "told", "reason"),
    [
        pytest.param(True, True, False, True, "the watch cache has the object", id="in the cache"),
        pytest.param(False, False, False, True, "an unknown object is treated as absent", id="unknown"),
        pytest.param(False, True, False, False, "the inventory records that it was created", id="recorded, but not in the cache"),
        pytest.param(True, True, True, False, "the watch may lag behind", id="fresh"),
        pytest.param(False, False, True, False, "the create-only apply found an existing object", id="unknown, fresh"),
    ],
)
def test_cache_lookup_reports_whether_it_knows_the_object(
    shown: bool, remembered: bool, fresh: bool, told: bool, reason: str
) -> None:
    there = sight(Reads(), *([MINE] if shown else []))
    found = there.cached(RESOURCE, WANT.key, record() if remembered else None, fresh=fresh)
    assert found == (told, observe(MINE) if shown and not fresh else None), reason


async def test_recorded_target_that_is_missing_from_the_watch_is_read() -> None:
    """The object may have lost its label, or its watch may be down."""
    reads = Reads({("v1", "manager"): stored()})
    assert await sight(reads).live(RESOURCE, WANT.key, record()) == observe(stored())
    assert reads.asked == ["v1 metadata as manager"]


async def test_fresh_read_bypasses_the_watch() -> None:
    """After a 409 the watch may lag behind."""
    reads = Reads({("v1", "manager"): stored(resourceVersion="11")})
    found = await sight(reads, stored()).live(RESOURCE, WANT.key, None, fresh=True)
    assert found is not None
    assert found.version == "11"


async def test_record_without_a_plural_counts_as_never_created() -> None:
    reads = Reads()
    assert await sight(reads).live(Resource("x", "v1", "Y", "", namespaced=True), WANT.key, record()) is None
    assert reads.asked == []


@pytest.mark.parametrize("fresh", [False, True])
async def test_objects_of_a_deleted_namespace_count_as_deleted(fresh: bool) -> None:
    """The namespace itself is read, because a 403 for an object in it would hide the 404."""
    reads = Reads()
    there, key = sight(reads, stored(namespace="gone")), WANT.key._replace(namespace="gone")
    assert await there.live(RESOURCE, key, record(), fresh=fresh) is None
    assert await there.body(RESOURCE, key) is None
    assert reads.asked == ["Namespace/gone metadata as manager"]


@pytest.mark.parametrize("fresh", [False, True])
async def test_namespace_that_is_not_cached_yet_does_not_count_as_deleted(fresh: bool) -> None:
    key, made = WANT.key._replace(namespace="new"), stored(namespace="new")
    reads = Reads({("v1", "manager"): made, ("Namespace/new", "manager"): {"metadata": {"name": "new"}}})
    assert await sight(reads).live(RESOURCE, key, record(), fresh=fresh) == observe(made)
    assert reads.asked == ["Namespace/new metadata as manager", "v1 metadata as manager"]


async def test_deleted_namespace_is_read_once_for_all_its_targets() -> None:
    reads = Reads()
    there = sight(reads)
    keys = [WANT.key._replace(namespace="gone", name=f"x-{number}") for number in range(10)]
    assert await asyncio.gather(*(there.live(RESOURCE, key, record()) for key in keys)) == [None] * 10
    assert reads.asked == ["Namespace/gone metadata as manager"]


async def test_unreadable_namespace_does_not_count_as_deleted() -> None:
    reads = Reads({("Namespace/gone", "manager"): Unavailable("no answer")})
    with pytest.raises(Unavailable):
        await sight(reads).live(RESOURCE, WANT.key._replace(namespace="gone"), record())


async def test_cluster_scoped_target_is_read_without_a_namespace_check() -> None:
    reads = Reads({("Namespace/a", "manager"): stored()})
    assert await sight(reads).live(NAMESPACES, Key("", "Namespace", "", "a"), record()) is not None


async def test_kind_that_the_controller_may_not_read_is_read_as_the_service_account() -> None:
    reads = Reads({("v1", "manager"): Forbidden("no"), ("v1", "account"): stored()})
    assert await sight(reads).live(RESOURCE, WANT.key, record()) == observe(stored())
    assert reads.asked == ["v1 metadata as manager", "v1 metadata as account"]


ELSEWHERE: list[Any] = [
    pytest.param({("v1", "manager"): Gone("g", what="kind"), ("v2", "manager"): stored()}, NEWER, True, id="another version"),
    pytest.param({("v1", "manager"): Gone("g", what="kind")}, NEWER, False, id="another version has none"),
    pytest.param({("v1", "manager"): Gone("g", what="kind")}, Blocked(Reason.KIND_UNKNOWN, "k"), False, id="the kind is removed"),
    pytest.param({("v1", "manager"): Gone("g", what="namespace")}, NEWER, False, id="the namespace is deleted"),
]


@pytest.mark.parametrize(("answers", "other", "there"), ELSEWHERE)
async def test_unserved_version_falls_back_to_another_version(
    answers: dict[tuple[str, str], Answer], other: Resource | Problem, there: bool
) -> None:
    assert (await sight(Reads(answers, other)).live(RESOURCE, WANT.key, record()) is not None) is there


@pytest.mark.parametrize(
    ("answers", "other", "problem"),
    [
        pytest.param({("v1", "manager"): Unavailable("timeout")}, NEWER, Unavailable, id="the read failed"),
        pytest.param({("v1", "manager"): Gone("g", what="kind")}, RESOURCE, Unavailable, id="the same version, served again"),
        pytest.param(
            {("v1", "manager"): Forbidden("no"), ("v1", "account"): Forbidden("no")}, NEWER, Forbidden, id="both are refused"
        ),
        pytest.param({("v1", "manager"): Gone("g", what="kind")}, Unavailable("discovery"), Unavailable, id="discovery failed"),
        pytest.param(
            {("v1", "manager"): Gone("g", what="kind")}, Blocked(Reason.WATCH_FORBIDDEN, "x"), Blocked, id="discovery is refused"
        ),
    ],
)
async def test_failed_read_does_not_count_as_absent(
    answers: dict[tuple[str, str], Answer], other: Resource | Problem, problem: type[Problem]
) -> None:
    with pytest.raises(problem):
        await sight(Reads(answers, other)).live(RESOURCE, WANT.key, record())


# Bodies.


async def test_body_is_read_as_the_service_account() -> None:
    reads = Reads({("v1", "account"): stored()})
    assert await sight(reads, stored()).body(RESOURCE, WANT.key) == stored()
    assert reads.asked == ["v1 body as account"]


async def test_forbidden_body_is_an_error() -> None:
    """A condition would treat a null object as absent."""
    reads = Reads({("v1", "account"): Forbidden("no"), ("v1", "manager"): stored()})
    with pytest.raises(Forbidden):
        await sight(reads).body(RESOURCE, WANT.key)
    assert reads.asked == ["v1 body as account"]


# Other owners.


def test_deleted_parents_and_the_parent_itself_are_not_other_owners() -> None:
    there = live(hold(), hold(OTHER), hold("uid-dead"))
    assert sight(Reads()).other_parents(there, MANAGER) == (hold(OTHER),)
    assert sight(Reads()).other_parents(None, MANAGER) == ()


@pytest.mark.parametrize(
    ("held", "kin", "reason"),
    [
        pytest.param([hold(OTHER)], True, "the label and the inventory agree", id="created by a parent of the same kind"),
        pytest.param([hold(OTHER, kind="tenantresource")], True, "both kinds can share a target", id="created by the other kind"),
        pytest.param([hold(OTHER, "adopted")], False, "it adopted the object", id="adopted by a parent of the same kind"),
        pytest.param(
            [hold(OTHER, kind="resourcepermit")], False, "permits do not share targets with these kinds", id="created by a permit"
        ),
        pytest.param([hold("uid-third")], False, "the other parent's inventory does not list it", id="not recorded"),
        pytest.param([hold("uid-third"), hold(OTHER)], True, "one such parent is enough", id="one of two"),
        pytest.param([], False, "no parent manages it", id="no parent"),
    ],
)
async def test_another_creator_needs_both_the_ownership_proof_and_a_record(held: list[Any], kin: bool, reason: str) -> None:
    """The label can be copied, and the record can be outdated."""
    assert (await sight(Reads()).creator(WANT, tuple(held)) is not None) is kin, reason


@pytest.mark.parametrize(("namespace", "going"), [("going", True), ("solar-dev", False), ("gone", False), ("", False)])
def test_namespace_is_terminating_only_until_it_is_deleted(namespace: str, going: bool) -> None:
    assert sight(Reads()).namespace_is_terminating(WANT.key._replace(namespace=namespace)) is going


def test_resource_of_a_target_comes_from_its_record_without_discovery() -> None:
    assert resource_of(record()) == resource_of(WANT) == Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)


def test_last_write_response_is_not_trusted_for_an_unwatched_kind() -> None:
    there = sight(Reads(), stored())
    there.index.mark_synced("", "ConfigMap", synced=False)
    assert there.cached(RESOURCE, WANT.key, record()) == (False, None)
