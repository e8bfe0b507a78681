"""A follow-up permit continues the targets of its predecessor. An unchanged UID proves that a target was never deleted."""

import pytest

from copyhold.apis.meta import ACTIVE_UNTIL_PREFIX, PARENT_EXTRA, PARENT_PREFIX
from copyhold.apis.problems import Forbidden
from tests.scenario.permits.actions import clerk, expire, given, pass_time, strip
from tests.support.api import Manifest, eventually, ref
from tests.support.faults import Call, Fault, Faulty, Send
from tests.support.ownership import holders, manager_of
from tests.support.permit.follow_ups import READ, TERMS, binding, ends, follow_up, overlap
from tests.support.permits import Permits, config_map
from tests.support.rbac import allowed
from tests.support.stage import RBAC, group


def password() -> Manifest:
    """A Secret with a fixed name, whose value differs in each rendering."""
    return ref("v1", "Secret", "fixed") | {"stringData": {"password": "{{ random_string(24) }}"}}


def targets(permits: Permits, permit: Manifest) -> list[Manifest]:
    """The live targets of a permit."""
    return [permits.stage.read(each) for one in permit["status"]["request"]["resources"] for each in one["targets"]]


def identities(found: list[Manifest]) -> list[object]:
    """The UID and the content of each object."""
    return [(each["metadata"]["uid"], each | {"metadata": None}) for each in found]


@pytest.mark.essential
def test_a_chain_of_follow_ups_keeps_the_same_objects_until_the_last_one_ends(permits: Permits) -> None:
    manager = permits.stage.manager(permits=True)
    role = ref(f"{RBAC}/v1", "Role", "{{ request.name }}") | {"rules": READ}
    access = group(role, binding("Role", "{{ request.name }}"))
    template = permits.template("fixed", access, config_map(), group(password(), policy={"condition": "object == null"}), **TERMS)
    permit = given(permits, template)
    first = targets(permits, permit)
    for minutes in (56, 55):
        after = follow_up(permits, template, permit)
        pass_time(manager, minutes=minutes)
        after = permits.reaches(after, "Active")
        pass_time(manager, minutes=5)
        ends(permits, permit)
        permit = after
        assert identities(targets(permits, permit)) == identities(first)
        assert all(holders(each) == {manager_of(permit)} for each in targets(permits, permit))
    pass_time(manager, hours=1)
    for each in first:
        permits.stage.gone(each)


@pytest.mark.e2e
def test_a_follow_up_that_is_ended_does_not_interrupt_its_predecessor(permits: Permits) -> None:
    manager = permits.stage.manager(permits=True)
    template = permits.template(**TERMS)
    permit = given(permits, template)
    first = targets(permits, permit)
    expire(permits, overlap(permits, manager, template, permit))
    assert identities(targets(permits, permit)) == identities(first)
    expire(permits, permit)
    permits.stage.api.get(first[0]).expect(404)


