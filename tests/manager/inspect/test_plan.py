"""`copyhold plan` from files and with server-side dry runs, and the exit code of each outcome."""

import json
from copy import deepcopy
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner, Result

from copyhold.apis.intent import Identity
from copyhold.apis.meta import GROUP, PAUSE_ROLLOUT, Manifest
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.plan.output.structured import document
from copyhold.manager.cli.plan.output.text import lines
from copyhold.manager.client.planner.plan import Planner, plan, select_parents
from copyhold.manager.client.planner.plan_report import COUNTS, PlannedTarget, PlanReport, PlanState, exit_code, summary
from copyhold.manager.dryrun.folder import Folder, Found, openapi
from copyhold.manager.dryrun.preview import FieldChange, OfflinePreview, Preview
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.policy.account import Accounts
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.settings import assumed_settings
from copyhold.policy.state.items import status_items
from tests.support.api import ref
from tests.support.build import ME, OWNER, applied, entry, item, live, parent, record, stored, want
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.usefixtures("shared_workers")

NOW = datetime(2026, 1, 1, tzinfo=UTC)
API = f"{GROUP}/v1alpha1"
CONFIG = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"a": "1"}}


def gtr(*groups: Manifest, name: str = "baseline", **spec: Any) -> Manifest:
    """A GlobalTenantResource for all Tenants, with a ServiceAccount and these groups."""
    account = {"name": "distributor", "namespace": "platform"}
    whole = {"serviceAccount": account, "resources": list(groups or [{"targets": [CONFIG]}]), **spec}
    return {"apiVersion": API, "kind": "GlobalTenantResource", "metadata": {"name": name}, "spec": whole}


def space(name: str, **labels: str) -> Manifest:
    """A Namespace of tenant solar."""
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {f"{GROUP}/tenant": "solar", **labels}}}


SOLAR = {"apiVersion": API, "kind": "Tenant", "metadata": {"name": "solar"}}
CLUSTER = (SOLAR, space("solar-dev"))


async def planned(
    renderer: Renderer, *manifests: Manifest, names: tuple[str, ...] = (), **accounts: Any
) -> tuple[PlanReport, ...]:
    """The plan over these objects, without a server."""
    folder = Folder(Found(deepcopy(manifest), f"file line {number}") for number, manifest in enumerate(manifests, 1))
    planner = Planner(
        folder,
        renderer,
        Schemas(openapi(folder)),
        replace(assumed_settings(), accounts=Accounts(**accounts)),
        OfflinePreview(folder),
        NOW,
    )
    return await plan(planner, names)


def verbs(sheets: tuple[PlanReport, ...]) -> list[tuple[str, str, str]]:
    """Verb, reason and target, in order."""
    return [(str(one.verb), str(one.reason), str(one.decision.key)) for sheet in sheets for one in sheet.targets]


def text(sheets: tuple[PlanReport, ...]) -> str:
    """The plan as text."""
    return "\n".join(line.text for line in lines(sheets))


# Offline.


async def test_the_waves_show_their_stages_and_promotions(renderer: Renderer) -> None:
    spaces = [space(name, stage=name[:-1]) for name in ("dev1", "prod1", "prod2", "rest1")]
    production = {"name": "production", "selector": {"matchLabels": {"stage": "prod"}}, "promotion": "Manual"}
    staged = gtr(rollout={"canary": {"matchLabels": {"stage": "dev"}}, "stages": [production], "batchSize": 1})
    waves = [
        {"wave": 1, "units": ["dev1"], "stage": "canary"},
        {"wave": 2, "units": ["prod1"], "stage": "production", "promotion": True},
        {"wave": 3, "units": ["prod2"], "stage": "production"},
        {"wave": 4, "units": ["rest1"]},
    ]
    reports = await planned(renderer, SOLAR, *spaces, staged)
    assert (document(reports)["parents"][0]["waves"], reports[0].notes) == (waves, ())
    assert "  wave 2    prod1 (stage production, needs a promotion)\n  wave 3    prod2 (stage production)\n" in text(reports)

    staged["metadata"]["annotations"] = {PAUSE_ROLLOUT: "true"}
    reports = await planned(renderer, SOLAR, *spaces, staged)
    assert document(reports)["parents"][0]["waves"] == waves
    assert "`copyhold rollout resume baseline`" in reports[0].notes[0]

    del staged["spec"]["rollout"]["stages"]
    reports = await planned(renderer, SOLAR, *spaces, staged)
    assert document(reports)["parents"][0]["waves"][0] == {"wave": 1, "units": ["dev1"]}


