"""`copyhold plan` for Template instances of all three API groups, from files and on a server."""

import json
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater import LEGACY, V1
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.plan.output.structured import document
from copyhold.manager.cli.plan.output.text import lines
from copyhold.manager.client.planner.plan import COLLECTED, Planner, plan
from copyhold.manager.client.planner.plan_report import PlanReport, exit_code
from copyhold.manager.dryrun.folder import Folder, Found, openapi
from copyhold.manager.dryrun.preview import FieldChange, OfflinePreview
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.families import DROP_IN
from copyhold.policy.account import Accounts
from copyhold.policy.settings import assumed_settings
from copyhold.policy.state.shards import Shard
from copyhold.policy.state.writes import StoredInventory, plan_write
from tests.realserver.access import Access
from tests.support import templates
from tests.support.api import Api, ref
from tests.support.build import entry, record, want
from tests.support.chart_values import templates_as
from tests.support.instances import single, spread, template
from tests.support.stage import config_map
from tests.support.templates import TemplateStage

NOW = datetime(2026, 1, 1, tzinfo=UTC)
ACCOUNT = Identity("platform", "templates")
BUILD, OTHER = ref("v1", "Namespace", "build"), ref("v1", "Namespace", "other")
ONLY_BUILD = {"matchLabels": {"kubernetes.io/metadata.name": "build"}}
GROUPS = pytest.mark.parametrize("group", [V1, LEGACY])


async def planned(renderer: Renderer, *manifests: Manifest, account: Identity | None = ACCOUNT) -> tuple[PlanReport, ...]:
    """The plan over these objects, without a server."""
    folder = Folder(Found(deepcopy(manifest), f"file line {number}") for number, manifest in enumerate(manifests, 1))
    accounts = Accounts(families=dict.fromkeys(DROP_IN, account) if account is not None else {})
    return await plan(
        Planner(
            folder,
            renderer,
            Schemas(openapi(folder)),
            replace(assumed_settings(), accounts=accounts),
            OfflinePreview(folder),
            NOW,
        )
    )


def verbs(sheets: tuple[PlanReport, ...]) -> list[tuple[str, str, str]]:
    """Verb, reason and target, in order."""
    return [(str(one.verb), str(one.reason), str(one.decision.key)) for sheet in sheets for one in sheet.targets]


def text(sheets: tuple[PlanReport, ...]) -> str:
    """The plan as text."""
    return "\n".join(line.text for line in lines(sheets))


@GROUPS
async def test_v1_and_legacy_instances_are_planned_from_files(renderer: Renderer, group: str) -> None:
    many = spread(group=group, selector=ONLY_BUILD).object
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings-${namespace}"}, "data": {"a": "1"}}
    files = (BUILD, OTHER, template(group=group, manifests=[manifest]), single(group=group, namespace="other").object, many)
    sheets = await planned(renderer, *files)
    assert sorted(verbs(sheets)) == [
        ("Create", "Missing", "ConfigMap build/settings-build"),
        ("Create", "Missing", "ConfigMap other/settings-other"),
    ]
    assert {sheet.account for sheet in sheets} == {"platform/templates"}
    assert {one["group"] for one in document(sheets)["parents"]} == {group}
    assert exit_code(sheets) == 2


async def test_instances_of_v2_are_planned_from_files(renderer: Renderer) -> None:
    api = "templates.v2.stakater.com/v2alpha1"
    body = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: '{{ .instance.name }}'}\ndata: {a: '{{ .parameters.a }}'}\n"
    allowed = {"explicit": {"allow": {"literal": ["*"]}}}
    spec = {"gotemplate": body, "parameters": [{"name": "a", "value": "1"}], "targetNamespaces": allowed}
    instance = ref(api, "TemplateInstance", "mine", "build") | {"spec": {"templateRef": {"name": "app", "namespace": "other"}}}
    sheets = await planned(renderer, BUILD, OTHER, ref(api, "Template", "app", "other") | {"spec": spec}, instance)
    assert verbs(sheets) == [("Create", "Missing", "ConfigMap build/mine")]


async def test_an_instance_without_its_template_is_an_error(renderer: Renderer) -> None:
    sheets = await planned(renderer, BUILD, single().object)
    assert exit_code(sheets) == 1
    assert "TemplateNotFound" in text(sheets)


@pytest.mark.parametrize(("group", "flag"), [(V1, "--template-service-account"), (LEGACY, "--template-service-account")])
async def test_error_names_the_flag_if_no_service_account_is_set(renderer: Renderer, group: str, flag: str) -> None:
    sheets = await planned(renderer, BUILD, template(group=group), single(group=group).object, account=None)
    assert exit_code(sheets) == 1
    assert flag in text(sheets)


async def test_recorded_service_account_is_used_if_none_is_set(renderer: Renderer) -> None:
    parent = single()
    known = replace(record(want(namespace="build", unit="build")), account="platform/templates")
    memory = plan_write(parent.uid, StoredInventory(), {known.key: known}, inline=False)
    shards = [ref("copyhold.dev/v1alpha1", "TargetRecord", one.name) | _stored(one) for one in memory.puts]
    live = _held(parent.uid, parent.manager)
    (sheet,) = await planned(renderer, BUILD, template(), parent.object | {"status": memory.status}, live, *shards, account=None)
    assert (sheet.account, sheet.problem) == ("platform/templates", None)


