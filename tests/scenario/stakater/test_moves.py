"""An object moves between an instance and any other parent with its UID."""

from dataclasses import dataclass

import pytest
import yaml

from copyhold.apis.intent import Family
from copyhold.policy.account import Accounts
from tests.scenario.stakater.generated.database import Database
from tests.support.api import Manifest, eventually, ref
from tests.support.crds import conditions_of
from tests.support.edits import BINDING
from tests.support.interleaving import Interleaved
from tests.support.rollouts import later
from tests.support.scenario.for_each import each, fails_with, item
from tests.support.servers import REAL
from tests.support.stage import RBAC, config_map, group
from tests.support.stakater.kept import exists
from tests.support.template_webhook import template_webhook
from tests.support.templates import LEGACY, OUTPUT_FINALIZER, V1, TemplateStage, labelled
from tests.support.timeouts import BRIEF
from tests.support.v2 import explicit

EVERYTHING = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]
CLAIM = ref("v1", "PersistentVolumeClaim", "data") | {
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
}
INSTANCES = ("v1", "legacy", "cluster", "v2", "strict")
POLICIES = {"global": {}, "taking": {"creation": "TakeOver", "confirmDeletion": True}}


@dataclass
class Team:
    """Creates parents of every kind for one namespace."""

    stage: TemplateStage

    def __post_init__(self):
        self.space = self.stage.namespace("space", self.stage.tenant(), of=self.stage.mark)
        self.stage.grant(self.stage.service_account("default", self.space), EVERYTHING, self.space)
        self.templates = {}

    def parent(self, kind, word, *targets, sync=True):
        stage = self.stage
        if kind in POLICIES:
            return stage.global_resource(word, group(*map(self.at, targets), policy=POLICIES[kind]), scope="None")
        if kind == "tenant":
            return stage.tenant_resource(word, self.space, group(*targets))
        if kind in ("v2", "strict"):
            mode = "strict" if kind == "strict" else "revert" if sync else "off"
            self.templates[word] = stage.v2_template(
                word, stage.home, yaml.safe_dump_all(targets), sync={"mode": mode}, targetNamespaces=explicit(self.space)
            )
            return stage.v2_instance(word, self.templates[word], self.space)
        self.templates[word] = stage.template(word, *targets, group=LEGACY if kind == "legacy" else V1)
        if kind == "cluster":
            return stage.cluster_instance(word, self.templates[word], labelled(of=stage.mark), sync=sync)
        return stage.instance(word, self.templates[word], self.space, sync=sync)

    def render_only(self, word, *targets):
        template = self.templates[word]
        if "spec" in template:
            self.stage.edit(template, gotemplate=yaml.safe_dump_all(targets))
        else:
            self.stage.retext(template, *targets)

    def at(self, target) -> Manifest:
        return target | {"metadata": target["metadata"] | {"namespace": self.space}}

    def live(self, target):
        found = self.stage.read(self.at(target))
        assert "deletionTimestamp" not in found["metadata"]
        return found

    def settled(self, parent):
        """Wait until the parent is Ready or has failed."""
        eventually(lambda: (ready := conditions_of(self.stage.read(parent)).get("Ready")) and ready["status"] != "Unknown")


@pytest.fixture
def team(stage):
    made = Team(stage)
    stage.manager(patience=0)
    return made


def settings(**data):
    return config_map("settings", data)


MOVES = [(old, new) for old in INSTANCES for new in (*INSTANCES, *POLICIES, "tenant")]
MAIN = [("v1", "v1"), ("v2", "v2"), ("cluster", "taking"), ("v2", "global")]


def marks(move):
    return pytest.mark.essential if move in MAIN else pytest.mark.soak


@pytest.mark.e2e(but="v2-v2-delete")
@pytest.mark.parametrize(
    ("old", "new", "how"), [pytest.param(*move, how, marks=marks(move)) for move in MOVES for how in ("delete", "edit")]
)
def test_a_claim_moves_from_an_instance_with_its_uid(stage, team, old, new, how):
    first = team.parent(old, "old", CLAIM, settings(a="1", old="1"), BINDING, sync=how == "edit")
    stage.ready(first)
    uids = [team.live(target)["metadata"]["uid"] for target in (CLAIM, settings())]
    second = team.parent(new, "new", CLAIM, settings(a="1", new="1"))
    team.settled(second)

    if how == "delete":
        stage.delete(first)
        stage.gone(first)
    else:
        team.render_only("old", config_map("other"))
    stage.gone(team.at(BINDING))
    stage.ready(second)
    for target in (CLAIM, settings()):
        eventually(lambda target=target: first["metadata"]["uid"] not in str(team.live(target)))
    stage.managers[-1].idle()
    assert [team.live(target)["metadata"]["uid"] for target in (CLAIM, settings())] == uids
    assert team.live(settings())["data"] == {"a": "1", "new": "1"}
    assert (OUTPUT_FINALIZER in str(team.live(CLAIM))) == (new in ("v2", "strict"))

    if new in ("global", "tenant") or new == old:
        stage.api.delete(second).expect(200, 202)
        stage.gone(team.at(settings()))