async def test_plan_needs_no_cluster(renderer: Renderer) -> None:
    sheets = await planned(renderer, *CLUSTER, gtr())
    assert verbs(sheets) == [("Create", "Missing", "ConfigMap solar-dev/settings")]
    assert exit_code(sheets) == 2
    assert text(sheets) == (
        "GlobalTenantResource baseline, as platform/distributor\n  create    ConfigMap solar-dev/settings (Missing)\n1 to create"
    )


async def test_an_unknown_kind_is_an_error_with_its_remedy(renderer: Renderer) -> None:
    widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w"}}
    sheets = await planned(renderer, *CLUSTER, gtr({"targets": [widget, CONFIG]}))
    assert exit_code(sheets) == 1
    assert verbs(sheets) == [("Create", "Missing", "ConfigMap solar-dev/settings")]
    assert (
        "example.com/v1 Widget is not a built-in kind, and the files have no CRD for it: add its CustomResourceDefinition to -f"
        in text(sheets)
    )


async def test_custom_kind_is_planned_with_its_crd(renderer: Renderer) -> None:
    definition = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"kind": "Widget", "plural": "widgets"},
            "versions": [{"name": "v1", "served": True, "storage": True}],
        },
    }
    widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w"}}
    sheets = await planned(renderer, *CLUSTER, definition, gtr({"targets": [widget]}))
    assert verbs(sheets) == [("Create", "Missing", "Widget.example.com solar-dev/w")]


THEIRS: Manifest = {**CONFIG, "metadata": {"name": "settings", "namespace": "solar-dev"}, "data": {"a": "2", "b": "3"}}


@pytest.mark.parametrize(
    ("policy", "live", "expected", "code"),
    [
        pytest.param({}, THEIRS, ("Conflict", "Foreign"), 1, id="an unmanaged object under Owner"),
        pytest.param({"creation": "Merge"}, THEIRS, ("Adopt", "Foreign"), 2, id="an unmanaged object under Merge"),
        pytest.param(
            {"creation": "Merge"},
            {**THEIRS, "metadata": {**THEIRS["metadata"], "managedFields": [entry("kubectl", {"f:data": {"f:a": {}}})]}},
            ("Conflict", "FieldTaken"),
            1,
            id="a field that another field manager owns",
        ),
        pytest.param({"condition": "object != null"}, None, ("Skip", "ConditionNotMet"), 0, id="a condition that is false"),
    ],
)
async def test_decision_depends_on_the_live_object_in_the_files(
    renderer: Renderer, policy: Manifest, live: Manifest | None, expected: tuple[str, str], code: int
) -> None:
    sheets = await planned(renderer, *CLUSTER, *([live] if live else []), gtr({"policy": policy, "targets": [CONFIG]}))
    assert verbs(sheets) == [(*expected, "ConfigMap solar-dev/settings")]
    assert exit_code(sheets) == code


async def test_an_adoption_shows_paths_and_values(renderer: Renderer) -> None:
    sheets = await planned(renderer, *CLUSTER, THEIRS, gtr({"policy": {"creation": "Merge"}, "targets": [CONFIG]}))
    assert '            .data.a: "2" -> "1"' in text(sheets)


async def test_a_secret_shows_paths_only(renderer: Renderer) -> None:
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "pull"}, "stringData": {"key": "tobesecret"}}
    live = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "pull", "namespace": "solar-dev"}, "data": {"key": "b2xk"}}
    sheets = await planned(renderer, *CLUSTER, live, gtr({"policy": {"creation": "Merge"}, "targets": [secret]}))
    assert sheets[0].targets[0].preview.changes == (FieldChange(".data.key"),)
    whole = text(sheets) + json.dumps(document(sheets))
    assert ".data.key" in whole
    assert not any(word in whole for word in ("b2xk", "tobesecret", "dG9iZXNlY3JldA"))


