"""`copyhold explain` on files and on a server: output and exit codes."""

import json
from collections.abc import Mapping
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Gone
from copyhold.apis.record import Record
from copyhold.manager.cli.commands import main
from copyhold.manager.client.planner.plan import Inventories
from tests.support.api import ref
from tests.support.chart_values import templates_as
from tests.support.instances import single, spread, template
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.usefixtures("shared_workers")

ACCOUNTS = ("--values=-",)
SPACE = ref("v1", "Namespace", "build")


def call(*words: str) -> Result:
    """Run the command, with chart values on standard input."""
    return CliRunner().invoke(main, ["explain", *words], json.dumps(templates_as("platform/templates")), prog_name="copyhold")


@pytest.fixture
def files(tmp_path: Path) -> str:
    """A Template with two parameters, two instances of it, and a ConfigMap that one of them would adopt."""
    parameters = [{"name": "CPU", "value": "1", "validation": "^[0-9]+$"}, {"name": "NAME", "value": "limits"}]
    text = {"cpu": "${CPU}", "fixed": "x", "space": "${NAMESPACE}"}
    made = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "${NAME}"}, "data": text}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "given"}, "stringData": {"word": "hunter2"}}
    objects = [
        SPACE,
        ref("v1", "Namespace", "other"),
        template(parameters=parameters, manifests=[made, secret]),
        single(parameters=[{"name": "CPU", "value": "2"}]).object,
        spread(selector={"matchLabels": {"kubernetes.io/metadata.name": "other"}}).object,
        config_map("limits", {"cpu": "8"}, "build"),
        ref("v1", "Secret", "given", "build") | {"data": {"word": "aHVudGVyMg=="}},
    ]
    return in_file(tmp_path / "objects.yaml", *objects)


def in_file(path: Path, *manifests: Manifest) -> str:
    """Write manifests to a file, and return its path."""
    path.write_text(yaml.safe_dump_all(manifests))
    return str(path)


def test_a_field_is_explained_from_files(files: str) -> None:
    result = call("-f", files, *ACCOUNTS, "ConfigMap/limits", "-n", "build", ".data.cpu")
    assert result.exit_code == 0, result.output
    assert result.stdout.splitlines() == [
        "ConfigMap build/limits",
        '  field       .data.cpu: "8"',
        "  parent      TemplateInstance build/limits: would create it",
        "    from      Template limits manifests[0]",
        "    written   manifests[0].data.cpu: ${CPU}",
        "    parameter CPU (set by the instance) affects it",
        "    parameter NAME (the value of Template limits) decides its name, or whether it is created",
    ]


def test_missing_object_is_explained_by_the_parent_that_would_create_it(files: str) -> None:
    result = call("-f", files, *ACCOUNTS, "configmaps/other/limits")
    assert result.exit_code == 0, result.output
    assert result.stdout.splitlines() == [
        "ConfigMap other/limits (does not exist)",
        "  parent      ClusterTemplateInstance limits: would create it",
        "    from      Template limits manifests[0]",
        "    parameter CPU (the value of Template limits) affects it: .data.cpu",
        "    parameter NAME (the value of Template limits) decides its name, or whether it is created",
    ]


def test_field_without_a_parameter_is_reported_as_such(files: str) -> None:
    for field in (".data.fixed", ".data.space"):
        result = call("-f", files, *ACCOUNTS, "-o", "json", "ConfigMap/build/limits", field)
        found = json.loads(result.stdout)
        assert found["parents"][0]["parameters"][0] == {"name": "CPU", "origin": "set by the instance", "reach": "not"}


def test_secret_value_is_shown_only_as_a_digest(files: str) -> None:
    result = call("-f", files, *ACCOUNTS, "Secret/build/given", ".data.word")
    assert result.exit_code == 0, result.output
    assert "sha256:" in result.stdout
    assert "hunter2" not in result.stdout
    assert "aHVudGVyMg" not in result.stdout


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["ConfigMap/nobody", "-n", "build"], "ConfigMap build/nobody: does not exist, and no parent renders it"),
        (["ConfigMap/limits"], "ConfigMap is namespaced: add -n, or write KIND/NAMESPACE/NAME"),
        (["cm/limits"], "ConfigMap is namespaced"),
        (["Widget/x"], "Widget: the server has no such kind"),
        (
            ["templates.v2.stakater.com/x"],
            "no such kind: use Template.templates.stakater.com or Template.templates.v2.stakater.com",
        ),
        (["cm/limits", "-n", "build", ".data.cpv"], "there is no field .data.cpv, and no parent of the object renders it"),
        (["cm/limits", "-n", "build", ".data.a.b"], "a key with dots needs brackets"),
        (["limits"], "write KIND/NAME or KIND/NAMESPACE/NAME"),
        (["TemplateInstance/limits", "-n", "build"], "is ambiguous: use"),
    ],
)
def test_errors_are_one_line_with_a_remedy(files: str, words: list[str], said: str) -> None:
    result = call("-f", files, *ACCOUNTS, *words)
    assert result.exit_code == 1
    assert said in result.stderr
    assert len(result.stderr.splitlines()) == 1


