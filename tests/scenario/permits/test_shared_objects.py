"""A permit shares its data only with its follow-ups, which continue them under the same names."""

from datetime import timedelta

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.manager.permits.targets import succession
from copyhold.policy.kube.timestamps import format_time
from tests.scenario.permits.actions import expire, given, pass_time, said
from tests.support.api import ref
from tests.support.ownership import holders, manager_of
from tests.support.permit.exceptions import Baseline
from tests.support.permit.follow_ups import READ, TERMS, binding, ends, follow_up, overlap
from tests.support.permits import config_map
from tests.support.stage import RBAC, VERSION, group


def sandbox(permits, name="{{ request.name }}", *more, terms=TERMS, **policy):
    namespace = ref("v1", "Namespace", f"box-{name}")
    return permits.global_template("sandbox", group(namespace, *more, policy=policy), **terms)


def box(permit):
    return ref("v1", "Namespace", f"box-{permit['metadata']['name']}")


def uid(permits, target):
    """The UID of an object that is not being deleted."""
    metadata = permits.stage.read(target)["metadata"]
    assert "deletionTimestamp" not in metadata
    return metadata["uid"]


def namesake(permits, permit):
    """Another user's request with the name and the template of a permit."""
    manifest = ref(VERSION, "ResourcePermit", permit["metadata"]["name"], permits.home)
    return permits.stage.create(manifest | {"spec": {"template": permit["spec"]["template"]}})


def failure(permits, permit):
    found = permits.reaches(permit, "Failed")["status"]["failure"]
    return found["stage"], found["message"]


@pytest.mark.e2e(but="Owner")
@pytest.mark.essential(only="Owner")
@pytest.mark.parametrize("creation", ["Owner", "Merge"])
def test_a_second_permit_for_an_object_fails_before_its_review_or_at_its_start(permits, creation):
    permits.stage.manager(permits=True)
    template = sandbox(permits, permits.stage.mark, creation=creation)
    first, early = permits.asked(template), permits.asked(template)
    permits.reaches(permits.approve(first), "Active")
    for permit, stage in ((permits.ask(template).body, "Preflight"), (permits.approve(early), "Activation")):
        found, message = failure(permits, permit)
        assert (found, f"ResourcePermit {permits.home}/{first['metadata']['name']} has created" in message) == (stage, True)
    assert holders(permits.stage.read(ref("v1", "Namespace", f"box-{permits.stage.mark}"))) == {manager_of(first)}


@pytest.mark.e2e
def test_the_end_of_a_permit_keeps_the_data_that_an_earlier_release_let_it_share(permits, monkeypatch):
    permits.stage.manager(permits=True)
    namespace = ref("v1", "Namespace", f"box-{permits.stage.mark}")
    templates = [permits.global_template(word, group(namespace), **TERMS) for word in ("one", "two")]
    with monkeypatch.context() as earlier:
        earlier.setattr(succession, "in_one_chain", lambda *_: True)
        first, second = (given(permits, template) for template in templates)
    before = uid(permits, namespace)
    expire(permits, first)
    assert uid(permits, namespace) == before
    expire(permits, second)
    permits.stage.gone(namespace)


@pytest.mark.e2e(but="True")
@pytest.mark.parametrize("protect", [True, False])
def test_a_local_permit_leaves_an_object_that_the_platform_has_adopted_and_protects(permits, protect):
    stage = permits.stage
    stage.manager(permits=True)
    permit = given(permits, permits.template("local", config_map(), **TERMS))
    target = ref("v1", "ConfigMap", "temporary", permits.home)
    before = uid(permits, target)
    adopting = group(target | {"data": {"platform": "1"}}, policy={"creation": "Merge", "protect": protect})
    stage.ready(stage.global_resource("adopts", adopting, scope="None"))
    expire(permits, permit)
    after = stage.becomes(target, lambda live: live["data"] == {"platform": "1"})
    assert (after["metadata"]["uid"] == before) == protect


@pytest.mark.e2e
def test_a_binding_that_the_platform_has_only_labelled_does_not_outlive_a_local_permit(permits):
    stage = permits.stage
    stage.manager(permits=True)
    permit = given(permits, permits.template("local", group(binding("ClusterRole", "view")), **TERMS))
    target = ref(f"{RBAC}/v1", "RoleBinding", "fixed", permits.home)
    labelled = target | {"metadata": target["metadata"] | {"labels": {"audited": "yes"}}}
    stage.ready(stage.global_resource("adopts", group(labelled, policy={"creation": "Merge", "protect": True}), scope="None"))
    expire(permits, permit)
    stage.api.get(target).expect(404)