async def test_a_parent_that_reads_secrets_shows_no_values(renderer: Renderer) -> None:
    """A value from a Secret could be in any field."""
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s", "namespace": "platform"}, "data": {"key": "b2xk"}}
    context = {"resources": [{"index": "s", "apiVersion": "v1", "kind": "Secret", "namespace": "platform", "name": "s"}]}
    leak = {**CONFIG, "data": {"a": "{{ context.s[0].data.key }}"}}
    group = {"policy": {"creation": "Merge"}, "context": context, "targets": [leak]}
    sheets = await planned(renderer, *CLUSTER, secret, THEIRS, gtr(group))
    assert sheets[0].targets[0].preview.changes == (FieldChange(".data.a"),)
    assert "b2xk" not in text(sheets) + json.dumps(document(sheets))


def recorded(uid: str, *names: str) -> Manifest:
    """The status of a parent that created these ConfigMaps in solar-dev."""
    items = [record(want(name), uid=f"live-{name}") for name in names]
    return {"observedGeneration": 1, "processedItems": status_items(items)}


def held(name: str, mark: str = "created") -> Manifest:
    """A ConfigMap as this parent left it."""
    labels = {f"{GROUP}/managed": "true", f"parent.{GROUP}/{ME}": mark}
    return stored(applied(f_data={"f:a": {}}), labels=labels, name=name, uid=f"live-{name}")


async def test_recorded_target_that_is_not_rendered_is_removed(renderer: Renderer) -> None:
    exported = gtr() | {"status": recorded(ME, "settings", "old")}
    exported["metadata"] = {"name": "baseline", "uid": ME, "generation": 1}
    sheets = await planned(renderer, *CLUSTER, held("settings"), held("old"), exported)
    assert ("Remove", "NotWanted", "ConfigMap solar-dev/old") in verbs(sheets)
    assert exit_code(sheets) == 2


async def test_terminating_parent_removes_all_targets(renderer: Renderer) -> None:
    exported = gtr({"template": "{{ broken"}) | {"status": recorded(ME, "settings")}
    exported["metadata"] = {"name": "baseline", "uid": ME, "deletionTimestamp": "2026-01-01T00:00:00Z"}
    sheets = await planned(renderer, *CLUSTER, held("settings"), exported)
    assert sheets[0].standing == PlanState.DELETING
    assert verbs(sheets) == [("Remove", "NotWanted", "ConfigMap solar-dev/settings")]


async def test_exceeded_delete_budget_is_reported_as_an_error(renderer: Renderer) -> None:
    names = [f"old-{number}" for number in range(12)]
    exported = gtr({"policy": {"condition": "false"}, "targets": [CONFIG]}) | {"status": recorded(ME, *names)}
    exported["metadata"] = {"name": "baseline", "uid": ME, "generation": 1}
    sheets = await planned(renderer, *CLUSTER, *(held(name) for name in names), exported)
    assert summary(sheets)["failed"] == 12
    assert exit_code(sheets) == 1
    assert "annotate the parent with copyhold.dev/confirm-prune=" in text(sheets)


@pytest.mark.parametrize(
    ("manifest", "reason"),
    [
        pytest.param(gtr(scope="Sideways"), Reason.INVALID, id="an invalid spec"),
        pytest.param(gtr({"template": "{% if %}"}), Reason.RENDER_FAILED, id="a template that does not parse"),
        pytest.param(gtr(serviceAccount=None), Reason.ACCOUNT_MISSING, id="no ServiceAccount"),
        pytest.param(gtr(dependsOn=[{"name": "absent"}]), Reason.DEPENDENCY_NOT_READY, id="a missing dependency"),
        pytest.param(gtr(dependsOn=[{"name": "baseline"}]), Reason.DEPENDENCY_CYCLE, id="a dependency cycle"),
        pytest.param(
            {
                "apiVersion": API,
                "kind": "TenantResource",
                "metadata": {"name": "t", "namespace": "nobodys"},
                "spec": {"resources": [{"targets": [CONFIG]}]},
            },
            Reason.NO_TENANT,
            id="a namespace of no tenant",
        ),
    ],
)
async def test_blocked_parent_is_an_error(renderer: Renderer, manifest: Manifest, reason: Reason) -> None:
    manifest = {**manifest, "spec": {key: value for key, value in manifest["spec"].items() if value is not None}}
    sheets = await planned(renderer, *CLUSTER, manifest, gtr(name="other"))
    by_name = {sheet.parent.name: sheet for sheet in sheets}
    broken = by_name[manifest["metadata"]["name"]]
    assert (broken.standing, broken.problem and broken.problem.reason) == (PlanState.HELD, reason)
    assert by_name["other"].targets
    assert exit_code(sheets) == 1


