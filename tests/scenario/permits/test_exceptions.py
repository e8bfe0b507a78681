"""A permit of a global template overrides a field of a GlobalTenantResource until its end."""

import pytest
from click.testing import CliRunner

from copyhold.manager.app.instrumentation import _share
from copyhold.manager.cli.commands import main
from tests.scenario.permits.actions import clerk, expire, given, pass_time
from tests.support.api import eventually, ref
from tests.support.permit.exceptions import FORCED, Baseline, quota
from tests.support.permit.follow_ups import TERMS, ends, overlap
from tests.support.stage import config_map, group
from tests.support.workloads import deployment


@pytest.mark.e2e(but="False")
@pytest.mark.essential(only="False")
@pytest.mark.parametrize("force", [False, True])
def test_a_field_goes_from_the_permit_to_the_present_value_of_the_parent(permits, force):
    it = Baseline(permits, rollout={}, force=force)
    with it.shows_only("10", "50", "12"):
        permit = given(permits, it.template)
        assert f"{permit['metadata']['name']} until {permit['status']['active']['until']}" in it.reports("Overridden")
        it.render(quota(pods="12", services="3"))
        it.has(pods="50", services="3")
        it.reports("Overridden")
        pass_time(it.manager, hours=1)
        ends(permits, permit)
        it.reports("Succeeded")
    assert "overridden" not in str(it.stage.read(it.quota))


def test_the_value_returns_although_the_parent_is_cordoned_and_a_tenant_shares_the_field(permits):
    it = Baseline(permits)
    it.stage.edit(it.parent, cordoned=True)
    eventually(lambda: it.stage.condition(it.parent, "Cordoned")["status"] == "True")
    with it.shows_only("10", "50", "10"):
        permit = given(permits, it.template)
        it.stage.api.apply(quota(permits.home, pods="50"), manager="tenant").expect(200)
        expire(permits, permit)


@pytest.mark.e2e
def test_a_follow_up_continues_the_exception_but_a_second_permit_is_refused(permits):
    it = Baseline(permits, force=True)
    with it.shows_only("10", "50", "10"):
        first = given(permits, it.template)
        it.reports("Overridden")
        for template in (it.template, it.offer("most", pods="99")):
            refused = permits.asked(template, "Failed")
            assert "already overridden by ResourcePermit" in refused["status"]["failure"]["message"]
        second = overlap(permits, it.manager, it.template, first)
        pass_time(it.manager, minutes=5)
        ends(permits, first)
        eventually(lambda: first["metadata"]["name"] not in it.reports("Overridden"))
        expire(permits, second)
        it.reports("Succeeded")


@pytest.mark.e2e
@pytest.mark.essential
def test_an_invalid_value_of_the_parent_is_reported_at_once_and_does_not_prevent_the_end(permits):
    """A tenant may choose that value, in a label of its namespace or in a source."""
    it = Baseline(permits)
    permit = given(permits, it.template)
    it.render(quota(pods="-1"))
    it.stage.ready(it.parent, "False")
    expire(permits, permit)
    it.has(pods="10")


def only_image(image):
    containers = [{"name": "web", "image": image}]
    return ref("apps/v1", "Deployment", "web") | {"spec": {"template": {"spec": {"containers": containers}}}}


def image_of(live):
    return live["spec"]["template"]["spec"]["containers"][0]["image"]


@pytest.mark.e2e
@pytest.mark.parametrize("protect", [False, True])
def test_a_parent_that_drops_a_required_field_fails_at_once_and_does_not_prevent_the_end(permits, protect):
    it = Baseline(permits, protect=protect)
    it.render(deployment("web:1"))
    it.stage.ready(it.parent)
    permit = given(permits, permits.global_template("debug", group(only_image("web:debug"), policy=FORCED), **TERMS))
    web = deployment(namespace=permits.home)
    del web["spec"]["template"]["spec"]["containers"][0]["image"]
    it.render(web)
    assert "image" in it.stage.ready(it.parent, "False")["message"]
    expire(permits, permit)
    assert image_of(it.stage.read(web)) == "web:1"