def test_follow_ups_keep_the_name_of_a_deleted_first_permit_and_a_namesake_is_refused(permits):
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = sandbox(permits, terms={"defaultDuration": "1h"})
    first = given(permits, template)
    before = uid(permits, box(first))
    second = overlap(permits, manager, template, first)
    pass_time(manager, minutes=5)
    permits.ended(first)
    stage.edit(template, maxDuration="8h")  # the third permit is rendered again
    stage.ready(template)
    third = follow_up(permits, template, second)
    pass_time(manager, minutes=55)
    assert "replaces" not in permits.reaches(third, "Active")["status"]["request"]
    pass_time(manager, minutes=5)
    permits.ended(second)
    assert uid(permits, box(first)) == before
    assert failure(permits, namesake(permits, first))[0] == "Preflight"


@pytest.mark.e2e
@pytest.mark.parametrize("change", ["conflict", "removed", "skipped"])
def test_extend_fails_if_the_follow_up_cannot_continue_data(permits, server, tmp_path, change):
    stage = permits.stage
    manager = stage.manager(permits=True)
    role = ref(f"{RBAC}/v1", "Role", "{{ request.name }}", permits.home) | {"rules": READ}
    data = group(ref("v1", "Namespace", "box-{{ request.name }}"))
    if change == "skipped":
        data = group(ref("v1", "Secret", "box-{{ request.name }}", permits.home), policy={"condition": "object == null"})
    template = permits.global_template("sandbox", data, group(role), **TERMS)
    first = given(permits, template)
    kubeconfig = server.kubeconfig(tmp_path / "kubeconfig", as_user=permits.alice, namespace=permits.home)

    def extend(word):
        words = ["extend", first["metadata"]["name"], "--duration", "1h", "--name", stage.name(word)]
        result = CliRunner().invoke(main, ["permit", *words, "--kubeconfig", str(kubeconfig)])
        stage.made.append(stage.read(ref(VERSION, "ResourcePermit", stage.name(word), permits.home)))
        return result

    assert extend("same").exit_code == 0
    wider = group(role | {"rules": [READ[0] | {"verbs": ["get", "list"]}]})
    edits = {"conflict": {"resources": [data, wider]}, "removed": {"resources": [group(role)]}, "skipped": {"maxDuration": "8h"}}
    stage.edit(template, **edits[change])
    stage.ready(template)
    result, refused = extend("changed"), stage.made[-1]
    assert result.exit_code == 1, result.output
    assert f"{box(first)['metadata']['name']} at {first['status']['active']['until']}" in result.output
    assert "save the data before then, and request a new permit afterwards" in result.output

    permits.patch(refused, phase="Retrying").expect(200)
    permits.reaches(refused, "Failed")
    pass_time(manager, minutes=61)
    ends(permits, first)
    given(permits, template)


def book(permits, manager, template, **delay):
    return permits.ask(template, startTime=format_time(manager.clock() + timedelta(**delay))).expect(201).body


def test_a_booking_after_an_exception_starts_without_a_second_review(permits):
    it = Baseline(permits)
    today = given(permits, it.template)
    assert "already overridden" in failure(permits, book(permits, it.manager, it.template, minutes=30))[1]
    booked = permits.approve(permits.reaches(book(permits, it.manager, it.template, hours=3), "Requested"))
    pass_time(it.manager, hours=2)
    ends(permits, today)
    it.has(pods="10")
    pass_time(it.manager, minutes=61)
    permits.reaches(booked, "Active")
    it.has(pods="50")


@pytest.mark.e2e
def test_a_booking_fails_at_its_start_if_the_other_exception_was_extended(permits):
    it = Baseline(permits)
    today = given(permits, it.template)
    booked = permits.approve(permits.reaches(book(permits, it.manager, it.template, minutes=90), "Requested"))
    overlap(permits, it.manager, it.template, today)
    pass_time(it.manager, minutes=35)
    stage, message = failure(permits, booked)
    assert (stage, "already overridden" in message) == ("Activation", True)


@pytest.mark.e2e
def test_a_booking_creates_the_object_of_a_permit_that_ends_before_it(permits):
    manager = permits.stage.manager(permits=True)
    template = permits.template(**TERMS)
    today = given(permits, template)
    booked = permits.asked(template, startTime=today["status"]["active"]["until"])
    assert [row["verb"] for row in booked["status"]["preview"]] == ["Create"]
    permits.approve(booked)
    pass_time(manager, minutes=61)
    permits.reaches(booked, "Active")
    permits.stage.becomes(today, lambda live: said(live)[0] == "Expired")
    assert permits.stage.read(ref("v1", "ConfigMap", "temporary", permits.home))["data"] == {"for": booked["metadata"]["name"]}