async def test_spec_that_is_not_a_map_is_an_error_of_its_parent(renderer: Renderer) -> None:
    (sheet,) = await planned(renderer, *CLUSTER, {**gtr(), "spec": "text"})
    assert (sheet.standing, sheet.problem and sheet.problem.reason) == (PlanState.HELD, Reason.INVALID)


async def test_a_dependency_that_is_not_ready_yet_is_a_note(renderer: Renderer) -> None:
    sheets = await planned(renderer, *CLUSTER, gtr(name="first"), gtr(name="second", dependsOn=[{"name": "first"}]))
    assert sheets[1].notes == ("waits until first is Ready",)
    assert exit_code(sheets) == 2


async def test_a_cordoned_parent_does_nothing(renderer: Renderer) -> None:
    sheets = await planned(renderer, *CLUSTER, gtr(cordoned=True))
    assert sheets[0].standing == PlanState.CORDONED
    assert exit_code(sheets) == 0


async def test_a_missing_optional_source_is_a_note(renderer: Renderer) -> None:
    context = {"resources": [{"index": "c", "apiVersion": "v1", "kind": "ConfigMap", "namespace": "platform", "name": "c"}]}
    sheets = await planned(renderer, *CLUSTER, gtr({"context": context, "targets": [CONFIG]}))
    assert sheets[0].notes == ("ConfigMap platform/c does not exist and is optional: skipped",)


async def test_default_service_account_is_used_if_the_parent_names_none(renderer: Renderer) -> None:
    bare = gtr()
    del bare["spec"]["serviceAccount"]
    (sheet,) = await planned(renderer, *CLUSTER, bare, default=Identity("platform", "fallback"))
    assert sheet.account == "platform/fallback"


# Which parents.


@pytest.mark.parametrize(
    ("names", "found"),
    [
        pytest.param((), ["GlobalTenantResource b", "TenantResource x/a", "TenantResource y/a"], id="all"),
        pytest.param(("gtr/b",), ["GlobalTenantResource b"], id="a short name"),
        pytest.param(("tenantresources/a",), ["TenantResource x/a", "TenantResource y/a"], id="in every namespace"),
        pytest.param(("TenantResource/y/a",), ["TenantResource y/a"], id="in one namespace"),
        pytest.param(
            ("tr/a", "GlobalTenantResource.copyhold.dev/b"),
            ["GlobalTenantResource b", "TenantResource x/a", "TenantResource y/a"],
            id="several",
        ),
    ],
)
def test_parents_are_chosen_by_kind_and_name(names: tuple[str, ...], found: list[str]) -> None:
    everyone = [
        parent("a", kind="TenantResource", namespace="y", uid="1"),
        parent("a", kind="TenantResource", namespace="x", uid="2"),
        parent("b", uid="3"),
    ]
    assert [str(one) for one in select_parents(everyone, names)] == found


@pytest.mark.parametrize("name", ["gtr/absent", "configmap/b", "b"])
def test_name_that_matches_no_parent_is_refused(name: str) -> None:
    """An empty plan would look like a plan without changes."""
    with pytest.raises(Invalid, match="no such parent: write KIND/NAME, as in GlobalTenantResource/b"):
        select_parents([parent("b")], [name])


# Exit codes: one row per outcome.


def sheet(*targets: PlannedTarget, problem: Problem | None = None, problems: tuple[UnitProblem, ...] = ()) -> PlanReport:
    """The plan report of a parent with these targets."""
    return PlanReport(parent(), PlanState.PLANNED, OWNER.account, problem, (), problems, targets)


def target(verb: Verb, reason: Reason, preview: Preview | None = None, **changes: Any) -> PlannedTarget:
    """A target with this decision; `force` is its policy."""
    desired = None if verb in (Verb.REMOVE, Verb.RELEASE, Verb.ORPHAN) else want(force=changes.pop("force", False))
    return PlannedTarget(Decision(item(desired, live(), record()), verb, reason, **changes), preview or Preview())