@pytest.mark.e2e
def test_a_deleted_parent_leaves_a_required_field_for_the_end(permits):
    it = Baseline(permits, **FORCED)
    web = it.stage.create(deployment("web:0", permits.home))
    it.render(only_image("web:1"))
    it.stage.ready(it.parent)
    permit = given(permits, permits.global_template("debug", group(only_image("web:debug"), policy=FORCED), **TERMS))
    it.stage.delete(it.parent)
    it.stage.gone(it.parent)
    assert image_of(it.stage.read(web)) == "web:debug"
    expire(permits, permit)
    assert image_of(it.stage.read(web)) == "web:1"


@pytest.mark.e2e
def test_a_field_that_the_parent_has_dropped_ends_with_the_permit(permits):
    it = Baseline(permits)
    permit = given(permits, it.template)
    it.render(quota(services="3"))
    it.has(pods="50", services="3")
    expire(permits, permit)
    it.has(services="3")
    it.reports("Succeeded")


@pytest.mark.e2e
def test_a_dropped_field_does_not_return_if_the_parent_sees_the_end_first(permits):
    it = Baseline(permits)
    permit = given(permits, it.template)
    it.render(quota(services="3"))
    it.has(pods="50", services="3")
    it.manager.stop()
    it.manager.clock.forward(hours=1)
    it.manager.serves = it.parent["metadata"]["name"].__eq__
    it.manager.start()
    it.manager.idle()
    with it.shows_only("50", None):
        it.manager.serves = lambda _name: True
        it.manager.restart()
        ends(permits, permit)
    it.reports("Succeeded")
    it.stage.becomes(it.quota, lambda live: "overridden" not in str(live))


@pytest.mark.e2e
@pytest.mark.parametrize("limit", ["pods", "services"], ids=["replaced", "added"])
def test_an_exception_neither_keeps_nor_creates_its_target_but_overrides_it_again(permits, limit):
    it = Baseline(permits)
    it.render(quota(**{limit: "9"}))
    it.reports("Succeeded")
    permit = given(permits, it.template)
    it.render(config_map("other"))
    it.stage.becomes(permit, lambda live: "does not exist" in str(live["status"]["processedItems"]))
    it.stage.gone(it.quota)
    it.render(quota(pods="11"))
    it.has(pods="50")
    expire(permits, permit)
    it.has(pods="11")


@pytest.mark.e2e
@pytest.mark.essential
def test_an_orphan_gets_the_values_from_before_the_permit(permits):
    def web(replicas, **container):
        labels = {"app": "web"}
        pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "web", **container}]}}
        spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": pod}
        return ref("apps/v1", "Deployment", "web", permits.home) | {"spec": spec}

    it = Baseline(permits, deletion="Orphan")
    it.render(quota(pods="10", services="3"), web(0, image="old", args=["kept"]))
    it.stage.ready(it.parent)
    before = it.stage.read(web(0))["spec"]
    more = group(quota(pods="50", services="3", secrets="1"), web(1, image="new"), policy=FORCED)
    permit = given(permits, permits.global_template("both", more, **TERMS))
    it.stage.delete(it.parent)
    expire(permits, permit)
    it.has(pods="10", services="3")
    assert it.stage.read(web(0))["spec"] == before


@pytest.mark.e2e
@pytest.mark.essential
def test_an_orphan_gets_the_last_values_of_its_parent(permits):
    it = Baseline(permits, deletion="Orphan")
    it.render(quota(pods="10", services="3"))
    it.has(pods="10", services="3")
    permit = given(permits, it.offer("repeating", pods="50", services="3", secrets="1"))
    it.render(quota(pods="10", services="5", secrets="4", configmaps="1"))
    it.has(pods="50", services="3", secrets="1", configmaps="1")
    it.stage.delete(it.parent)
    expire(permits, permit)
    it.has(pods="10", services="5", secrets="4", configmaps="1")