@pytest.mark.e2e
@pytest.mark.parametrize("kind", ["v1", "v2"])
def test_a_claim_moves_if_the_old_template_is_edited_just_before_the_new_one(stage, kind):
    team = Team(stage)
    stage.manager(patience=BRIEF)
    first, second = team.parent(kind, "old", CLAIM), team.parent(kind, "new", config_map("new"))
    for instance in (first, second):
        stage.ready(instance)
    uid = team.live(CLAIM)["metadata"]["uid"]
    team.render_only("old", config_map("old"))
    stage.there(team.at(config_map("old")))
    team.render_only("new", CLAIM)
    eventually(lambda: second["metadata"]["uid"] in str(team.live(CLAIM)))
    assert team.live(CLAIM)["metadata"]["uid"] == uid


@pytest.mark.e2e
@pytest.mark.parametrize("kind", ["v1", "v2"])
def test_a_deleted_instance_names_the_parent_that_it_waits_for_and_ends_its_access(stage, team, kind):
    first = team.parent(kind, "old", CLAIM, BINDING)
    stage.ready(first)
    second = stage.tenant_resource("new", team.space, group(CLAIM), cordoned=True)
    team.settled(second)
    stage.api.delete(first).expect(200, 202)
    stage.gone(team.at(BINDING))
    stage.becomes(first, lambda live: f"{second['metadata']['name']} takes it over" in str(live["status"]["conditions"]))
    team.live(CLAIM)

    stage.delete(second)
    stage.gone(first)
    eventually(lambda: not exists(stage, team.at(CLAIM)))


@pytest.mark.e2e
@pytest.mark.parametrize("kind", ["v1", "v2"])
def test_a_renamed_instance_keeps_its_generated_password(stage, kind):
    stage.manager(patience=0)
    database = Database(stage, kind).install()
    before, first = database.content(), database.instance
    renamed = ref(first["apiVersion"], first["kind"], stage.name("renamed"), database.space)
    database.instance = stage.create(renamed | {"spec": first["spec"]})
    stage.becomes(renamed, lambda live: conditions_of(live).get("Ready", {}).get("status") == "False")
    stage.delete(first)
    stage.gone(first)
    stage.ready(database.instance)
    assert database.content() == before


@pytest.mark.e2e(but="v2")
@pytest.mark.parametrize("new", ["cluster", "v2"])
def test_a_cluster_scoped_object_loses_its_reference_to_the_old_template(stage, team, new):
    role = ref(f"{RBAC}/v1", "ClusterRole", stage.name("moving")) | {"rules": []}
    first = team.parent("v1", "old", role)
    stage.ready(first)
    stage.ready(team.parent(new, "new", role))
    stage.delete(first)
    assert "ownerReferences" not in stage.read(role)["metadata"]


def test_a_binding_that_has_moved_to_a_v1_instance_ends_with_it(stage, team):
    first = stage.global_resource("old", group(team.at(BINDING), policy={"protect": False}), scope="None")
    stage.ready(first)
    second = team.parent("v1", "new", BINDING)
    stage.ready(second)
    stage.delete(first)
    stage.delete(second)
    assert not team.live(BINDING).get("subjects")


@pytest.mark.e2e
@pytest.mark.parametrize("fault", ["a parameter", "a missing Template"])
def test_an_instance_that_cannot_be_rendered_keeps_the_data_that_it_may_want(stage, team, fault):
    first = team.parent("v1", "old", CLAIM, settings(a="1"))
    stage.ready(first)
    template = stage.template("new", CLAIM, parameters=[{"name": "SIZE", "required": True}])
    if fault == "a missing Template":
        stage.delete(template)
    stage.failed(stage.instance("new", template, team.space))
    stage.api.delete(first).expect(200, 202)
    stage.gone(team.at(settings()))
    waiting = stage.becomes(first, lambda live: "HandoverPending" in conditions_of(live))
    assert ("for up to 300 s" in conditions_of(waiting)["HandoverPending"]["message"]) == (fault == "a missing Template")
    team.live(CLAIM)


