"""The overview, the actions on parents and the page of a namespace, in the shared console."""

import re
from html import unescape

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE, PAUSE_ROLLOUT, REQUEST_RECONCILE, RESUME_ROLLOUT
from copyhold.manager.cli.console import actions, changes
from copyhold.policy.ssa.payload import LAST_APPLIED
from tests.scenario.removal.manifests import CONFIRM, claim, deleted, once, reports
from tests.support.api import eventually, ref
from tests.support.console import MARKUP, press
from tests.support.rollouts import CANARY, PRODUCTION, running, version
from tests.support.scenario.withdrawn import withdrawn
from tests.support.shared_console import sharing
from tests.support.stage import config_map, group

READ = ["get", "list", "watch"]


@pytest.fixture
def sign_in(stage, server):
    """Signs in a user who has these verbs on these resources, in one namespace or in all."""
    with sharing(server) as console:

        def signed_in(word="admin", verbs=("*",), namespace="", resources=("*",)):
            rule = {"apiGroups": ["*"], "resources": ["pods", *resources], "verbs": list(verbs)}
            stage.grant_user(stage.name(word), [rule], namespace)
            eventually(lambda: stage.api.as_user(stage.name(word)).list("v1", "Pod", namespace or stage.home).expect(200))
            return console.signed_in(stage.name(word))

        yield signed_in


def target_path(parent, target):
    return f"/targets/globaltenantresources.copyhold.dev/{parent['metadata']['name']}?target={target}"


def path(parent, verb=""):
    return f"/{f'actions/{verb}' if verb else 'resources'}/globaltenantresources.copyhold.dev/{parent['metadata']['name']}"


def shows(browser, address, *texts):
    """Wait until a page has these texts, and return it."""

    def check():
        page = browser.get(address)
        words = " ".join(unescape(re.sub("<[^>]*>", " ", page.text)).split())
        assert [text for text in texts if text not in words] == [], words
        return page

    return eventually(check)


def annotations(stage, parent):
    return stage.read(parent)["metadata"].get("annotations", {})


@pytest.mark.e2e
def test_only_a_permitted_user_confirms_and_only_the_shown_removals(stage, sign_in):
    first, second = (claim(name, stage.home) for name in ("first", "second"))
    parent = withdrawn(stage, first, second)
    admin, auditor = sign_in(), sign_in("auditor", READ)
    for address in (f"/?namespace={stage.home}", path(parent)):
        pages = [shows(user, address, "keeping 2 old targets").text for user in (admin, auditor)]
        assert [path(parent, "confirm") in page for page in pages] == [True, False]
        assert "namespaces may be missing" not in pages[0]
    assert 'name="action"' not in shows(auditor, path(parent, "confirm"), "You cannot confirm this").text

    shown = shows(admin, path(parent, "confirm"), f"{stage.home}/first with its data", "Confirm 2 removals")
    forger = sign_in("victim")
    forger.headers["Origin"] = "https://other.example"
    assert [press(user, shown, "confirm").status_code for user in (auditor, forger)] == [403, 403]
    assert press(admin, shown, "confirm", uid="earlier").status_code == 409
    stage.edit(parent, resources=[group(second, policy=CONFIRM)])
    reports(stage, parent, "PruneBlocked", "keeping 1 old target")
    assert press(admin, shown, "confirm").status_code == 409
    assert CONFIRM_PRUNE not in annotations(stage, parent)

    assert press(admin, shows(admin, path(parent, "confirm"), "Confirm 1 removal"), "confirm").status_code == 303
    deleted(stage, first)


@pytest.mark.e2e
@pytest.mark.parametrize(("limit", "text"), [("PLAN_BYTES", "have more than 0 MiB"), ("PLAN_SECONDS", "The plan takes more")])
def test_a_plan_beyond_a_limit_is_named_and_blocks_no_promotion(stage, sign_in, monkeypatch, limit, text):
    monkeypatch.setattr(changes, limit, 0)
    fleet, _ = running(stage, 2, version("1"), canary=CANARY)
    fleet.change(version("2"), stages=[PRODUCTION])
    admin = sign_in()
    page = shows(admin, path(fleet.parent, "promote"), "The changes are unknown", text, "production needs a promotion")
    assert press(admin, page, "promote").status_code == 303


