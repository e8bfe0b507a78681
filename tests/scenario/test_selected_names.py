"""A tenant who chooses the name of a source or an item adds nothing to the target of another parent."""

import pytest

from tests.support.api import ref
from tests.support.ownership import hold_of, holders, manager_of
from tests.support.stage import group
from tests.support.workloads import shows

POLICIES = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy"}
CLOSED = {"podSelector": {}, "policyTypes": ["Ingress"]}
OPEN = CLOSED | {"ingress": [{}]}


def policy(name, spec, namespace=None):
    return ref(*POLICIES.values(), name, namespace) | {"spec": spec}


class Teams:
    """The platform copies the labelled policies of `shop` to `blog`, and has a default-deny there."""

    def __init__(self, stage, way):
        self.stage, self.shop, self.blog = stage, stage.namespace("shop"), stage.namespace("blog")
        self.target = policy("default-deny", CLOSED, self.blog)
        source = policy("default-deny", OPEN, self.shop)
        source["metadata"]["labels"] = {"share": "all"}
        self.source = stage.create(source)
        query = POLICIES | {"namespace": self.shop, "selector": {"matchLabels": {"share": "all"}}}
        groups = {
            "selector": group(namespacedItems=[query]),
            "item": group(policy("{{ item.metadata.name }}", OPEN), forEach=query),
        }
        self.groups = {"copies": groups[way], "baseline": group(policy("default-deny", CLOSED))}

    def create(self, word):
        placed = self.groups[word] | {"namespaceNames": {"include": [self.blog]}}
        return self.stage.global_resource(word, placed, scope="AllNamespaces")


@pytest.mark.e2e(but="selector-copies")
@pytest.mark.essential(only="selector-copies")
@pytest.mark.parametrize("first", ["copies", "baseline"])
@pytest.mark.parametrize("way", ["selector", "item"])
def test_the_parent_that_states_the_name_has_the_object_alone(stage, way, first):
    manager = stage.manager(patience=0)
    teams = Teams(stage, way)
    parents = {first: teams.create(first)}
    stage.ready(parents[first])
    parents |= {word: teams.create(word) for word in teams.groups.keys() - {first}}
    stage.ready(parents["baseline"])
    shows(stage, parents["copies"], "Failed", "is never shared")
    manager.restart()
    manager.idle()
    live = stage.read(teams.target)
    assert (live["spec"], holders(live)) == (CLOSED, {manager_of(parents["baseline"])})

    stage.api.merge_patch(teams.source, {"metadata": {"labels": None}}).expect(200)
    stage.ready(parents["copies"])
    assert stage.read(teams.target)["metadata"]["resourceVersion"] == live["metadata"]["resourceVersion"]


@pytest.mark.e2e
def test_of_two_selectors_the_first_keeps_the_object_until_it_is_deleted(stage):
    stage.manager(patience=0)
    teams = Teams(stage, "selector")
    teams.groups["second"] = teams.groups["copies"]
    stage.ready(first := teams.create("copies"))
    shows(stage, second := teams.create("second"), "Failed", "is never shared")
    uid = stage.read(teams.target)["metadata"]["uid"]
    stage.delete(first)
    stage.ready(second)
    live = stage.read(teams.target)
    assert (live["metadata"]["uid"], holders(live)) == (uid, {manager_of(second)})


@pytest.mark.e2e
def test_a_source_adds_nothing_to_a_stated_target_of_the_same_parent(stage):
    stage.manager(patience=0)
    teams = Teams(stage, "selector")
    stage.ready(parent := teams.create("baseline"))
    stage.grant_for([teams.groups["copies"]])
    stage.edit(parent, resources=[each | {"namespaceNames": {"include": [teams.blog]}} for each in teams.groups.values()])
    shows(stage, parent, "Failed", "differ in spec.ingress")
    assert stage.read(teams.target)["spec"] == CLOSED


@pytest.mark.e2e
@pytest.mark.parametrize("first", ["copies", "baseline"])
@pytest.mark.parametrize("way", ["selector", "item"])
def test_a_selected_target_is_merged_only_if_the_other_parent_allows_further_fields(stage, way, first):
    stage.manager(patience=0)
    teams = Teams(stage, way)
    teams.groups["copies"] |= {"policy": {"creation": "Merge"}}
    parents = {first: teams.create(first)}
    stage.ready(parents[first])
    parents |= {word: teams.create(word) for word in teams.groups.keys() - {first}}
    stage.ready(parents["baseline"])
    shows(stage, parents["copies"], "Failed", "is never shared")
    assert stage.read(teams.target)["spec"] == CLOSED

    (placed,) = stage.read(parents["baseline"])["spec"]["resources"]
    stage.edit(parents["baseline"], resources=[placed | {"policy": {"protection": "Fields"}}])
    stage.ready(parents["copies"])
    assert stage.read(teams.target)["spec"] == OPEN


@pytest.mark.e2e
def test_a_parent_that_states_the_name_does_not_remove_a_generated_value(stage):
    stage.manager(patience=0)
    teams = Teams(stage, "item")
    secret = ref("v1", "Secret", "db", teams.blog)
    template = "{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: first}}"
    teams.groups = {
        "items": group(template=template, forEach=teams.groups["copies"]["forEach"], policy={"condition": "object == null"}),
        "named": group(ref("v1", "Secret", "db") | {"stringData": {"user": "app"}}),
    }
    stage.grant_for([group(secret)])
    stage.ready(teams.create("items"))
    before = stage.read(secret)["data"]
    shows(stage, teams.create("named"), "Failed", "is never shared")
    assert stage.read(secret)["data"] == before


@pytest.mark.e2e
def test_a_group_merges_into_its_own_item_although_another_parent_protects_it(stage):
    manager = stage.manager(patience=0)
    teams = Teams(stage, "item")
    stage.ready(teams.create("baseline"))
    labelled = ref(*POLICIES.values(), "{{ item.metadata.name }}")
    labelled["metadata"]["labels"] = {"seen": "true"}
    teams.groups["labels"] = group(
        labelled, forEach=POLICIES, policy={"creation": "Merge", "protect": False, "condition": "object != null"}
    )
    stage.ready(labels := teams.create("labels"))
    manager.idle()
    live = stage.read(teams.target)
    assert (live["metadata"]["labels"]["seen"], hold_of(live, labels)) == ("true", "adopted")


@pytest.mark.e2e
def test_an_item_adds_nothing_to_an_object_that_another_parent_has_adopted_and_protects(stage):
    stage.manager(patience=0)
    teams = Teams(stage, "item")
    stage.create(teams.target)
    teams.groups = {word: each | {"policy": {"creation": "Merge"}} for word, each in teams.groups.items()}
    stage.ready(teams.create("baseline"))
    shows(stage, teams.create("copies"), "Failed", "is never shared")
    assert stage.read(teams.target)["spec"] == CLOSED