def test_a_claim_that_is_adopted_while_its_instance_is_finalized_loses_its_owner_reference(stage):
    team = Team(stage)

    def adopt():
        stage.ready(team.parent("v2", "new", CLAIM, sync=False))

    def looks_for_heirs(call):
        return (call.verb, call.resource.kind) == ("list", "GlobalTenantResource") and stage.api.get(team.at(CLAIM)).status == 200

    Interleaved(stage, looks_for_heirs, adopt).start()
    first = team.parent("v1", "old", CLAIM, sync=False)
    stage.ready(first)
    stage.delete(first)
    assert "ownerReferences" not in team.live(CLAIM)["metadata"]


def test_a_tenant_that_merges_into_an_object_does_not_block_the_deletion_of_its_instance(stage, team):
    first = team.parent("cluster", "old", settings(a="1"), BINDING)
    stage.ready(first)
    account = stage.service_account("patcher", team.space)
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "patch"]}], team.space)
    merging = group(settings(b="1"), policy={"creation": "Merge", "protect": False})
    stage.ready(stage.tenant_resource("merging", team.space, merging, serviceAccount={"name": account.name}))
    stage.delete(first)
    stage.gone(team.at(BINDING))
    stage.gone(team.at(settings()))


@pytest.mark.e2e
def test_a_release_that_fails_does_not_delay_the_end_of_a_binding(stage):
    team = Team(stage)
    account = stage.service_account("deployer")
    stage.grant(account, [{"apiGroups": [RBAC], "resources": ["*"], "verbs": ["*"]}], team.space)
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}], team.space)
    grant = stage.made[-1]
    stage.manager(patience=0, accounts=Accounts(families={Family.V1: account}))
    stage.create(team.at(settings(own="1")))
    first = team.parent("cluster", "old", settings(a="1"), BINDING)
    stage.ready(first)
    stage.delete(grant)
    deployer = stage.api.as_user(f"system:serviceaccount:{account.namespace}:{account.name}")
    eventually(lambda: deployer.get(team.at(settings())).expect(403))
    stage.api.delete(first).expect(200, 202)
    stage.gone(team.at(BINDING))
    assert stage.read(first)["metadata"]["finalizers"]


@pytest.mark.essential
@pytest.mark.parametrize("server", [REAL], indirect=True)  # the embedded garbage collector calls no webhook
@pytest.mark.parametrize(("old", "new"), [("v1", "v1"), ("cluster", "taking"), ("legacy", "v2")])
def test_a_claim_moves_from_an_instance_that_is_deleted_in_the_foreground(stage, team, old, new):
    with template_webhook(stage):
        claim, unwanted, binding = map(stage.marked, (CLAIM, settings(a="1"), BINDING))
        first = team.parent(old, "old", claim, unwanted, binding)
        stage.ready(first)
        uid = team.live(claim)["metadata"]["uid"]
        second = team.parent(new, "new", claim)
        team.settled(second)

        stage.managers[-1].stop()
        stage.api.delete(first, propagation="Foreground").expect(200, 202)
        stage.gone(team.at(binding), timeout=60)  # the garbage collector may not know the kind yet
        stage.manager(patience=0)
        stage.gone(first)
        stage.gone(team.at(unwanted))
        stage.ready(second)
        collector = stage.api.as_user("system:serviceaccount:kube-system:generic-garbage-collector")
        late = collector.delete(team.at(claim), propagation="Background", preconditions={"uid": uid})
        assert "has changed" in late.expect(403).message
        assert team.live(claim)["metadata"]["uid"] == uid


@pytest.mark.e2e
@pytest.mark.parametrize("kind", ["v1", "v2"])
@pytest.mark.parametrize("how", ["delete", "edit"])
def test_an_instance_orphans_data_that_only_a_failed_item_may_render(stage, team, kind, how):
    item(stage, "odd", team.space, other="1")
    named = CLAIM | {"metadata": {"name": "{{ item.data.typo }}"}}
    fails_with(stage, stage.global_resource("failing", each(stage, named), scope="None"), "typo")
    stage.ready(old := team.parent(kind, "old", CLAIM))
    if how == "delete":
        stage.api.delete(old).expect(200, 202)
    else:
        team.render_only("old", settings())
    eventually(lambda: "HandoverPending" in str(stage.read(old)["status"]))
    stage.managers[-1].idle()

    later(stage.managers[-1], minutes=6)
    eventually(lambda: old["metadata"]["uid"] not in str(team.live(CLAIM)))
    assert OUTPUT_FINALIZER not in str(team.live(CLAIM))
    (stage.gone if how == "delete" else stage.ready)(old)