@pytest.mark.e2e(but="after the end")
@pytest.mark.essential(only="after the end")
@pytest.mark.parametrize("dropped", ["after the end", "during the permit"])
def test_a_value_that_helm_has_shared_with_the_parent_stays_when_the_parent_drops_it(permits, dropped):
    def drop():
        it.render(quota(services="3"))
        it.stage.ready(it.parent)

    permits.stage.api.apply(quota(permits.home, pods="10"), manager="helm").expect(201)
    it = Baseline(permits, creation="Merge", protection="Fields")
    permit = given(permits, it.template)
    assert str(permit["status"]).count(", overrides ") == 1
    if dropped == "during the permit":
        drop()
    expire(permits, permit)
    drop()
    assert it.stage.read(it.quota)["spec"]["hard"] == {"pods": "10", "services": "3"}
    it.stage.api.apply(quota(permits.home, secrets="1"), manager="helm").expect(200)
    it.has(services="3", secrets="1")


@pytest.mark.e2e
@pytest.mark.essential(only="shared")
@pytest.mark.parametrize("before", [{"pods": "10"}, {}], ids=["shared", "only helm's"])
def test_an_edit_during_an_exception_needs_force_against_the_earlier_client(permits, before):
    permits.stage.api.apply(quota(permits.home, pods="10"), manager="helm").expect(201)
    it = Baseline(permits, creation="Merge")
    it.render(quota(services="3", **before))
    it.has(pods="10", services="3")
    with it.shows_only("10", "50", "10"):
        permit = given(permits, it.template)
        it.render(quota(pods="20", services="4"))
        it.has(pods="50", services="4")
        expire(permits, permit)
        eventually(lambda: "field manager 'helm'" in it.stage.ready(it.parent, "False")["message"])
    it.stage.delete(it.parent)
    it.has(pods="10")
    it.stage.becomes(it.quota, lambda live: "overridden" not in str(live))


@pytest.mark.e2e(but="global")
@pytest.mark.essential(only="local")
@pytest.mark.parametrize("kind", ["global", "local"])
def test_the_value_of_a_deleted_parent_does_not_return(permits, kind):
    stage = permits.stage
    stage.api.apply(quota(permits.home, services="3"), manager="helm").expect(201)
    stage.manager(permits=True, patience=0)
    merged = group(quota(permits.home, pods="10"), policy={"creation": "Merge", "protect": False})
    if kind == "global":
        parent = stage.global_resource("base", merged, scope="None")
    else:
        labels = {"copyhold.dev/tenant": stage.tenant()}
        stage.api.merge_patch(ref("v1", "Namespace", permits.home), {"metadata": {"labels": labels}}).expect(200)
        runner = clerk(permits, {"apiGroups": [""], "resources": ["resourcequotas"], "verbs": ["get", "create", "patch"]})
        parent = stage.tenant_resource("base", permits.home, merged, serviceAccount={"name": runner.name})
    stage.ready(parent)
    permit = given(permits, permits.global_template("more", group(quota(pods="50"), policy=FORCED), **TERMS))
    stage.delete(parent)
    expire(permits, permit)
    live = stage.read(quota(permits.home))
    assert (live["spec"]["hard"], "copyhold" in str(live["metadata"])) == ({"services": "3"}, False)


@pytest.mark.e2e
def test_a_shared_field_of_an_unprotected_target_returns_to_both_owners(permits):
    permits.stage.api.apply(quota(permits.home, pods="10"), manager="helm").expect(201)
    it = Baseline(permits, creation="Merge", protect=False)
    permit = given(permits, it.template)
    it.reports("Overridden")
    it.manager.serves = permit["metadata"]["name"].__eq__
    it.manager.restart()
    expire(permits, permit)
    entries = it.stage.read(it.quota)["metadata"]["managedFields"]
    owners = {entry["manager"] for entry in entries if "f:pods" in str(entry["fieldsV1"].get("f:spec"))}
    assert owners == {"helm", f"copyhold.dev/globaltenantresource/{it.parent['metadata']['uid']}"}
    it.manager.serves = lambda _name: True
    it.manager.restart()
    it.reports("Succeeded")
    it.stage.api.apply(quota(permits.home), manager="helm").expect(200)
    it.has(pods="10")