OUTCOMES = [
    pytest.param(sheet(), "", 0, id="no targets"),
    pytest.param(sheet(target(Verb.SKIP, Reason.UNCHANGED)), "unchanged", 0, id="unchanged"),
    pytest.param(sheet(target(Verb.SKIP, Reason.CONDITION_NOT_MET)), "skipped", 0, id="a false condition"),
    pytest.param(sheet(target(Verb.SKIP, Reason.TERMINATING)), "skipped", 0, id="terminating"),
    pytest.param(sheet(target(Verb.SKIP, Reason.ABSENT)), "skipped", 0, id="absent"),
    pytest.param(
        sheet(target(Verb.SKIP, Reason.CONDITION_NOT_MET, metadata_only=True)), "apply", 2, id="only Copyhold's metadata changes"
    ),
    pytest.param(sheet(target(Verb.CREATE, Reason.MISSING)), "create", 2, id="create"),
    pytest.param(sheet(target(Verb.ADOPT, Reason.FOREIGN)), "adopt", 2, id="adopt"),
    pytest.param(sheet(target(Verb.APPLY, Reason.DRIFTED)), "apply", 2, id="apply"),
    pytest.param(sheet(target(Verb.REMOVE, Reason.NOT_WANTED)), "remove", 2, id="remove"),
    pytest.param(sheet(target(Verb.RELEASE, Reason.NOT_WANTED)), "release", 2, id="release"),
    pytest.param(sheet(target(Verb.ORPHAN, Reason.NOT_WANTED)), "orphan", 2, id="orphan"),
    pytest.param(sheet(target(Verb.CONFLICT, Reason.FOREIGN)), "conflict", 1, id="unmanaged"),
    pytest.param(
        sheet(target(Verb.APPLY, Reason.CHANGED, Preview(taken={".a": "kubectl"}))), "conflict", 1, id="a field conflict"
    ),
    pytest.param(
        sheet(target(Verb.APPLY, Reason.CHANGED, Preview(taken={".a": "kubectl"}), force=True)), "apply", 2, id="taken by force"
    ),
    pytest.param(sheet(target(Verb.CREATE, Reason.MISSING, Preview(problem=Forbidden("no")))), "failed", 1, id="refused"),
    pytest.param(sheet(target(Verb.SKIP, Reason.FORBIDDEN)), "failed", 1, id="cannot be read"),
    pytest.param(sheet(target(Verb.SKIP, Reason.UNRESOLVED)), "failed", 1, id="unresolved"),
    pytest.param(sheet(target(Verb.SKIP, Reason.PRUNE_BLOCKED)), "failed", 1, id="blocked by the delete budget"),
    pytest.param(sheet(problem=Blocked(Reason.NO_TENANT, "none")), "", 1, id="a blocked parent"),
    pytest.param(
        sheet(target(Verb.CREATE, Reason.MISSING), problems=(UnitProblem("u", Invalid(Reason.INVALID, "bad"), "resources[0]"),)),
        "create",
        1,
        id="changes and an error",
    ),
]


@pytest.mark.parametrize(("outcome", "word", "code"), OUTCOMES)
def test_the_exit_code_follows_from_the_outcome_alone(outcome: PlanReport, word: str, code: int) -> None:
    assert exit_code([outcome]) == code
    assert document([outcome])["exitCode"] == code
    assert {name: number for name, number in summary([outcome]).items() if number} == ({word: 1} if word else {})


def test_exit_code_for_an_error_takes_precedence_over_changes() -> None:
    good, bad = sheet(target(Verb.CREATE, Reason.MISSING)), sheet(target(Verb.CONFLICT, Reason.FOREIGN))
    assert exit_code([good, bad]) == exit_code([bad, good]) == 1


def test_every_verb_has_a_word_in_the_summary() -> None:
    assert {verb.lower() for verb in Verb} - {"skip"} <= set(COUNTS)


# Output.


