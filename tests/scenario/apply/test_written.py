"""`apply` and `delete` write what the files and the plan say, and nothing that a colleague has changed since."""

from contextlib import ExitStack, contextmanager, suppress
from itertools import count, product
from pathlib import Path
from threading import current_thread, main_thread
from unittest.mock import patch

import pytest
import yaml

from copyhold.apis.problems import Stale, Unavailable
from copyhold.manager.cli.apply import steps as apply_steps
from copyhold.manager.cli.delete import steps as delete_steps
from copyhold.manager.kube.client import ApiCluster
from tests.scenario.apply.user import generated, parent_of, permitted
from tests.scenario.transfer.comparison import content, differences
from tests.scenario.transfer.manifests import draw
from tests.support.api import ref
from tests.support.scenario.generated_roles import are_guarded
from tests.support.seed import FIRST_SEED
from tests.support.stage import config_map
from tests.support.user_plans import CLAIM

pytestmark = pytest.mark.e2e

A, B = config_map("a"), config_map("b")
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@pytest.mark.essential(only="apply")
@pytest.mark.parametrize("tool", ["apply", "apply --server-side", "create", "copyhold"])
def test_a_key_that_leaves_string_data_leaves_every_copy(stage, admin, run_kubectl, tool):
    space = stage.namespace("team")
    stage.manager()
    source = ref("v1", "Secret", "db", stage.home)
    both, one = ({"stringData": dict.fromkeys(keys, "hunter222")} for keys in (("user", "password"), ("user",)))
    query = {"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "db"}
    parent = parent_of(stage, space, resources=[{"namespaceNames": {"include": [space]}, "namespacedItems": [query]}])
    if tool != "copyhold":
        run_kubectl(tool, source | both)
    admin.run("apply --yes", parent, *([source | both] if tool == "copyhold" else []))
    stage.api.merge_patch(source, {"stringData": {"token": "hunter222"}}).expect(200)

    output = admin.run("apply --yes --allow-key-removal" if tool == "create" else "apply --yes", parent, source | one)
    assert "1 to apply" in output
    assert "loses password" in output
    assert "keeps token" in output
    assert "hunter222" not in output
    for place in (stage.home, space):
        stage.becomes(ref("v1", "Secret", "db", place), lambda live: sorted(live["data"]) == ["token", "user"])


@pytest.mark.essential(only="apply-loses")
@pytest.mark.parametrize(("first", "verb"), [("apply", "loses"), ("create", "keeps")])
def test_the_plan_knows_the_fate_of_a_key_that_kubectl_has_left(stage, admin, run_kubectl, first, verb):
    stage.manager()
    source = ref("v1", "Secret", "db", stage.home)
    one = source | {"stringData": {"user": "a"}}
    run_kubectl(first, source | {"stringData": {"user": "a", "password": "hunter222"}})
    run_kubectl("apply", one)
    assert f"{verb} password" in admin.run("apply --yes", parent_of(stage, stage.namespace("team"), config_map("a")), one)
    assert ("password" in stage.read(source)["data"]) == (verb == "keeps")


@pytest.mark.parametrize("remedy", ["answer", "file", "kubectl"])
def test_yes_alone_removes_no_key_that_may_never_have_been_in_a_file(stage, admin, run_kubectl, remedy):
    space = stage.namespace("team")
    stage.manager()
    source = ref("v1", "Secret", "db", stage.home)
    both, one = (source | {"stringData": each} for each in ({"user": "a", "password": "hunter222"}, {"user": "b"}))
    parent = parent_of(stage, space, config_map("a"))
    run_kubectl("create", both)
    created = stage.read(source)

    assert "would lose password" in admin.run("apply --yes", parent, one, code=1)
    assert stage.read(source) == created
    stage.api.get(parent).expect(404)

    if remedy == "answer":
        with patch.object(apply_steps, "ask", return_value=True):
            admin.run("apply", parent, one)
    else:
        if remedy == "kubectl":
            run_kubectl("apply --server-side --force-conflicts", one)
        admin.run("apply --yes", parent, both if remedy == "file" else one)
    assert ("password" in stage.read(source)["data"]) == (remedy != "answer")


@pytest.mark.soak
def test_kubectl_can_apply_after_the_command(stage, admin, run_kubectl):
    space = stage.namespace("team")
    stage.manager()
    for target in (A, B):
        run_kubectl("apply", parent_of(stage, space, A, resyncPeriod="17m"))
        admin.run("apply --yes", parent_of(stage, space, target))
        assert stage.read(parent_of(stage, space))["spec"].get("resyncPeriod") != "17m"


class Claims:
    """A parent that creates one claim for each key of a ConfigMap."""

    def __init__(self, stage, admin):
        self.stage, self.space = stage, stage.namespace("team")
        stage.manager()
        self.parent = self.parent_with(A)
        admin.run("apply --yes", self.parent, self.source("first"))
        are_guarded(stage, generated(stage))

    def parent_with(self, target):
        claim = yaml.safe_dump(CLAIM | {"metadata": {"name": "NAME"}}).replace("NAME", "'{{ name }}'")
        parent = parent_of(self.stage, self.space, target)
        query = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": self.stage.home, "name": "claims", "index": "claims"}
        parent["spec"]["resources"][0] |= {
            "context": {"resources": [query]},
            "template": "{% for name in context.claims[0].data %}\n---\n" + claim + "{% endfor %}\n",
        }
        return parent

    def source(self, *names):
        return config_map("claims", dict.fromkeys(names, "1"), self.stage.home)

    def add_claim(self):
        self.stage.api.merge_patch(self.source(), {"data": {"theirs": "1"}}).expect(200)
        self.stage.becomes(self.parent, lambda live: "theirs" in str(live["status"]["processedItems"]))
        self.stage.there(ref("v1", CLAIM["kind"], "theirs", self.space))

    def edit_key(self):
        self.stage.api.merge_patch(self.source(), {"data": {"first": "2"}}).expect(200)

    def edit_parent(self):
        self.stage.api.merge_patch(self.parent, {"spec": {"resyncPeriod": "17m"}}).expect(200)

    def state(self):
        objects = (self.stage.read(self.parent), self.stage.read(self.source()), *generated(self.stage))
        return [(content(each), each["metadata"]["uid"], each["metadata"].get("deletionTimestamp")) for each in objects]


@pytest.mark.soak(but="edit_key-source")
@pytest.mark.parametrize(
    ("edit", "command"),
    [("edit_key", "source"), ("edit_parent", "source"), *product(["add_claim", "edit_parent"], ["parent", "delete"])],
)
def test_nothing_is_written_after_an_edit_during_the_question(stage, admin, command, edit):
    it, states = Claims(stage, admin), []

    def answer(*_question, **_options):
        getattr(it, edit)()
        states.append(it.state())
        return True

    files = {
        "source": [it.parent_with(B), it.source("first", "mine")],
        "parent": [parent_of(stage, it.space, B)],
        "delete": [it.parent],
    }[command]
    with patch.object(apply_steps, "ask", answer), patch.object(delete_steps, "ask", answer):
        output = admin.run("delete" if command == "delete" else "apply", *files, code=1)
    assert "nothing was written" in output
    assert states == [it.state()]
    assert ("theirs" in output.partition("now also affects")[2]) == (edit == "add_claim")


def test_a_claim_that_enters_a_namespace_during_the_question_stops_its_removal(stage, admin):
    space = stage.name("made")
    stage.manager()
    policy = {"confirmDeletion": True}
    admin.run("apply --yes", parent_of(stage, stage.home, ref("v1", "Namespace", space), policy=policy))

    def answer(*_question, **_options):
        return stage.create(CLAIM | {"metadata": {"name": "orders", "namespace": space}})

    with patch.object(apply_steps, "ask", answer):
        output = admin.run("apply", parent_of(stage, stage.home, A), code=1)
    assert f"now also affects PersistentVolumeClaim {space}/orders" in output


@contextmanager
def at_write(number, before=None):
    """Call `before` ahead of one write of the command. Without it, the write loses its response. Yields all written names."""
    names = []

    def disturbed(send):
        async def write(cluster, resource, namespace, name, *arguments, **options):
            counts = current_thread() is main_thread() and not options.get("dry_run")
            is_chosen = counts and len(names) == number
            if is_chosen and before:
                before(names)
            names.extend([name] * counts)
            sending = send(cluster, resource, namespace, name, *arguments, **options)
            if before or not is_chosen:
                return await sending
            with suppress(Stale):  # a conflict with the controller's status is a lost response too
                await sending
            raise Unavailable("the connection was closed")

        return write

    with ExitStack() as stack:
        for verb in ("apply", "merge_patch", "delete"):
            stack.enter_context(patch.object(ApiCluster, verb, disturbed(getattr(ApiCluster, verb))))
        yield names


@pytest.mark.soak
@pytest.mark.parametrize("command", ["apply", "delete"])
def test_no_write_undoes_an_edit_that_precedes_it(stage, admin, command):
    it, name = Claims(stage, admin), stage.name("app")
    stage.api.merge_patch(ref("v1", CLAIM["kind"], "first", it.space), {"metadata": {"finalizers": None}}).expect(200)
    for number in count():
        edits = []

        def edit(written, edits=edits, number=number):
            if name not in written:
                edits.append({"edit": str(number)})
                stage.api.merge_patch(it.parent, {"metadata": {"labels": edits[0]}}).expect(200)

        target = config_map(f"n{number}")
        with at_write(number, edit):
            output = admin.run(f"{command} --yes", it.parent_with(target), it.source("first"), code=None)
        if not edits:
            break
        assert (admin.result.exit_code, "has changed since the plan" in output) == (1, True)
        live = stage.read(it.parent)
        assert (live["spec"]["resources"][0]["targets"], live["metadata"].get("deletionTimestamp")) == ([A], None)
    assert number > 0
    assert admin.result.exit_code == 0


@pytest.mark.soak
@pytest.mark.parametrize("command", ["apply", "delete"])
def test_the_exit_code_agrees_with_the_server_after_an_interruption_at_each_write(stage, admin, command):
    space = stage.namespace("team")
    stage.manager()
    for number in count():
        admin.run("apply --yes", parent_of(stage, space, A))
        parent = parent_of(stage, space, B)
        with at_write(number) as written:
            output = admin.run(f"{command} --yes", parent, code=None)
        if is_interrupted := number < len(written):
            assert (admin.result.exit_code, "the connection was closed" in output) == (1, True)
            assert "does not exist" in admin.run(f"{command} --yes", parent, code=None) or admin.result.exit_code == 0
        else:
            assert admin.result.exit_code == 0
        assert permitted(stage) == ({"b"} if command == "apply" else set())
        stage.api.get(config_map("a", None, space)).expect(404)
        stage.api.get(config_map("b", None, space)).expect(200 if command == "apply" else 404)
        if not is_interrupted:
            break
    assert number > 0


def example_series(stage):
    """For each kind in the examples: one object as it is there, then with a label, and then as it was."""
    files = sorted((Path(__file__).parents[3] / "examples").rglob("*.yaml"))
    found = {each["kind"]: each for file in files for each in yaml.safe_load_all(file.read_text()) if "metadata" in (each or ())}
    served = {each["spec"]["names"]["kind"] for each in stage.api.request("GET", CRDS).body["items"]}
    for kind, manifest in found.items():
        is_served = kind in served or manifest["apiVersion"].rpartition("/")[0] in ("", "apps", "rbac.authorization.k8s.io")
        if is_served and kind != "ResourcePermit":  # the command refuses permits
            metadata = {name: value for name, value in manifest["metadata"].items() if name not in ("namespace", "labels")}
            plain = manifest | {"metadata": metadata}
            yield plain, plain | {"metadata": metadata | {"labels": {"step": "2"}}}, plain


@pytest.mark.soak
@pytest.mark.parametrize("seed", ["examples", *range(FIRST_SEED, FIRST_SEED + 2)])
def test_a_series_of_files_leaves_the_same_objects_as_with_kubectl(stage, admin, run_kubectl, seed):
    series = list(example_series(stage) if seed == "examples" else draw(seed).values())
    series = [files for files in series if all("stringData" not in each for each in files)]  # kubectl keeps its removed keys
    assert len(series) > 7
    spaces = {tool: stage.namespace(tool) for tool in ("kubectl", "copyhold")}
    parent = parent_of(stage, stage.home, A)

    def placed(manifest, tool):
        is_global = manifest["kind"].startswith(("Cluster", "Global", "Namespace")) or manifest["kind"] == "Tenant"
        place = {"name": stage.name(tool)} if is_global else {"namespace": spaces[tool]}
        return manifest | {"metadata": manifest["metadata"] | place}

    def stored(manifest, tool):
        live = content(stage.read(placed(manifest, tool)))
        live["labels"].pop("kubernetes.io/metadata.name", None)
        return live | {"annotations": {key: value for key, value in live["annotations"].items() if "kubernetes.io/" not in key}}

    for files in zip(*series, strict=True):
        run_kubectl("apply", *(placed(each, "kubectl") for each in files))
        own = [placed(each, "copyhold") for each in files]
        output = admin.run(
            "apply --yes --skip-rbac --allow-key-removal --allow-externally-managed --timeout 1", parent, *own, code=1
        )
        assert "no controller has answered" in output
        for manifest in files:
            assert not list(differences(stored(manifest, "kubectl"), stored(manifest, "copyhold"))), manifest["kind"]