def test_a_promotion_shows_both_values_and_acts_only_on_that_change(stage, sign_in):
    fleet, _ = running(stage, 2, version("1"), canary=CANARY)
    admin, address = sign_in(), path(fleet.parent, "promote")
    fleet.change(version("2"), stages=[PRODUCTION])
    diff = f'apply ConfigMap app in {fleet.spaces[0]} @ .data.v - "1" + "2"'
    old = shows(admin, address, diff, "spec edited", f"production needs a promotion Wave 2 ○ {fleet.spaces[0]}")
    fleet.change(version("3"))
    new = shows(admin, address, '- "1" + "3"')
    assert [press(admin, page, "promote").status_code for page in (old, new)] == [409, 303]
    eventually(lambda: fleet.values() == "3 3")


@pytest.mark.e2e
def test_a_rollout_shows_no_value_from_a_secret(stage, sign_in):
    source = stage.create(ref("v1", "Secret", "source", stage.home) | {"stringData": {"key": "sesame"}})
    query = {"apiVersion": "v1", "kind": "Secret", "name": "source", "namespace": stage.home, "index": "found"}
    data = {"v": "{{ context.found[0].data.key }}"}
    targets = group(config_map("app", data), ref("v1", "Secret", "copy") | {"data": data}, context={"resources": [query]})
    fleet, manager = running(stage, 2, targets, canary=CANARY)
    fleet.change(targets, stages=[PRODUCTION])
    fleet.reaches(phase="Complete")
    manager.idle()
    stage.api.merge_patch(source, {"stringData": {"key": "sesame-2"}}).expect(200)
    admin = sign_in()
    hidden = "The values are hidden"
    address, space = path(fleet.parent, "promote"), fleet.spaces[0]
    app = target_path(fleet.parent, f"ConfigMap {space}/app")
    pages = [
        shows(admin, address, f"ConfigMap app in {space} @ .data.v {hidden}", f"Secret copy in {space} @ .data.v {hidden}"),
        shows(admin, f"/namespaces/{space}", "Secret copy"),
        shows(admin, app, hidden, "v: (hidden)"),
    ]
    fleet.change(group(config_map("app", {"v": "plain"})))  # only the earlier spec has read the Secret
    pages += [shows(admin, address, "remove Secret copy", f"@ .data.v {hidden}"), shows(admin, app, hidden)]
    assert not re.search("sesame|c2VzYW1l", "".join(page.text for page in pages))


@pytest.mark.e2e
def test_a_promotion_names_what_the_user_may_not_read(stage, sign_in):
    fleet, _ = running(stage, 2, version("before"), canary=CANARY)
    fleet.change(version("after"), stages=[PRODUCTION])
    fleet.reaches(waitingFor="Promotion")
    parents = ["globaltenantresources", "tenants", "targetrecords"]
    for word, resources, text in (
        ("one", parents, "The changes are unknown. you may not list namespaces"),
        ("two", [*parents, "namespaces"], "you may not get configmaps"),
    ):
        page = shows(sign_in(word, resources=resources), path(fleet.parent, "promote"), text)
        assert "- before" not in page.text
        assert 'value="promote"' in page.text


@pytest.mark.e2e
def test_a_target_shows_its_manifest_and_its_events_as_far_as_the_user_may_read_them(stage, sign_in):
    stage.manager()
    secret = ref("v1", "Secret", "app", stage.home) | {"stringData": {"key": "sesame"}}
    parent = once(stage, "baseline", group(config_map("app", {"v": "plain"}, stage.home), secret, policy={"protect": False}))
    stage.api.merge_patch(
        secret | {"stringData": {}}, {"metadata": {"annotations": {LAST_APPLIED: "sesame", "a": "sesame"}}}
    ).expect(200)
    for kind in ("ConfigMap", "Secret"):
        about = {"apiVersion": "v1", "kind": kind, "name": "app", "namespace": stage.home}
        fields = {"involvedObject": about, "type": "Warning", "reason": f"Odd{kind}", "message": MARKUP, "count": 3}
        stage.create(ref("v1", "Event", kind.lower(), stage.home) | fields)

    admin, address = sign_in(), target_path(parent, f"ConfigMap {stage.home}/app")
    page = shows(admin, address, "v: plain", "Warning OddConfigMap", "3 times").text
    assert not re.search("OddSecret|managedFields|<img src=x", page)
    page = shows(admin, target_path(parent, f"Secret {stage.home}/app"), "kind: Secret", "neither the data", "OddSecret").text
    assert not re.search("sesame|c2VzYW1l", page)
    auditor = sign_in("auditor", READ, resources=["globaltenantresources"])
    assert "plain" not in shows(auditor, address, "You may not read ConfigMap", "You may not read the Events").text
    assert admin.get(target_path(parent, "ConfigMap kube-system/other")).status_code == 404