@pytest.mark.soak
def test_a_follow_up_that_fails_does_not_interrupt_its_predecessor(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.stopped_manager(permits=True)
    refusing: list[bool] = []

    async def refuse(_faulty: Faulty, _send: Send) -> object:
        raise Forbidden("rolebindings is forbidden")

    def judge(call: Call) -> Fault | None:
        annotations = call.body["metadata"].get("annotations") or {} if call.verb == "apply" else {}
        activation = any(key.startswith(ACTIVE_UNTIL_PREFIX) for key in annotations)
        return refuse if refusing and activation and call.resource.plural == "rolebindings" else None

    manager.wrap = lambda cluster: Faulty(cluster, judge)
    stage.stack.enter_context(manager)
    template = permits.template("two", config_map(), group(binding("ClusterRole", "view")), **TERMS)
    permit = given(permits, template)
    first = targets(permits, permit)
    after = follow_up(permits, template, permit)
    refusing.append(True)
    pass_time(manager, minutes=56)
    permits.reaches(after, "Failed")
    assert identities(targets(permits, permit)) == identities(first)
    assert all(holders(each) == {manager_of(permit)} for each in targets(permits, permit))


@pytest.mark.soak
@pytest.mark.parametrize("how", ["by time", "by a reviewer"])
def test_two_permits_that_end_together_delete_their_target(permits: Permits, how: str) -> None:
    manager = permits.stage.manager(permits=True)
    template = permits.template(**TERMS)
    permit = given(permits, template)
    both, (target,) = (permit, overlap(permits, manager, template, permit)), targets(permits, permit)
    if how == "by time":
        pass_time(manager, hours=2)
    else:
        for each in both:
            permits.patch(each, phase="Expired").expect(200)
    for each in both:
        ends(permits, each)
    permits.stage.api.get(target).expect(404)


@pytest.mark.soak
def test_the_controller_leaves_targets_to_the_follow_up_when_the_account_has_lost_its_permissions(permits: Permits) -> None:
    """The controller releases the RoleBinding. It may not edit the Role, which it deletes when the follow-up ends."""
    stage = permits.stage
    manager = stage.manager(permits=True)
    account = clerk(permits, *READ, {"apiGroups": [RBAC], "resources": ["roles", "rolebindings"], "verbs": ["*"]})
    access = group(ref(f"{RBAC}/v1", "Role", "fixed") | {"rules": READ}, binding("Role", "fixed"))
    template = permits.template("fixed", access, impersonation={"name": account.name}, **TERMS)
    permit = given(permits, template)
    after, first = overlap(permits, manager, template, permit), targets(permits, permit)
    user = f"system:serviceaccount:{permits.home}:{account.name}"
    strip(permits, user)
    eventually(lambda: not allowed(stage.api, user, verb="get", resource="pods", namespace=permits.home))
    pass_time(manager, minutes=5)
    permits.reaches(permit, "Expired")
    stage.becomes(first[1], lambda live: holders(live) == {manager_of(after)})
    assert identities(targets(permits, after)) == identities(first)
    pass_time(manager, hours=1)
    for each in first:
        stage.gone(each)
    ends(permits, permit)


@pytest.mark.soak
def test_a_follow_up_that_starts_after_the_end_of_its_predecessor_needs_no_second_review(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    adopted = stage.create(ref("v1", "ConfigMap", "temporary", permits.home) | {"data": {"theirs": "1"}})
    access = group(ref(f"{RBAC}/v1", "Role", "fixed") | {"rules": READ}, binding("Role", "fixed"))
    template = permits.template("fixed", access, config_map(creation="Merge"), **TERMS)
    permit = given(permits, template)
    after = permits.asked(template, extends=permit["metadata"]["name"])
    pass_time(manager, minutes=61)
    ends(permits, permit)
    permits.approve(after)
    permits.reaches(after, "Active")
    assert stage.read(adopted)["data"] == {"theirs": "1", "for": permit["metadata"]["name"]}


@pytest.mark.soak
def test_a_forged_managed_fields_entry_does_not_keep_a_target_alive(permits: Permits) -> None:
    """The second permit is Active and has the same template, but it has not recorded the target."""
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template("named", config_map("{{ request.name }}", protect=False), **TERMS)
    permit, other = given(permits, template), given(permits, template)
    (target,) = targets(permits, permit)
    forged = ref("v1", "ConfigMap", target["metadata"]["name"], permits.home)
    forged["metadata"]["labels"] = {f"{PARENT_PREFIX}{other['metadata']['uid']}": "created"}
    stage.api.apply(forged, manager=manager_of(other)).expect(200)
    expire(permits, permit)
    stage.api.get(target).expect(404)


@pytest.mark.soak
@pytest.mark.parametrize("change", ["template", "groups", "snapshot"])
def test_a_follow_up_is_rendered_again_unless_it_can_continue_the_snapshot(permits: Permits, change: str) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    stamped = ref("v1", "ConfigMap", "fixed") | {"data": {"for": "{{ parent.metadata.name }}"}}
    template = permits.template("some", group(stamped), **TERMS)
    permit = given(permits, template)
    if change == "template":
        stage.edit(template, maxDuration="8h")
        stage.ready(template)
    manager.stop()
    groups = ("night-shift",) if change == "groups" else ()
    after = permits.ask(template, extends=permit["metadata"]["name"], groups=groups).expect(201).body
    if change == "snapshot":
        request = permit["status"]["request"]
        request["resources"][0]["targets"][0]["data"] = {"for": "mallory"}
        as_manager = stage.api.as_user("admin", groups=["system:masters"], extra={PARENT_EXTRA: [permit["metadata"]["uid"]]})
        as_manager.merge_patch(permit, {"status": {"request": request}}, subresource="status").expect(200)
    manager.start()
    live = stage.becomes(after, lambda live: "request" in (live.get("status") or {}))
    assert live["status"]["request"]["resources"][0]["targets"][0]["data"] == {"for": after["metadata"]["name"]}


@pytest.mark.parametrize("allowed_now", ["old", "new"])
def test_a_follow_up_gets_only_the_secret_that_the_context_allows_now(permits: Permits, allowed_now: str) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    source = stage.create(ref("v1", "ConfigMap", "allowed", permits.home) | {"data": {"secret": "old"}})
    rule = READ[0] | {"resources": ["secrets"], "resourceNames": ["{{ context.allowed[0].data.secret }}"]}
    role = ref(f"{RBAC}/v1", "Role", "{{ request.name }}") | {"rules": [rule]}
    role["metadata"]["annotations"] = {"why": "{{ request.reason }}", "when": "{{ request.timestamp }}"}
    context = {"resources": [{"index": "allowed", "apiVersion": "v1", "kind": "ConfigMap", "name": "allowed"}]}
    template = permits.template("secret", group(role), context=context, **TERMS)
    first = given(permits, template, reason="first")
    stage.api.merge_patch(source, {"data": {"secret": allowed_now, "unused": "1"}}).expect(200)
    after = permits.asked(template, extends=first["metadata"]["name"], reason="second")
    (rendered,) = after["status"]["request"]["resources"][0]["targets"]
    assert rendered["rules"][0]["resourceNames"] == [allowed_now]
    assert (rendered["metadata"]["name"] == first["metadata"]["name"]) == (allowed_now == "old")