async def test_unknown_field_causes_a_note(renderer: Renderer) -> None:
    parent = single(sinc=True).object | {"status": {"word": "of another version"}}
    found = template(parameters=[{"name": "A", "value": "1", "validaton": "^1$"}])
    (sheet,) = await planned(renderer, BUILD, found, parent)
    remedy = "has no such field, so the API server drops it: correct its name"
    assert sheet.notes == (
        f"TemplateInstance build/limits: spec.sinc: TemplateInstance {remedy}",
        f"Template limits: parameters[0].validaton: Template {remedy}",
    )
    assert exit_code([sheet]) == 2


async def test_frozen_instance_is_shown_as_frozen(renderer: Renderer) -> None:
    sheets = await planned(renderer, BUILD, template(), single(status={"status": "Deployed"}).object)
    assert verbs(sheets) == []
    assert "the objects in build stay unchanged: the Template is not rendered again" in text(sheets)
    assert exit_code(sheets) == 0


async def test_omitted_field_stays_and_null_removes_a_field(renderer: Renderer) -> None:
    live: Manifest = ref("v1", "ConfigMap", "settings", "build") | {"data": {"a": "0", "kept": "1", "gone": "1"}}
    live["metadata"]["managedFields"] = [entry("kubectl", {"f:data": {"f:a": {}, "f:kept": {}, "f:gone": {}}})]
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"a": "1", "gone": None}}
    (sheet,) = await planned(renderer, BUILD, live, template(manifests=[manifest]), single().object)
    (target,) = sheet.targets
    assert (str(target.verb), target.preview.changes) == (
        "Adopt",
        (FieldChange(".data.a", "0", "1"), FieldChange(".data.gone", "1")),
    )


async def test_objects_left_to_garbage_collection_are_shown_as_removed(renderer: Renderer) -> None:
    parent = single()
    going = deepcopy(parent.object)
    going["metadata"] |= {"deletionTimestamp": "2026-01-01T00:00:00Z", "finalizers": [parent.kind.finalizer]}
    known = record(want(namespace="build", unit="build"))
    memory = plan_write(parent.uid, StoredInventory(), {known.key: known}, inline=False)
    shards = [ref("copyhold.dev/v1alpha1", "TargetRecord", one.name) | _stored(one) for one in memory.puts]
    live = _held(parent.uid, parent.manager)
    sheets = await planned(renderer, BUILD, template(), going | {"status": memory.status}, live, *shards)
    assert verbs(sheets) == [("Remove", "NotWanted", "ConfigMap build/settings")]
    assert COLLECTED in text(sheets)


def _stored(shard: Shard) -> Manifest:
    return {"shard": shard.number, "count": shard.count, "digest": shard.digest, "data": shard.data}


def _held(uid: str, manager: str) -> Manifest:
    labels = {f"parent.copyhold.dev/{uid}": "created", "copyhold.dev/managed": "true"}
    fields = {"f:metadata": {"f:labels": {f"f:{key}": {} for key in labels}}, "f:data": {"f:a": {}}}
    owner = {"apiVersion": f"{V1}/v1alpha1", "kind": "TemplateInstance", "name": "limits", "uid": uid, "controller": True}
    live = ref("v1", "ConfigMap", "settings", "build") | {"data": {"a": "1"}}
    live["metadata"] |= {"uid": "u1", "labels": labels, "ownerReferences": [owner], "managedFields": [entry(manager, fields)]}
    return live


# On a server.


@pytest.fixture
def kubeconfig(server: Access, tmp_path: Path) -> str:
    return str(server.kubeconfig(tmp_path / "kubeconfig"))


@pytest.fixture
def family_stage(api: Api, families_access: Access, policies: tuple[Manifest, ...]) -> Iterator[TemplateStage]:
    yield from templates.stage(api, families_access)


def live_plan(stage: TemplateStage, kubeconfig: str, parent: Manifest, *files: str) -> tuple[int, list[Manifest]]:
    """The exit code, and the targets of one parent on the server."""
    account = f"{stage.account.namespace}/{stage.account.name}"
    metadata = parent["metadata"]
    name = "/".join(["templateinstances.templates.stakater.com", metadata["namespace"], metadata["name"]])
    words = ["plan", "--kubeconfig", kubeconfig, "-o", "json", "--values=-", *files, name]
    result = CliRunner().invoke(main, words, json.dumps(templates_as(account)), prog_name="copyhold")
    assert result.stdout, result.stderr
    (found,) = json.loads(result.stdout)["parents"]
    return result.exit_code, found["targets"]


@pytest.mark.e2e
def test_edit_of_a_template_is_planned_with_a_server_side_dry_run(
    family_stage: TemplateStage, kubeconfig: str, tmp_path: Path
) -> None:
    stage = family_stage
    stage.manager()
    made = stage.template("settings", config_map("settings", {"a": "1", "b": "1", "c": "1"}))
    instance = stage.instance("settings", made, stage.home, sync=True)
    stage.deployed(instance)
    assert live_plan(stage, kubeconfig, instance)[0] == 0
    edited = ref(made["apiVersion"], "Template", made["metadata"]["name"])
    edited |= {"resources": {"manifests": [config_map("settings", {"b": None, "c": "2"})]}}
    (tmp_path / "template.yaml").write_text(yaml.safe_dump(edited))
    code, targets = live_plan(stage, kubeconfig, instance, "-f", str(tmp_path / "template.yaml"))
    assert code == 2
    assert [(one["verb"], one["changes"]) for one in targets] == [
        ("Apply", [{"path": f".data.{key}", "before": "1", **({"after": "2"} if key == "c" else {})} for key in "abc"])
    ]
    assert stage.read(config_map("settings", namespace=stage.home))["data"] == {"a": "1", "b": "1", "c": "1"}