@pytest.mark.e2e
def test_a_resume_ends_only_the_pause_or_halt_that_was_shown(stage, sign_in, monkeypatch):
    fleet, _ = running(stage, 2, version("1"), canary=CANARY)
    admin, address = sign_in(), path(fleet.parent, "resume")
    stage.create(config_map("taken", namespace=fleet.spaces[1]))
    fleet.change(version("2", config_map("taken")))
    halt = shows(admin, address, "Keep the halt")
    assert press(admin, admin.get(path(fleet.parent, "pause")), "pause").status_code == 303
    pause = shows(admin, address, "The pause ends, but the halt remains")
    assert [press(admin, page, "resume").status_code for page in (halt, pause, pause)] == [409, 303, 409]

    async def after_an_edit(*arguments, annotate=actions.annotate, **options):
        fleet.change(version("3", config_map("taken")))
        return await annotate(*arguments, **options)

    with monkeypatch.context() as patch:
        patch.setattr(actions, "annotate", after_an_edit)
        assert press(admin, shows(admin, address, "Keep the halt"), "resume").status_code == 409
    assert not {PAUSE_ROLLOUT, RESUME_ROLLOUT} & annotations(stage, fleet.parent).keys()
    eventually(lambda: press(admin, shows(admin, address, "Keep the halt"), "resume").status_code == 303)
    eventually(lambda: fleet.values().startswith("3"))


@pytest.mark.e2e
def test_a_namespace_admin_sees_proven_targets_and_exceptions(permits, stage, sign_in):
    stage.manager(permits=True)
    target = config_map("limits", {"pods": "10"}, permits.home)
    parent = once(stage, "baseline", group(target, policy={"protect": False}))
    stage.create(config_map("forged", namespace=permits.home, labels=stage.read(target)["metadata"]["labels"]))
    more = group(config_map("limits", {"pods": "50"}), policy={"creation": "Merge", "force": True})
    permit = permits.asked(permits.global_template("more", more, defaultDuration="1h", approvals={"auto": True}), "Active")
    end = permit["status"]["active"]["until"].replace("T", " ").replace("Z", " UTC")

    address, title = f"/namespaces/{permits.home}", f"GlobalTenantResource {parent['metadata']['name']} This resource is not"
    page = shows(sign_in("team", namespace=permits.home), address, title, "ConfigMap limits .data.pods", f"until {end}")
    assert "forged" not in page.text
    stranger = sign_in("stranger", namespace=stage.namespace("other"))
    assert "limits" not in shows(stranger, address, "No managed objects that you may list").text
    shows(stranger, "/", "Enter a namespace to see its permits")


@pytest.mark.e2e
def test_the_filter_for_a_namespace_leaves_out_the_other_parents(stage, sign_in):
    stage.manager()
    spaces = [stage.namespace(word) for word in "ab"]
    parents = [once(stage, f"p{at}", group(config_map("c", namespace=space))) for at, space in enumerate(spaces)]
    admin = sign_in()
    listed = admin.get(f"/resources?namespace={spaces[0]}").text
    assert [path(parent) in listed for parent in parents] == [True, False]
    assert 'id="target-list"' in admin.get(f"{path(parents[0])}?in={spaces[0]}").text
    shows(admin, "/?list=mine", "To review")
    assert admin.get(path(parents[0], "delete")).status_code == 404
    shows(admin, path(parents[0], "pause"), "has no spec.rollout")


def test_a_parent_shows_its_sources_and_only_a_permitted_user_reconciles_it(stage, sign_in):
    stage.manager()
    space = stage.namespace("shop")
    source = stage.create(ref("v1", "Secret", "pull", stage.home) | {"stringData": {"key": "sesame"}})
    copies = [{"apiVersion": "v1", "kind": "Secret", "name": "pull", "namespace": stage.home}]
    inline = ref("v1", "Secret", "inline") | {"stringData": {"password": "sesame"}}
    targets = group(inline, config_map("note", {"v": MARKUP}), namespacedItems=copies, namespaceNames={"include": [space]})
    parent = stage.global_resource("copy", targets, scope="AllNamespaces")
    stage.ready(parent)
    stage.api.merge_patch(parent, {"metadata": {"annotations": {LAST_APPLIED: "sesame"}}}).expect(200)
    admin, auditor, forger = sign_in(), sign_in("auditor", READ), sign_in("victim")
    outline = f"Copies Secret pull from namespace {stage.home}", f"To the namespaces of the cluster named {space}"
    pages = [shows(user, path(parent), *outline, "password: (hidden)", "onerror=alert(1)").text for user in (admin, auditor)]
    assert ['value="reconcile"' in page for page in pages] == [True, False]
    assert not re.search(f"sesame|{source['data']['key']}|<img src=x", "".join(pages))

    shown = admin.get(path(parent, "reconcile"))
    forger.headers["Origin"] = "https://other.example"
    assert [press(user, shown, "reconcile").status_code for user in (auditor, forger)] == [403, 403]
    assert press(admin, shown, "reconcile", uid="earlier").status_code == 409
    assert REQUEST_RECONCILE not in annotations(stage, parent)
    assert press(admin, shown, "reconcile").status_code == 303
    token = annotations(stage, parent)[REQUEST_RECONCILE]
    stage.becomes(parent, lambda live: live["status"]["lastHandledReconcileAt"] == token)
    assert 'id="requested"' not in admin.get(path(parent)).text