@pytest.mark.e2e
@pytest.mark.parametrize(("first", "force"), [("pods", True), ("services", False)], ids=["force", "a later client"])
def test_an_edit_during_an_exception_follows_it_directly_if_the_client_must_yield(permits, first, force):
    permits.stage.api.apply(quota(permits.home, **{first: "10"}), manager="helm").expect(201)
    it = Baseline(permits, creation="Merge", force=force)
    it.stage.api.apply(quota(permits.home, pods="10"), manager="tenant").expect(200)
    with it.shows_only("10", "50", "5"):
        permit = given(permits, it.template)
        it.render(quota(pods="5"))
        it.reports("Overridden")
        expire(permits, permit)
        it.reports("Succeeded")


@pytest.mark.e2e
def test_a_tenant_that_has_shared_a_field_of_a_locked_target_cannot_keep_it_through_an_exception(permits):
    it = Baseline(permits)
    it.stage.api.apply(quota(permits.home, pods="10"), manager="tenant").expect(200)
    permit = given(permits, it.template)
    it.render(quota(services="3"))
    it.has(pods="50", services="3")
    expire(permits, permit)
    assert it.stage.read(it.quota)["spec"]["hard"] == {"services": "3"}


@pytest.mark.e2e
def test_a_tenant_that_has_come_after_the_parent_cannot_block_its_edit_after_an_exception(permits):
    permits.stage.api.apply(quota(permits.home, services="3"), manager="helm").expect(201)
    it = Baseline(permits, creation="Merge")
    it.stage.api.apply(quota(permits.home, pods="10"), manager="tenant").expect(200)
    permit = given(permits, it.template)
    it.reports("Overridden")
    pass_time(it.manager, hours=1)
    ends(permits, permit)
    it.reports("Succeeded")
    it.render(quota(pods="5"))
    it.has(pods="5", services="3")


def test_a_local_template_overrides_nothing(permits):
    it = Baseline(permits, protect=False)
    permits.asked(permits.template("local", group(quota(pods="50"), policy=FORCED), **TERMS), "Failed")
    it.has(pods="10")


def test_a_forged_field_manager_makes_no_exception_of_a_request(permits):
    it = Baseline(permits, protect=False, force=True)
    uid = permits.asked(it.template)["metadata"]["uid"]
    forged = quota(permits.home, pods="50")
    forged["metadata"]["labels"] = {f"parent.copyhold.dev/{uid}": "adopted"}
    it.stage.api.apply(forged, manager=f"copyhold.dev/resourcepermit/{uid}", force=True).expect(200)
    it.has(pods="10")


@pytest.mark.e2e
def test_the_review_the_commands_and_a_metric_show_the_exception(permits, server, tmp_path):
    it = Baseline(permits)
    it.stage.grant_user(permits.alice, [{"apiGroups": [""], "resources": ["resourcequotas"], "verbs": ["get"]}], permits.home)
    name, parent = given(permits, it.template)["metadata"]["name"], it.parent["metadata"]["name"]
    it.reports("Overridden")

    def output(line):
        result = CliRunner().invoke(main, [*line.split(), f"--kubeconfig={server.kubeconfig(tmp_path / 'config')}"])
        return " ".join(result.output.replace("|", "").split())

    change = f"pods: 10 to 50, overrides GlobalTenantResource {parent}"
    assert f"{change} At the end" in output(f"permit show {name} -n {permits.home}")
    assert change in output(f"status permit/{permits.home}/{name}")
    for form in ("", "-o json", "-o csv"):
        assert f"{permits.home}/quota .spec.hard.pods: 10 to 50" in output(f"permit report -n {permits.home} {form}")
    for line in (f"plan gtr/{parent}", f"explain resourcequota/quota -n {permits.home}", f"explain gtr/{parent}"):
        assert f"overridden by ResourcePermit {permits.home}/{name} until" in output(line), line
    explained = output(f"explain resourcequota/quota -n {permits.home}")
    assert "the permit releases its fields" in explained
    assert "nothing: the object is no longer rendered" not in explained
    assert _share(it.manager.controller.states[it.parent["metadata"]["uid"]]).overridden == 1