def test_parent_without_targets_refers_to_another_command(tmp_path: Path) -> None:
    files = in_file(tmp_path / "x.yaml", SPACE, single(template="gone").object)
    result = call("-f", files, *ACCOUNTS, "templateinstances.templates.stakater.com/build/limits")
    assert result.exit_code == 0, result.output
    assert result.stdout.splitlines() == [
        "TemplateInstance.templates.stakater.com build/limits",
        "  targets     0 so far: `copyhold plan` shows what it would create",
    ]


WEB: Manifest = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "web", "annotations": {"example.com/note": "${NOTE}"}},
    "spec": {
        "strategy": "${{STRATEGY}}",
        "template": {"spec": {"containers": [{"name": "side"}, {"name": "web", "image": "${IMAGE}"}]}},
    },
}
GO = """\
{{ range list "a" "b" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: go-{{ . }}
data:
  note: {{ $.NOTE }}
---
apiVersion: v1
kind: Secret
metadata: {name: secret-{{ . }}}
stringData:
  word: hunter2
{{ end }}"""


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("words", "written"),
    [
        pytest.param(
            ("deploy/web", ".spec.template.spec.containers[1].image"),
            "manifests[0].spec.template.spec.containers[1].image: ${IMAGE}",
            id="in an item of a list",
        ),
        pytest.param(
            ("deploy/web", ".spec.template.spec.containers[name=web].image"),
            "manifests[0].spec.template.spec.containers[name=web].image: ${IMAGE}",
            id="in an item that is named",
        ),
        pytest.param(
            ("deploy/web", ".metadata.annotations[example.com/note]"),
            "manifests[0].metadata.annotations[example.com/note]: ${NOTE}",
            id="with dots in its key",
        ),
        pytest.param(
            ("deploy/web", ".spec.strategy.type"),
            "manifests[0].spec.strategy: ${{STRATEGY}}",
            id="inside the value of a parameter",
        ),
        pytest.param(("cm/go-b", ".data.note"), "gotemplate, line 8: note: {{ $.NOTE }}", id="in a loop of a Go template"),
        pytest.param(("secret/secret-b", ".data.word"), "gotemplate, line 14", id="only the position for a Secret"),
    ],
)
def test_field_is_shown_with_its_position_in_the_template(tmp_path: Path, words: tuple[str, str], written: str) -> None:
    values = {"NOTE": "hello", "IMAGE": "nginx", "STRATEGY": "{type: Recreate}"}
    parameters = [{"name": name, "value": value} for name, value in values.items()]
    made = template(parameters=parameters, manifests=[WEB], gotemplate=GO)
    files = in_file(tmp_path / "x.yaml", SPACE, made, single().object)
    result = call("-f", files, *ACCOUNTS, "-n", "build", *words)
    assert result.exit_code == 0, result.output
    assert f"    written   {written}" in result.stdout.splitlines()
    assert "hunter2" not in result.stdout


def test_field_of_another_field_manager_is_not_attributed_to_the_template(tmp_path: Path) -> None:
    live = config_map("settings", {"a": "1", "theirs": "2"}, "build")
    files = in_file(tmp_path / "x.yaml", SPACE, template(), single().object, live)
    result = call("-f", files, *ACCOUNTS, "-n", "build", "cm/settings", ".data.theirs")
    assert result.exit_code == 0, result.output
    assert result.stdout.splitlines()[1:] == [
        '  field       .data.theirs: "2"',
        "  parent      TemplateInstance build/limits: would create it",
        "    from      Template limits manifests[0]",
        "    written   nowhere: the rendered manifest does not have this field",
    ]


def test_three_output_formats_agree(files: str) -> None:
    told = [call("-f", files, *ACCOUNTS, "-o", form, "cm/build/limits", ".data.cpu").stdout for form in ("json", "yaml")]
    assert json.loads(told[0]) == yaml.safe_load(told[1])
    assert json.loads(told[0])["parents"][0]["written"] == {"place": "manifests[0].data.cpu", "text": "${CPU}"}


