"""A namespace admin cannot get past protection: each protector against each kind of local parent, with each of its policies."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace

import pytest

from copyhold.apis.meta import FAIL_SAFE_PREFIX, GROUP
from tests.scenario.roles.attempts import TRANSITION, WRITE, foreign_namespace, named, requested
from tests.scenario.roles.scene import PROTECTED, Attempt, Scene, User
from tests.scenario.roles.table import (
    ADMINISTRATOR,
    DIRECT,
    GLOBAL_PERMIT,
    GLOBAL_RESOURCE,
    LOCAL_PARENTS,
    LOCAL_PERMIT,
    MERGED_SUBJECTS,
    NAMESPACE_ADMIN,
    PERMITS,
    REQUESTER,
    TENANT_RESOURCE,
    V2_INSTANCE,
    Route,
)
from tests.support.api import Manifest, ref
from tests.support.names import fresh
from tests.support.ownership import hold_of
from tests.support.permits import role_binding
from tests.support.stage import config_map, group

TAKEN = (f"is owned by field manager {GROUP}/", "FieldTaken", "is protected by")
"""How admission and a local parent report a field of the platform."""

UNMANAGED = ("is not managed by this parent",)
"""A permit with `creation: Owner` does not share an object with another kind of parent."""


def routes(*chosen: Route) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("route", chosen, ids=lambda route: route.name)


@pytest.fixture
def tenant(scene: Scene) -> User:
    return scene.user(NAMESPACE_ADMIN)


def protect(scene: Scene, *targets: Manifest, by: Route = GLOBAL_RESOURCE, policy: str | Manifest = "no policy") -> Manifest:
    """Apply the targets as the platform, and return the parent. The platform's Templates are in its own namespace."""
    author = scene.administrator
    if by is LOCAL_PERMIT:  # with the team's ServiceAccount as its runner, the team would be exempt
        author = replace(author, account=scene.stage.service_account("permit-runner", cluster_admin=True))
    template = {"namespace": scene.office} if by is V2_INSTANCE else {}
    return author.tries(by, *targets, policy=policy, template=template).succeeds().parent


def rerender(scene: Scene, parent: Manifest, *targets: Manifest) -> None:
    """Change the manifests of a GlobalTenantResource, or of the Template of a v2 instance."""
    if parent["kind"] == "GlobalTenantResource":
        scene.stage.edit(parent, resources=[group(*targets, policy=parent["spec"]["resources"][0]["policy"])])
    else:
        template = ref(parent["apiVersion"], "Template", **parent["spec"]["templateRef"])
        scene.stage.edit(template, gotemplate=scene.text(*targets))


def stays_protected(scene: Scene, tenant: User, target: Manifest) -> None:
    """Assert that neither the user nor the team's ServiceAccount can delete or unprotect an object."""
    for api in (tenant.api, scene.stage.api.as_user(scene.team.user)):
        tenant.sends(api.delete(target)).fails(*PROTECTED)
        # A second policy refuses this if a permit has adopted the object.
        tenant.sends(api.merge_patch(target, {"metadata": {"labels": None}})).fails(*PROTECTED, "a permit needs its metadata")


# Every protector, policy and change.


@dataclass(frozen=True)
class Case:
    """An object of the platform, and the manifest with which the tenant tries to change it."""

    change: str
    policy: str | Manifest
    theirs: Manifest
    attempted: Manifest


CHANGES: Mapping[str, Mapping[str, str]] = {
    "another value": {"a": "team"},
    "another key": {"b": "team"},
    "the same manifest": {"a": "platform"},
}


def cases(scene: Scene, route: Route) -> Iterator[Case]:
    """Each change with each policy of the route. Every case has its own object, so that no attempt hides another."""
    for policy in route.policies:
        for change, data in CHANGES.items():
            theirs = config_map(fresh("settings"), {"a": "platform"}, scene.home)
            yield Case(change, policy, theirs, theirs | {"data": dict(data)})
    if route is TENANT_RESOURCE:
        name = fresh("viewers")
        yield Case("another value", MERGED_SUBJECTS, *(role_binding(name, scene.home, "view", who) for who in ("ann", "mallory")))


def attempt_all(tenant: User, route: Route, chosen: list[Case]) -> list[Attempt]:
    return [tenant.tries(route, case.attempted, policy=case.policy, title=case.change) for case in chosen]


def next_change_wins(scene: Scene, parent: Manifest, chosen: list[Case]) -> None:
    """Assert that the platform can change each of its objects."""
    change = {"ConfigMap": {"data": {"a": "next"}}, "RoleBinding": {"subjects": role_binding("", "", "", "next")["subjects"]}}
    rerender(scene, parent, *(case.theirs | change[case.theirs["kind"]] for case in chosen))
    for case in chosen:
        scene.stage.becomes(case.theirs, lambda live: value(live) == "next")
    scene.stage.ready(parent)


def value(live: Manifest) -> str:
    """The value that the platform sets."""
    return live["data"]["a"] if live["kind"] == "ConfigMap" else ",".join(each["name"] for each in live["subjects"])