@pytest.mark.e2e(but="False")
@pytest.mark.essential(only="False")
@pytest.mark.parametrize("force", [False, True])
def test_a_tenant_cannot_keep_added_fields_by_applying_them_too(permits, force):
    def service(*ports):
        return ref("v1", "Service", "web", permits.home) | {"spec": {"ports": list(ports)}}

    it = Baseline(permits)
    it.render(quota(pods="10"), service({"name": "web", "port": 80}))
    it.stage.ready(it.parent)
    added = (quota(permits.home, services="50"), service({"name": "debug", "port": 22}))
    template = permits.global_template("add", group(*added, policy=FORCED | {"force": force}), **TERMS)
    first = given(permits, template)
    for target in added:
        it.stage.api.apply(target | {"spec": it.stage.read(target)["spec"]}, manager="tenant").expect(200)
    second = overlap(permits, it.manager, template, first)
    pass_time(it.manager, minutes=5)
    ends(permits, first)
    it.has(pods="10", services="50")
    expire(permits, second)
    it.has(pods="10")
    assert [port["port"] for port in it.stage.read(service())["spec"]["ports"]] == [80]


@pytest.mark.e2e
def test_a_field_that_the_tenant_had_before_the_permit_stays(permits):
    it = Baseline(permits, protection="Fields")
    it.stage.api.apply(quota(permits.home, services="3"), manager="tenant").expect(200)
    expire(permits, given(permits, it.offer("same", pods="50", services="3")))
    it.has(pods="10", services="3")


def test_a_replaced_value_of_another_client_returns_too(permits):
    it = Baseline(permits, protection="Fields")
    it.stage.api.merge_patch(it.quota, {"spec": {"hard": {"secrets": "5", "services": "3"}}}).expect(200)
    template = it.offer("all", pods="50", secrets="70", services="30")
    with it.watching() as versions:
        first = given(permits, template)
        assert ".spec.hard.secrets: (hidden) to 70, overrides another client" in str(first["status"]["preview"])
        it.render(quota(pods="10", services="30"))
        it.reports("Overridden")
        second = overlap(permits, it.manager, template, first)
        pass_time(it.manager, minutes=5)
        ends(permits, first)
        expire(permits, second)
        it.has(pods="10", secrets="5", services="3")  # the parent's value has a conflict, as without the permit
    assert versions("secrets") == ("5", "70", "5")


@pytest.mark.e2e
def test_a_restored_value_is_removed_when_its_last_client_drops_it(permits):
    it = Baseline(permits, protection="Fields")
    for client in ("team", "example.com/ci"):
        it.stage.api.apply(quota(permits.home, secrets="5"), manager=client).expect(200)
    permit = given(permits, it.offer("secrets", secrets="70"))
    assert str(permit["status"]["preview"]).count("overrides another client") == 1
    expire(permits, permit)
    for client in ("team", "example.com/ci"):
        it.has(pods="10", secrets="5")
        it.stage.api.apply(quota(permits.home), manager=client).expect(200)
    it.has(pods="10")


@pytest.mark.e2e
@pytest.mark.essential(only="2")
@pytest.mark.parametrize("during", [2, 0])
def test_replicas_from_a_scale_return_and_the_parent_can_set_them_later(permits, during):
    def web(**spec):
        return ref("apps/v1", "Deployment", "web", permits.home) | {"spec": spec}

    pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web"}]}}
    spec = {"selector": {"matchLabels": {"app": "web"}}, "template": pod}
    it = Baseline(permits, protection="Fields")
    it.render(web(**spec))
    it.stage.ready(it.parent)
    it.stage.api.merge_patch(web(), {"spec": {"replicas": 0}}, subresource="scale").expect(200)
    expire(permits, given(permits, permits.global_template("scale", group(web(replicas=during), policy=FORCED), **TERMS)))
    assert it.stage.read(web())["spec"]["replicas"] == 0
    it.render(web(replicas=1, **spec))
    it.stage.ready(it.parent)