def test_target_of_a_copyhold_parent_is_explained_by_its_group(tmp_path: Path) -> None:
    folder = Path(__file__).parents[3] / "examples" / "quota"
    result = call("-f", str(folder), "ResourceQuota/solar-dev/baseline")
    assert result.exit_code == 0, result.output
    assert result.stdout.splitlines()[1:] == [
        "  parent      GlobalTenantResource baseline: would create it",
        "    from      spec.resources[0].targets[0]",
    ]


# On a server. It also has the parents of other tests, and one with an unreadable inventory may match any object.


def holding(found: Manifest) -> list[Manifest]:
    """The output about the parents that manage the object."""
    return [one for one in found.get("parents", ()) if "mark" in one]


@pytest.mark.e2e
def test_managed_object_is_explained_on_a_server(stage: Stage, kubeconfig: str) -> None:
    stage.manager()
    parent = stage.global_resource("settings", group(config_map("settings", {"a": "1"}, stage.home), name="words"), scope="None")
    stage.ready(parent)
    name = parent["metadata"]["name"]
    result = call("--kubeconfig", kubeconfig, "-o", "json", "ConfigMap/settings", "-n", stage.home, ".data.a")
    assert result.exit_code == 0, result.output
    found = json.loads(result.stdout)
    assert (found["there"], found["value"]) == (True, "1")
    assert [(one["parent"], one["operation"]) for one in found["owners"]] == [(f"GlobalTenantResource {name}", "Apply")]
    (claim,) = holding(found)
    assert (claim["parent"], claim["mark"]) == (f"GlobalTenantResource {name}", "created")
    assert claim["sources"] == ["spec.resources[0].targets[0]"]
    assert claim["record"]["reason"] == "Succeeded"
    assert claim["record"]["lastApply"]
    told = call("--kubeconfig", kubeconfig, f"gtr/{name}")
    assert told.exit_code == 0, told.output
    assert f"ConfigMap {stage.home}/settings: created, Succeeded" in told.stdout


def test_parent_deleted_after_the_list_is_omitted(stage: Stage, kubeconfig: str, monkeypatch: pytest.MonkeyPatch) -> None:
    stage.manager()
    parents = [
        stage.global_resource(word, group(config_map(word, {"a": "1"}, stage.home)), scope="None") for word in ("stays", "goes")
    ]
    for each in parents:
        stage.ready(each)
    read = Inventories.of

    async def of(self: Inventories, parent: Parent) -> Mapping[Key, Record]:
        if parent.name == parents[1]["metadata"]["name"]:
            raise Gone(f"{parent} is not there any more")
        return await read(self, parent)

    monkeypatch.setattr(Inventories, "of", of)
    result = call("--kubeconfig", kubeconfig, "-o", "json", "ConfigMap/stays", "-n", stage.home)
    assert result.exit_code == 0, result.output
    mine = [one["parent"] for one in holding(json.loads(result.stdout))]
    assert mine == [f"GlobalTenantResource {parents[0]['metadata']['name']}"]


def test_unmanaged_object_is_reported_with_its_field_managers(stage: Stage, kubeconfig: str) -> None:
    stage.api.apply(config_map("theirs", {"a": "1"}, stage.home), manager="kubectl").expect(201)
    result = call("--kubeconfig", kubeconfig, "ConfigMap/theirs", "-n", stage.home)
    assert result.exit_code == 0, result.output
    assert "  owned by    kubectl, Apply" in result.stdout.splitlines()
    assert holding(json.loads(call("--kubeconfig", kubeconfig, "-o", "json", "ConfigMap/theirs", "-n", stage.home).stdout)) == []


def test_server_default_is_reported_as_such(stage: Stage, kubeconfig: str) -> None:
    service = ref("v1", "Service", "web", stage.home) | {"spec": {"ports": [{"port": 80}], "selector": {"app": "web"}}}
    stage.manager()
    stage.ready(stage.global_resource("web", group(service), scope="None"))
    result = call("--kubeconfig", kubeconfig, "svc/web", "-n", stage.home, ".spec.sessionAffinity")
    assert result.exit_code == 0, result.output
    told = result.stdout.splitlines()
    assert "  owned by    no field manager: the API server set it" in told
    assert "    written   nowhere: the rendered manifest does not have this field" in told
