"""What the plans of `apply`, `delete` and `plan -f` show."""

import json

import pytest
import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.apply.user import parent_of
from tests.support.api import ref
from tests.support.scenario.edited_file import edited
from tests.support.stage import VERSION, config_map, group
from tests.support.user_plans import CLAIM, copies, kubeconfig_of

pytestmark = pytest.mark.e2e


def plan(kubeconfig, *files, words=""):
    words = ["plan", "--kubeconfig", kubeconfig, *words.split(), *(["-f", "-"] if files else [])]
    return CliRunner().invoke(main, words, yaml.safe_dump_all(files))


def ready(stage, word, space, *groups):
    scoped = (each | {"namespaceNames": {"include": [space]}} for each in groups)
    stage.ready(parent := stage.global_resource(word, *scoped, scope="AllNamespaces"))
    return parent


@pytest.mark.soak
def test_pending_work_of_another_parent_is_left_out(stage, admin):
    space = stage.namespace("team")
    source = stage.create(config_map("source", {"a": "1"}, stage.home))
    stage.manager()
    guarded = group(CLAIM, policy={"confirmDeletion": True})
    other = ready(stage, "other", space, guarded, copies(source))
    stage.edit(other, resources=[copies(source) | {"namespaceNames": {"include": [space]}}])
    stage.becomes(other, lambda found: "PruneBlocked" in str(found["status"]))
    assert "Deletions of data" in plan(admin.kubeconfig).stdout

    parent = parent_of(stage, space, config_map("a"))
    assert stage.name("other") not in admin.run("apply --dry-run", parent)
    changed = config_map("source", {"a": "2"}, stage.home)
    result = plan(admin.kubeconfig, changed)
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (2, "1 to apply")
    for output in (result.stdout, admin.run("apply --dry-run", parent, changed)):
        assert f"ConfigMap {space}/source" in output
        assert "PersistentVolumeClaim" not in output
    assert "Deletions of data" in plan(admin.kubeconfig, changed, words=f"gtr/{stage.name('other')}").stdout
    assert "Deletions of data" in plan(admin.kubeconfig, edited(other, copies(source))).stdout


def test_a_deletion_that_the_files_cause_in_another_parent_is_shown(stage, admin):
    space = stage.namespace("team", **{stage.mark: "on"})
    stage.manager()
    ready(stage, "other", space, group(CLAIM, namespaceSelector={"matchLabels": {stage.mark: "on"}}))
    relabelled = ref("v1", "Namespace", space) | {"metadata": {"name": space, "labels": {stage.mark: "off"}}}
    output = admin.run("apply --dry-run", parent_of(stage, space, config_map("a")), relabelled)
    assert f"Deletions of data\n  remove    PersistentVolumeClaim {space}/data" in output


def test_the_deletion_of_a_namespace_names_its_claims(stage, admin, tmp_path):
    space, unmanaged = stage.name("made"), stage.namespace("team")
    stage.manager()
    parent = ready(stage, "spaces", unmanaged, group(ref("v1", "Namespace", space), policy={"disposable": True}))
    delete = f"delete --dry-run gtr/{stage.name('spaces')}"
    assert "PersistentVolumeClaim" not in admin.run(delete)
    for name in (space, unmanaged):
        stage.create(CLAIM | {"metadata": {"name": "orders", "namespace": name}})
    assert "with its PersistentVolumeClaim orders" in admin.run(delete)
    assert "with its PersistentVolumeClaim orders" in plan(admin.kubeconfig, words=f"--delete ns/{unmanaged}").stdout
    emptied = edited(parent, group(config_map("a"), namespaceNames={"include": [unmanaged]}))
    targets = json.loads(plan(admin.kubeconfig, emptied, words="-ojson").stdout)["parents"][0]["targets"]
    assert [each.get("later", each).get("claims") for each in targets if each["name"] == space] == [["orders"]]

    rules = [
        {"apiGroups": ["copyhold.dev"], "resources": ["*"], "verbs": ["get", "list"]},
        {"apiGroups": [""], "resources": ["namespaces", "configmaps"], "verbs": ["get", "list"]},
    ]
    stage.grant(stage.service_account("limited"), rules)
    output = plan(kubeconfig_of(stage, tmp_path, "limited"), emptied).stdout
    assert "which are unknown: you may not list them" in output


def secret(type_, key, value):
    return ref("v1", "Secret", "it") | {"type": type_, "data": {key: value}}


def deployment(image, **spec):
    labels = {"app": "it"}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "it", "image": image}]}}
    return ref("apps/v1", "Deployment", "it") | {"spec": {"selector": {"matchLabels": labels}, "template": pod, **spec}}


def only(manifest, **spec):
    return manifest | {"spec": spec}


PULL = ("kubernetes.io/dockerconfigjson", ".dockerconfigjson")
IMAGE = {"spec": {"containers": [{"name": "it", "image": "new"}]}}
RELEASES = {
    "pull secret": (
        secret(*PULL, "e30="),
        secret(*PULL, "eyJhdXRocyI6e319"),
        "data",
        "keeps this parent's value",
        "eyJhdXRocyI6e319",
    ),
    "opaque secret": (secret("Opaque", "key", "MQ=="), secret("Opaque", "key", "Mg=="), "data", ".data.key is removed\n", "None"),
    "default": (
        deployment("old", replicas=0),
        only(deployment(""), replicas=2),
        "spec",
        ".spec.replicas returns to its default",
        "'replicas': 1",
    ),
    "required field": (
        deployment("old", replicas=0),
        only(deployment(""), template=IMAGE),
        "spec",
        ".image keeps this parent's value",
        "'new'",
    ),
}


@pytest.mark.parametrize(("own", "merged", "part", "said", "left"), RELEASES.values(), ids=RELEASES)
def test_a_release_does_what_its_plan_says(stage, admin, own, merged, part, said, left):
    space = stage.namespace("team")
    live = stage.create(own | {"metadata": {"name": "it", "namespace": space}})
    stage.manager()
    ready(stage, "merging", space, group(merged, policy={"creation": "Merge", "force": True}))
    output = admin.run(f"delete --yes gtr/{stage.name('merging')}")
    assert left in str(stage.read(live).get(part))
    assert said in output
    assert ("are not restored" in output) == ("keeps" not in said)


def test_a_copy_has_one_lineage_whichever_namespace_is_rendered_first(stage, admin):
    tenant = stage.tenant()
    home, other = (stage.namespace(word, tenant) for word in ("dev", "prod"))
    stage.manager()
    copy = {"namespacedItems": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "source", "as": "copy"}]}
    lineages = set()
    for space in (home, other):
        spec = {"serviceAccount": {"name": "app"}, "resources": [copy | {"namespaceNames": {"include": [space]}}]}
        parent = ref(VERSION, "TenantResource", stage.name("app"), home) | {"spec": spec}
        admin.run("apply --yes", parent, config_map("source", {"a": "1"}, home))
        annotations = stage.read(config_map("copy", None, space))["metadata"]["annotations"]
        lineages |= {value for key, value in annotations.items() if key.startswith("lineage.")}
    assert len(lineages) == 1