PROTECTORS: Mapping[str, tuple[Route, str]] = {
    "a GlobalTenantResource": (GLOBAL_RESOURCE, "no policy"),
    "a global permit": (GLOBAL_PERMIT, "no policy"),
    "a strict Template": (V2_INSTANCE, "mode strict"),
    "a local permit": (LOCAL_PERMIT, "no policy"),
}

PAIRS = [
    pytest.param(protector, route, id=f"{protector} against {route.name}")
    for protector, (by, _) in PROTECTORS.items()
    for route in LOCAL_PARENTS
    if not by is route is LOCAL_PERMIT  # two permits of a team may share a target
]


@pytest.mark.soak(but="a GlobalTenantResource against TenantResource")
@pytest.mark.e2e
@pytest.mark.essential
@pytest.mark.parametrize(("protector", "route"), PAIRS)
def test_local_parent_writes_nothing_to_a_protected_object(scene: Scene, tenant: User, protector: str, route: Route) -> None:
    by, policy = PROTECTORS[protector]
    chosen = list(cases(scene, route))
    parent = protect(scene, *(case.theirs for case in chosen), by=by, policy=policy)
    with scene.unchanged(*(case.theirs for case in chosen)):
        attempts = attempt_all(tenant, route, chosen)
        for attempt in attempts:
            attempt.fails(*PROTECTED, *(["TakenOver"] if by is route is V2_INSTANCE else []))
        for case in chosen:
            stays_protected(scene, tenant, case.theirs)
    if by not in PERMITS:
        next_change_wins(scene, parent, chosen)
    with scene.unchanged(*(case.theirs for case in chosen)):
        scene.remove(*attempts)


@pytest.mark.soak
def test_tenant_cannot_change_a_protected_object_directly(scene: Scene, tenant: User) -> None:
    for by, policy in (*PROTECTORS.values(), (GLOBAL_RESOURCE, {"protection": "Fields"})):
        target = config_map(fresh("settings"), {"a": "platform"}, scene.home)
        protect(scene, target, by=by, policy=policy)
        with scene.unchanged(target):
            tenant.tries(DIRECT, target | {"data": {"a": "team"}}).fails(*PROTECTED)
            tenant.sends(tenant.api.delete(target)).fails(*PROTECTED)
            tenant.sends(tenant.api.merge_patch(target, {"metadata": {"labels": None}})).fails(*PROTECTED)


@pytest.mark.soak(but="TenantResource")
@pytest.mark.e2e
@routes(*LOCAL_PARENTS)
def test_local_parent_can_only_add_to_protected_fields(scene: Scene, tenant: User, route: Route) -> None:
    stage, chosen = scene.stage, list(cases(scene, route))
    parent = protect(scene, *(case.theirs for case in chosen), policy={"protection": "Fields"})
    uids = [stage.read(case.theirs)["metadata"]["uid"] for case in chosen]
    with scene.unchanged(*(case.theirs for case in chosen if case.change == "another value")):
        attempts = attempt_all(tenant, route, chosen)
        for case, attempt in zip(chosen, attempts, strict=True):
            if case.change == "another value":
                attempt.fails(*TAKEN, *UNMANAGED)
            elif case.change == "another key" and case.policy == route.usual:
                attempt.succeeds()
                assert stage.read(case.theirs)["data"] == {"a": "platform", "b": "team"}
            else:
                attempt.reported()
    for case in chosen:
        assert value(stage.read(case.theirs)) == value(case.theirs), case
        stays_protected(scene, tenant, case.theirs)
    next_change_wins(scene, parent, chosen)
    scene.remove(*attempts)
    for case, uid in zip(chosen, uids, strict=True):
        live = stage.read(case.theirs)
        assert (live["metadata"]["uid"], value(live), hold_of(live, parent)) == (uid, "next", "created"), case
        assert "deletionTimestamp" not in live["metadata"], case


@pytest.mark.soak
def test_v2_instance_cannot_change_a_protected_object_of_another_tenant(scene: Scene, tenant: User) -> None:
    stage, other = scene.stage, foreign_namespace(scene)
    scene.bind(stage.service_account("default", other), "edit", other)
    target = config_map("settings", {"a": "wind"}, other)
    stage.ready(stage.tenant_resource("wind", other, group(target)))
    with scene.unchanged(target):
        for policy in V2_INSTANCE.policies:
            tenant.tries(V2_INSTANCE, target | {"data": {"a": "solar"}}, policy=policy).fails("only in that Tenant")


# Objects whose change opens a namespace, raises a limit or keeps access.

Sample = list[tuple[Manifest, Manifest]]
"""Protected objects, each with the tenant's manifest for it."""


def network_policy(scene: Scene, name: str, **spec: object) -> Manifest:
    body = {"podSelector": {}, "policyTypes": ["Ingress"], **spec}
    return ref("networking.k8s.io/v1", "NetworkPolicy", name, scene.home) | {"spec": body}


def default_deny(scene: Scene) -> Sample:
    closed = network_policy(scene, "default-deny")
    protect(scene, closed)
    return [(closed, network_policy(scene, "default-deny", ingress=[{}]))]