def test_text_has_one_line_per_target_its_fields_and_a_summary() -> None:
    shown = sheet(
        target(
            Verb.APPLY, Reason.CHANGED, Preview((FieldChange(".data.a", "1", None),), taken={".data.a": "kubectl"}), force=True
        ),
        target(Verb.APPLY, Reason.CHANGED, Preview(marks=True)),
        target(Verb.APPLY, Reason.CHANGED, Preview(taken={".data.a": "helm"})),
        target(Verb.CREATE, Reason.MISSING, Preview(problem=Forbidden("ConfigMap x: not allowed"))),
        target(Verb.RELEASE, Reason.NOT_WANTED, Preview(falls=(".data.b",))),
        target(Verb.SKIP, Reason.UNCHANGED),
        problems=(UnitProblem("solar-dev", Invalid(Reason.INVALID, "bad"), "resources[0]"),),
    )
    key = "ConfigMap solar-dev/settings"
    assert text((shown,)).splitlines() == [
        "GlobalTenantResource baseline, as platform/distributor",
        "  failed    solar-dev: resources[0]: bad (Invalid)",
        f"  apply     {key} (Changed, forced)",
        '            .data.a: "1" -> (none)',
        "            .data.a is taken over from field manager kubectl",
        f"  apply     {key} (Changed)",
        "            only Copyhold's labels and annotations change",
        f"  conflict  {key} (FieldTaken)",
        "            .data.a is owned by field manager helm",
        f"  create    {key} (Forbidden): ConfigMap x: not allowed",
        f"  release   {key} (NotWanted)",
        "            .data.b is removed, or returns to its default",
        "            if the API server refuses the object without these fields, they keep this parent's values",
        "2 to apply, 1 to release, 1 in conflict, 1 failed, 1 unchanged, 1 render error",
    ]


def test_plan_without_changes_says_so() -> None:
    assert text((sheet(),)).splitlines() == [
        "GlobalTenantResource baseline, as platform/distributor: nothing to do",
        "nothing to do",
    ]


def test_document_has_stable_field_names() -> None:
    preview = Preview((FieldChange(".data.a", "1", "2"), FieldChange(".data.b")), marks=True)
    (shown,) = document([sheet(target(Verb.APPLY, Reason.CHANGED, preview))])["parents"]
    assert shown == {
        "kind": "GlobalTenantResource",
        "name": "baseline",
        "state": "Planned",
        "account": "platform/distributor",
        "targets": [
            {
                "verb": "Apply",
                "reason": "Changed",
                "version": "v1",
                "kind": "ConfigMap",
                "namespace": "solar-dev",
                "name": "settings",
                "unit": "solar-dev",
                "tenant": "solar",
                "sources": ["spec.resources[0].targets[0]"],
                "changes": [{"path": ".data.a", "before": "1", "after": "2"}, {"path": ".data.b"}],
                "marks": True,
            }
        ],
    }


# On a real server.


def call(*words: str) -> Result:
    """Run a command in this process."""
    return CliRunner().invoke(main, list(words), prog_name="copyhold")


def live_plan(kubeconfig: str, *words: str) -> tuple[int, dict[str, Manifest]]:
    """The exit code, and the targets by kind and name, of one parent on the server."""
    result = call("plan", "--kubeconfig", kubeconfig, "-o", "json", *words)
    assert result.stdout, result.stderr
    (found,) = json.loads(result.stdout)["parents"]
    return result.exit_code, {f"{one['kind']}/{one['name']}": one for one in found["targets"]}


def in_file(path: Path, *manifests: Manifest) -> str:
    """Write these objects to a file, and return its path."""
    path.write_text(yaml.safe_dump_all(manifests))
    return str(path)


def a_parent(stage: Stage, *groups: Manifest, **spec: Any) -> Manifest:
    """A parent of this stage that is not created yet."""
    account = {"name": stage.account.name, "namespace": stage.account.namespace}
    body = {"scope": "None", "serviceAccount": account, "resources": list(groups), **spec}
    return ref(API, "GlobalTenantResource", stage.name("planned")) | {"spec": body}