@pytest.mark.e2e
def test_a_cordoned_parent_compares_on_request_and_lists_each_drifted_target(stage, sign_in):
    stage.manager()
    targets = [config_map(f"c{at:02}", {"v": "wanted"}, stage.home) for at in range(12)]
    parent = once(stage, "baseline", group(*targets, policy={"protect": False}))
    stage.edit(parent, cordoned=True)
    admin, name = sign_in(), parent["metadata"]["name"]
    shows(admin, path(parent), f"{name} Cordoned", "No target differed at the last comparison")
    stage.api.merge_patch(targets[0], {"data": {"v": "edited"}}).expect(200)
    for target in targets[1:]:
        stage.delete(target)
    assert press(admin, admin.get(path(parent, "reconcile")), "reconcile").status_code == 303
    eventually(lambda: "11 targets missing" in stage.condition(parent, "Drifted")["message"])
    shows(admin, path(parent), f"{name} Drifted", f"1 target different (ConfigMap {stage.home}/c00)", "before the cordon")
    shows(
        admin,
        f"{path(parent)}?changes=1",
        f"c00 in {stage.home} FieldTaken @ .data.v (set by",
        f"create ConfigMap c11 in {stage.home}",
    )
    shows(admin, f"/resources?q={name}", "Drifted 12 targets")
    shows(admin, "/namespaces", f"{stage.home} Cordoned 12 targets {name} GlobalTenantResource Drifted")
    assert stage.read(targets[0])["data"] == {"v": "edited"}


@pytest.mark.e2e
def test_namespaces_have_a_good_state_only_for_a_user_who_reads_all_parents(stage, sign_in):
    stage.manager()
    good, bad, unserved = (stage.namespace(word) for word in ("a", "z", "unserved"))
    stage.create(config_map("taken", namespace=bad))
    targets = group(config_map("taken"), config_map("free"), namespaceNames={"include": [good, bad]})
    stage.ready(stage.global_resource("baseline", targets, scope="AllNamespaces"), "False")
    targets, nobody = group(config_map("x"), namespaceNames={"include": [unserved]}), {"name": "nobody", "namespace": stage.home}
    stage.ready(stage.global_resource("blocked", targets, scope="AllNamespaces", serviceAccount=nobody), "False")
    page = shows(sign_in(), "/namespaces", f"{bad} Failed 2 targets", f"{good} Ready 2 targets", f"{unserved} Failed").text
    assert page.index(f'id="namespace-{bad}"') < page.index(f'id="namespace-{good}"')

    partial = sign_in("partial", READ, resources=["namespaces", "globaltenantresources"])
    page = shows(partial, "/namespaces", f"{bad} Failed at least 2 targets", f"{good} Unknown at least 2 targets").text
    assert "state good" not in page


@pytest.mark.e2e
def test_request_access_opens_on_the_offers_and_only_a_reviewer_gets_review(permits, stage, sign_in):
    stage.manager(permits=True)
    template = permits.template(defaultDuration="1h")
    form = f"/request/{permits.home}/{template['kind']}/{template['metadata']['name']}"
    reader, requester = sign_in("reader", READ), sign_in("requester", READ)
    permits.requester("requester")
    assert form in shows(requester, "/request", f"local in {permits.home}").text
    assert form not in shows(reader, "/request", "No templates for you").text

    permit, reviewer = permits.asked(template, by=stage.name("requester")), sign_in("reviewer", READ)
    permits.reviewer("reviewer")
    address = f"/overview?namespace={permits.home}"
    pages = [shows(user, address, permit["metadata"]["name"]).text for user in (reviewer, requester, reader)]
    assert ["Review…" in page for page in pages] == [True, False, False]