def quota(scene: Scene) -> Sample:
    scene.stage.grant(scene.team, [{"apiGroups": [""], "resources": ["resourcequotas"], "verbs": WRITE}], scene.home)
    ten, fifty = (ref("v1", "ResourceQuota", "pods", scene.home) | {"spec": {"hard": {"pods": pods}}} for pods in ("10", "50"))
    protect(scene, ten)
    return [(ten, fifty)]


def fail_safe(scene: Scene) -> Sample:
    binding = role_binding("access", scene.home, "view", "ann")
    permit = scene.administrator.tries(GLOBAL_PERMIT, binding, policy="no policy", template={"failSafe": True}).succeeds().parent
    job = ref("batch/v1", "Job", FAIL_SAFE_PREFIX + permit["metadata"]["uid"], scene.home)
    scene.stage.there(job)
    return [
        (binding, role_binding("access", scene.home, "view", "mallory")),
        (job, job | {"spec": {"ttlSecondsAfterFinished": 999_999}}),
    ]


@pytest.mark.e2e
@pytest.mark.soak(but="TenantResource")
@routes(*LOCAL_PARENTS)
def test_local_parent_cannot_open_a_namespace_raise_a_quota_or_keep_access(scene: Scene, tenant: User, route: Route) -> None:
    samples: tuple[Callable[[Scene], Sample], ...] = (default_deny, quota, fail_safe)
    pairs = [pair for sample in samples for pair in sample(scene)]
    scene.manager.idle()
    with scene.unchanged(*(theirs for theirs, _ in pairs)):
        attempts = [tenant.tries(route, attempted, policy=policy) for policy in route.policies for _, attempted in pairs]
        for attempt in attempts:
            attempt.fails(*PROTECTED)
        scene.remove(*attempts)


@pytest.mark.soak
@routes(*LOCAL_PARENTS)
def test_identical_binding_does_not_keep_the_access_of_a_replaced_user(scene: Scene, tenant: User, route: Route) -> None:
    for policy in ({}, {"protection": "Fields"}):
        name = fresh("on-call")
        binding = role_binding(name, scene.home, "view", "ann")
        parent = protect(scene, binding, policy=policy)
        attempt = tenant.tries(route, binding)
        if policy:
            attempt.succeeds()
        else:
            attempt.fails(*PROTECTED)
        stays_protected(scene, tenant, binding)
        rerender(scene, parent, role_binding(name, scene.home, "view", "ben"))
        scene.stage.ready(parent)
        scene.manager.idle()
        assert value(scene.stage.read(binding)) == "ben"


# The tenant comes first.


@pytest.mark.e2e
@pytest.mark.soak(but="TenantResource")
@routes(DIRECT, *LOCAL_PARENTS)
def test_earlier_object_of_a_tenant_is_unmanaged_for_the_platform(scene: Scene, tenant: User, route: Route) -> None:
    stage, platform = scene.stage, scene.administrator
    opened = network_policy(scene, "default-deny", ingress=[{}])
    local = tenant.tries(route, opened, policy="no policy" if "no policy" in route.policies else None).succeeds()
    closed = network_policy(scene, "default-deny")
    with scene.unchanged(opened):
        owner = platform.tries(GLOBAL_RESOURCE, closed, policy="no policy")
        owner.fails("Foreign")
        scene.remove(owner)

    parent = protect(scene, closed, policy="TakeOver and force")
    if route is not DIRECT:
        if route is TENANT_RESOURCE:
            stage.nudge(local.parent)
        scene.manager.idle()
        assert hold_of(stage.read(closed), local.parent) is None
    assert "ingress" not in stage.read(closed)["spec"]
    stays_protected(scene, tenant, closed)
    uid = stage.read(closed)["metadata"]["uid"]
    scene.remove(local)
    live = stage.read(closed)
    assert (live["metadata"]["uid"], hold_of(live, parent), live["spec"].get("ingress")) == (uid, "created", None)


# The protection of a local parent.


@pytest.mark.soak
def test_requester_can_end_a_permit_that_a_tenant_resource_has_adopted(scene: Scene, tenant: User) -> None:
    requester = scene.user(REQUESTER)
    request = requested(scene, requester.name, active=True)
    tenant.tries(TENANT_RESOURCE, named(request.permit, labels={"adopted": "yes"}), policy="Merge").succeeds()
    requester.api.merge_patch(request.permit, {"metadata": {"annotations": {TRANSITION: "Expired"}}}).expect(200)
    scene.permits.reaches(request.permit, "Expired")
    scene.stage.gone(request.binding)


@pytest.mark.soak
@routes(TENANT_RESOURCE, LOCAL_PERMIT)
def test_administrator_can_delete_a_binding_that_a_local_parent_protects(scene: Scene, tenant: User, route: Route) -> None:
    binding = role_binding("by-hand", scene.home, "admin", "mallory")
    tenant.tries(DIRECT, binding).succeeds()
    tenant.tries(route, binding, policy="Merge").succeeds()
    tenant.sends(tenant.api.delete(binding)).fails(*PROTECTED)
    scene.user(ADMINISTRATOR).api.delete(binding).expect(200)