def test_change_is_planned_with_a_dry_run_and_writes_nothing(stage: Stage, kubeconfig: str, tmp_path: Path) -> None:
    home = stage.home
    for name in ("adopted", "taken", "forced"):
        stage.api.apply(config_map(name, {"a": "old", "mine": "x"}, home), manager="kubectl").expect(201)
    wanted = {name: config_map(name, {"a": "new"}, home) for name in ("made", "taken", "forced")}
    change = a_parent(
        stage,
        group(wanted["made"]),
        group(config_map("adopted", {"b": "new"}, home), policy={"creation": "Merge"}),
        group(wanted["taken"], policy={"creation": "Merge"}),
        group(wanted["forced"], policy={"creation": "Merge", "force": True}),
    )
    code, targets = live_plan(kubeconfig, "-f", in_file(tmp_path / "change.yaml", change), f"gtr/{change['metadata']['name']}")
    assert code == 1
    assert {name: (one["verb"], one["reason"]) for name, one in targets.items()} == {
        "ConfigMap/made": ("Create", "Missing"),
        "ConfigMap/adopted": ("Adopt", "Foreign"),
        "ConfigMap/taken": ("Conflict", "FieldTaken"),
        "ConfigMap/forced": ("Adopt", "Foreign"),
    }
    assert targets["ConfigMap/adopted"]["changes"] == [{"path": ".data.b", "after": "new"}]
    assert targets["ConfigMap/taken"]["taken"] == {".data.a": "kubectl"}
    assert targets["ConfigMap/forced"]["changes"] == [{"path": ".data.a", "before": "old", "after": "new"}]
    assert targets["ConfigMap/forced"]["taken"] == {".data.a": "kubectl"}
    stage.api.get(change).expect(404)
    stage.api.get(wanted["made"]).expect(404)
    assert stage.read(wanted["forced"])["data"] == {"a": "old", "mine": "x"}


def test_missing_permission_of_the_service_account_is_shown(stage: Stage, kubeconfig: str, tmp_path: Path) -> None:
    account = stage.service_account("limited")
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps", "services"], "verbs": ["*"]}], stage.home)
    secret = ref("v1", "Secret", "pull", stage.home) | {"stringData": {"key": "tobesecret"}}
    service = ref("v1", "Service", "web", stage.home) | {"spec": {"ports": [{"port": 80, "protcol": "TCP"}]}}
    change = a_parent(
        stage,
        group(config_map("made", {"a": "1"}, stage.home), secret, service),
        serviceAccount={"name": account.name, "namespace": account.namespace},
    )
    code, targets = live_plan(kubeconfig, "-f", in_file(tmp_path / "change.yaml", change), f"gtr/{change['metadata']['name']}")
    assert code == 1
    assert {name: one["reason"] for name, one in targets.items()} == {
        "ConfigMap/made": "Missing",
        "Secret/pull": "Forbidden",
        "Service/web": "Invalid",
    }
    assert f"ServiceAccount {account.namespace}/{account.name} cannot patch" in targets["Secret/pull"]["problem"]["message"]
    assert "protcol" in targets["Service/web"]["problem"]["message"]
    assert "tobesecret" not in json.dumps(targets)


def test_secret_is_compared_by_value_and_shown_only_by_paths(stage: Stage, kubeconfig: str, tmp_path: Path) -> None:
    secret = ref("v1", "Secret", "pull", stage.home) | {"stringData": {"key": "tobesecret"}}
    stage.api.create(secret | {"data": {"other": "b2xk"}}).expect(201)
    changed = secret | {"stringData": {"other": "changed"}}
    change = a_parent(stage, group(changed, policy={"creation": "Merge", "force": True}))
    _, targets = live_plan(kubeconfig, "-f", in_file(tmp_path / "change.yaml", change), f"gtr/{change['metadata']['name']}")
    assert targets["Secret/pull"]["changes"] == [{"path": ".data.other"}]
    assert not any(word in json.dumps(targets) for word in ("b2xk", "Y2hhbmdlZA", 'changed"'))


def test_a_running_parent_has_nothing_to_do_until_it_is_changed(stage: Stage, kubeconfig: str, tmp_path: Path) -> None:
    stage.manager()
    parent = stage.global_resource(
        "running", group(config_map("one", {"a": "1"}, stage.home), config_map("two", {"a": "1"}, stage.home)), scope="None"
    )
    stage.ready(parent)
    name = f"gtr/{parent['metadata']['name']}"
    code, targets = live_plan(kubeconfig, name)
    assert (code, {one["reason"] for one in targets.values()}) == (0, {"Unchanged"})
    edited = {key: parent[key] for key in ("apiVersion", "kind", "spec")} | {"metadata": {"name": parent["metadata"]["name"]}}
    edited["spec"] = parent["spec"] | {"resources": [group(config_map("one", {"a": "2"}, stage.home))]}
    code, targets = live_plan(kubeconfig, "-f", in_file(tmp_path / "edit.yaml", edited), name)
    assert code == 2
    assert {key: (one["verb"], one.get("changes")) for key, one in targets.items()} == {
        "ConfigMap/one": ("Apply", [{"path": ".data.a", "before": "1", "after": "2"}]),
        "ConfigMap/two": ("Remove", None),
    }


def test_namespace_in_the_files_is_planned_before_it_exists(stage: Stage, kubeconfig: str, tmp_path: Path) -> None:
    tenant = stage.tenant("solar", plan=stage.mark)
    new = ref("v1", "Namespace", stage.name("new"))
    new["metadata"]["labels"] = {f"{GROUP}/tenant": tenant}
    change = a_parent(stage, group(config_map("settings", {"a": "1"})), scope="Namespace")
    change["spec"]["tenantSelector"] = {"matchLabels": {"plan": stage.mark}}
    path = in_file(tmp_path / "change.yaml", new, change)
    code, targets = live_plan(kubeconfig, "-f", path, f"gtr/{change['metadata']['name']}")
    assert code == 2
    assert [(one["verb"], one["namespace"]) for one in targets.values()] == [("Create", new["metadata"]["name"])]


def test_fields_of_a_release_are_listed(stage: Stage, kubeconfig: str, tmp_path: Path) -> None:
    stage.manager()
    stage.api.apply(config_map("theirs", {"a": "1"}, stage.home), manager="kubectl").expect(201)
    merge = {"creation": "Merge"}
    parent = stage.global_resource(
        "merging",
        group(config_map("theirs", {"b": "2"}, stage.home), policy=merge),
        group(config_map("own", {"b": "2"}, stage.home)),
        scope="None",
    )
    stage.ready(parent)
    edited = {key: parent[key] for key in ("apiVersion", "kind")} | {"metadata": {"name": parent["metadata"]["name"]}}
    edited["spec"] = parent["spec"] | {"resources": [group(config_map("own", {"b": "2"}, stage.home))]}
    _, targets = live_plan(kubeconfig, "-f", in_file(tmp_path / "edit.yaml", edited), f"gtr/{parent['metadata']['name']}")
    assert (targets["ConfigMap/theirs"]["verb"], targets["ConfigMap/theirs"]["falls"]) == ("Release", [".data.b"])


def test_a_change_that_needs_several_requests_is_planned_as_it_is_applied(stage: Stage, kubeconfig: str, tmp_path: Path) -> None:
    """A plain dry run would report a conflict for the merged list, and an invalid manifest for the others."""
    account = ref("v1", "ServiceAccount", "robot", stage.home)
    stage.create(account | {"imagePullSecrets": [{"name": "hers"}]})

    def groups(text: str, **spec: Any) -> list[Manifest]:
        pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web:1"}]}}
        spec |= {"selector": {"matchLabels": {"app": "web"}}, "template": pod}
        return [
            group(config_map("frozen", {"a": text}, stage.home) | {"immutable": True}, policy={"recreate": True}),
            group(ref("apps/v1", "Deployment", "web", stage.home) | {"spec": spec}),
        ]

    manager = stage.manager()
    stage.ready(stage.create(a_parent(stage, *groups("old"))))
    manager.stop()
    merged = group(
        account | {"imagePullSecrets": [{"name": "ours"}]}, policy={"creation": "Merge", "mergeLists": [".imagePullSecrets"]}
    )
    change = a_parent(stage, *groups("new", strategy={"type": "Recreate"}), merged)
    _, targets = live_plan(kubeconfig, "-f", in_file(tmp_path / "change.yaml", change), f"gtr/{change['metadata']['name']}")
    assert {name: (one["verb"], one.get("recreated"), one.get("problem")) for name, one in targets.items()} == {
        "ConfigMap/frozen": ("Apply", True, None),
        "Deployment/web": ("Apply", None, None),
        "ServiceAccount/robot": ("Adopt", None, None),
    }
    assert [one["path"] for one in targets["ServiceAccount/robot"]["changes"]] == [".imagePullSecrets[name=ours].name"]
