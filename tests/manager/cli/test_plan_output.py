"""The text, the Markdown and the document of a plan, from constructed reports."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from markdown_it import MarkdownIt

from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked, Forbidden, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.output import grant_lines, object_lines
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.plan.output.markdown import comment, failure_comment
from copyhold.manager.cli.plan.output.structured import document
from copyhold.manager.cli.plan.output.text import lines
from copyhold.manager.client.planner.plan_report import Claims, Omission, PlannedTarget, PlanReport, PlanState, Wait
from copyhold.manager.client.planner.waits import while_cordoned
from copyhold.manager.dryrun.preview import FieldChange, Preview
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.policy.plan.decision import PRUNES, Decision, Verb
from copyhold.policy.rbac.permissions import Permission
from tests.support.build import item, live, parent, record, want

PARENT = "GlobalTenantResource baseline"
CLAIM = "PersistentVolumeClaim"
BINDING = "RoleBinding.rbac.authorization.k8s.io"
ALICE = ("User alice",)
REFUSED = Preview(problem=Forbidden("not allowed"))


def target(verb: Verb, kind: str = "ConfigMap", preview: Preview | None = None, at: str = "a/x", **fields: Any) -> PlannedTarget:
    """The target with the namespace and name `at`."""
    namespace, name = at.split("/")
    desired = want(name, kind=kind, namespace=namespace, api="rbac.authorization.k8s.io/v1" if "Role" in kind else "v1")
    decision = Decision(item(None if verb in PRUNES else desired, live(), record(desired)), verb, Reason.CHANGED)
    return PlannedTarget(decision, preview or Preview(), **fields)


def skipped(reason: Reason, kind: str = "ConfigMap", **fields: Any) -> PlannedTarget:
    """A Skip that does not wait."""
    return PlannedTarget(target(Verb.APPLY, kind).decision.postponed(reason), Preview(), **fields)


def waiting(later: PlannedTarget, *waits: str, **fields: Any) -> PlannedTarget:
    """The Skip that stands for `later`."""
    return PlannedTarget(later.decision.postponed(Reason.SOURCE_PENDING), Preview(), tuple(map(Wait, waits)), later, **fields)


def changing(path: str) -> Preview:
    """The preview of one changed field."""
    return Preview((FieldChange(path, "1", "2"),))


def report(*targets: PlannedTarget, **fields: Any) -> PlanReport:
    """The report of PARENT."""
    return PlanReport(parent(), PlanState.PLANNED, targets=targets, **fields)


def text(*reports: PlanReport) -> list[str]:
    """The lines of the text."""
    return [line.text for line in lines(reports)]


def test_text_starts_with_data_and_access_even_if_they_wait() -> None:
    binding = target(Verb.APPLY, "RoleBinding", waits=(Wait("in wave 3"),), granted=("Group ops",), revoked=ALICE)
    claim = waiting(target(Verb.REMOVE, CLAIM), "after two minutes", "after a confirmation")
    assert text(report(target(Verb.CREATE), binding, claim)) == [
        "Deletions of data",
        f"  remove    {CLAIM} a/x after two minutes and after a confirmation, by {PARENT}",
        "",
        "Changes of access",
        f"  apply     {BINDING} a/x in wave 3, by {PARENT}: revokes User alice; grants Group ops",
        "",
        PARENT,
        "  create    ConfigMap a/x (Changed)",
        f"  apply     {BINDING} a/x in wave 3 (Changed)",
        "            revokes User alice",
        "            grants Group ops",
        f"  remove    {CLAIM} a/x after two minutes and after a confirmation (SourcePending)",
        "            any data in the object is deleted",
        "1 to create, 1 to apply, 1 to remove after two minutes and after a confirmation",
    ]


FIRST_LINES = {
    "recreated claim": (target(Verb.APPLY, CLAIM, Preview(recreated=True)), "Deletions of data"),
    "orphaned claim": (target(Verb.ORPHAN, CLAIM), PARENT),
    "new role": (target(Verb.CREATE, "Role"), "Changes of access"),
    "refused role": (target(Verb.CREATE, "Role", REFUSED), PARENT),
    "waiting rule": (waiting(target(Verb.APPLY, "Role", changing(".rules[0].verbs[0]")), "in wave 2"), "Changes of access"),
    "released rule": (target(Verb.RELEASE, "Role", Preview(falls=(".rules",))), "Changes of access"),
    "aggregation label": (target(Verb.APPLY, "ClusterRole", changing(".metadata.labels.a")), "Changes of access"),
    "label of a binding": (target(Verb.APPLY, "RoleBinding", changing(".metadata.labels.a")), PARENT),
    "orphaned binding": (target(Verb.ORPHAN, "RoleBinding"), PARENT),
}


@pytest.mark.parametrize(("planned", "first"), FIRST_LINES.values(), ids=FIRST_LINES)
def test_only_lost_data_and_changed_access_come_first(planned: PlannedTarget, first: str) -> None:
    assert text(report(planned))[0] == first


@pytest.mark.parametrize(
    "planned",
    [
        target(Verb.APPLY, "RoleBinding", REFUSED, revoked=ALICE),
        skipped(Reason.CONDITION_NOT_MET, "RoleBinding", revoked=ALICE),
        waiting(target(Verb.REMOVE, "RoleBinding", revoked=ALICE), "after a confirmation", revoked=ALICE),
    ],
    ids=["failed", "skipped", "waiting"],
)
def test_revocation_without_a_write_happens_now(planned: PlannedTarget) -> None:
    shown = text(report(planned))
    assert shown[1].endswith(f"{PARENT}: revokes User alice now")
    assert shown[-1].endswith("access changes in 1 binding")


def test_waiting_change_shows_its_fields_and_its_failure() -> None:
    edit = waiting(target(Verb.APPLY, preview=changing(".data.a")), "when its condition is true")
    refused = waiting(target(Verb.CREATE, preview=REFUSED), "in wave 2")
    assert text(report(edit, refused, while_cordoned(edit)))[1:] == [
        "  apply     ConfigMap a/x when its condition is true (SourcePending)",
        '            .data.a: "1" -> "2"',
        "  create    ConfigMap a/x in wave 2 (SourcePending)",
        "            it will fail (Forbidden): not allowed",
        "  apply     ConfigMap a/x when the parent is uncordoned and when its condition is true (Cordoned)",
        '            .data.a: "1" -> "2"',
        "2 to apply later, 1 to fail in wave 2",
    ]


SPACES = [f"team-{number:02}" for number in range(40)]


def test_equal_targets_are_grouped_and_a_different_one_is_not() -> None:
    equal = [target(Verb.CREATE, "RoleBinding", at=f"{space}/x", granted=ALICE) for space in SPACES]
    planned = report(*equal, target(Verb.CREATE, "RoleBinding", granted=("User eve",)))
    names = "            team-00, team-01, team-02, team-03, team-04 and 35 more (--verbose lists all)"
    assert text(planned) == [
        "Changes of access",
        f"  create    {BINDING} x in 40 namespaces, by {PARENT}: grants User alice",
        names,
        f"  create    {BINDING} a/x, by {PARENT}: grants User eve",
        "",
        PARENT,
        f"  create    {BINDING} x in 40 namespaces (Changed)",
        names,
        "            grants User alice",
        f"  create    {BINDING} a/x (Changed)",
        "            grants User eve",
        "41 to create",
    ]
    assert sum("team-39/x" in line.text for line in lines([planned], verbose=True)) == 2


def test_equal_render_errors_are_grouped() -> None:
    problems = tuple(UnitProblem(space, Invalid(Reason.INVALID, "wrong")) for space in SPACES[:4])
    assert text(report(problems=problems))[1:] == [
        "  failed    4 times: wrong (Invalid)",
        "            team-00, team-01, team-02, team-03",
        "4 render errors",
    ]


@pytest.mark.parametrize("place", ["{}/data", "a/{}"])
def test_a_group_names_each_deletion_of_data(place: str) -> None:
    shown = text(report(*(target(Verb.REMOVE, CLAIM, at=place.format(space)) for space in SPACES)))
    assert len(shown) < 15
    assert all(space in " ".join(shown[: shown.index("")]) for space in SPACES)


@pytest.mark.parametrize("name", ["x", "{}"])
def test_equal_permissions_and_objects_are_grouped(name: str) -> None:
    narrow = {Permission(verb="get", group="", resource="secrets", namespace=each, name=name.format(each)) for each in SPACES}
    permissions = frozenset({*narrow, Permission(verb="get", group="", resource="secrets", namespace="wide", name="")})
    grants = {Key("", "ServiceAccount", "copyhold-accounts", space): permissions for space in SPACES}
    objects = [("create", key) for key in grants]
    shown = [line.text for line in (*grant_lines("grant", grants), *object_lines(objects, "apply", 0))]
    assert len(shown) == 7
    assert "  grant     get on secrets in wide" in shown
    assert sum("team-39" in line.text for line in grant_lines("grant", grants, verbose=True)) == 41


def test_claims_of_a_namespace_are_in_every_format() -> None:
    planned = report(target(Verb.REMOVE, "Namespace", at="/shop", claims=Claims("shop", ("orders",))))
    others = [Claims("secret", unknown="you may not list them")]
    shown = [line.text for line in lines([planned], (), others)]
    assert shown[1:5] == [
        "  remove    Namespace secret, by --delete",
        "            with all its PersistentVolumeClaims, which are unknown: you may not list them",
        f"  remove    Namespace shop, by {PARENT}",
        "            with its PersistentVolumeClaim orders",
    ]
    assert shown[-1] == "1 to remove, 1 claim deleted with a namespace, unknown claims in 1 deleted namespace"
    assert "\n".join(shown[1:5]) in comment([planned], (), others)
    assert document([planned], (), others)["deletedNamespaces"] == [{"name": "secret", "claimsUnknown": "you may not list them"}]


def test_offline_plan_says_first_that_it_reads_no_cluster() -> None:
    group = {"targets": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}}]}
    spec = {"scope": "AllNamespaces", "serviceAccount": {"name": "a"}, "resources": [group]}
    file = json.dumps(
        {"apiVersion": parent().kind.api_version, "kind": "GlobalTenantResource", "metadata": {"name": "a"}, "spec": spec}
    )
    plain, markdown, structured = (
        CliRunner().invoke(main, ["plan", "-f-", "-o", form], file) for form in ("text", "markdown", "json")
    )
    first = plain.output.splitlines()[0]
    assert "reads no cluster" in first
    assert "--context" in first
    assert first in markdown.stdout
    assert "nothing to do" not in plain.output + markdown.output
    assert json.loads(structured.stdout)["offline"]


def test_unchanged_parent_has_one_line() -> None:
    quiet = report(skipped(Reason.UNCHANGED), skipped(Reason.CONDITION_NOT_MET), notes=tuple("abcd"), warnings=("w",))
    assert text(quiet) == [
        f"{PARENT}: nothing to do; 1 skipped (ConditionNotMet); warning: w; note: a; note: b; 2 more in -o yaml",
        "1 unchanged, 1 skipped",
    ]


@pytest.mark.parametrize(("hides", "code", "last"), [(False, 0, "nothing to do"), (True, 1, "the plan is incomplete")])
def test_omission_is_in_every_format(hides: bool, code: int, last: str) -> None:
    omissions = [Omission("Template", "you may not list it", hides)]
    shown = [line.text for line in lines([], omissions)]
    assert "Template: you may not list it" in shown[1]
    assert shown[-1] == last
    assert shown[1] in comment([], omissions)
    found = document([], omissions)
    assert found["exitCode"] == code
    assert found["omissions"] == [{"kind": "Template", "message": "you may not list it", "mayHideChanges": hides}]


def test_document_keeps_the_skip_and_adds_the_later_change() -> None:
    binding = waiting(target(Verb.APPLY, "RoleBinding", granted=("Group ops",)), "in wave 2", revoked=ALICE)
    found = document([report(binding, waiting(target(Verb.REMOVE, CLAIM), "after two minutes"))])
    first, second = found["parents"][0]["targets"]
    assert (first["verb"], first["waits"], first["revoked"]) == ("Skip", ["in wave 2"], ["User alice"])
    assert first["later"] == {"verb": "Apply", "reason": "Changed", "granted": ["Group ops"]}
    assert "deletesData" not in second
    assert second["later"]["deletesData"]


def outside_code(markdown: str) -> list[tuple[str, str]]:
    """The structure of a comment, and its text outside the code blocks."""
    return [(token.type, "" if token.type == "fence" else token.content) for token in MarkdownIt().parse(markdown)]


@pytest.mark.parametrize(
    "words",
    ["\n```\n# title", "`" * 9, "a | b", "</details><b>", "@team #1 [a](https://example.com)", "\r```\r\x1b[2J\u202e\ud800"],
)
def test_text_of_users_stays_text(words: str) -> None:
    def reports(value: str) -> list[PlanReport]:
        binding = waiting(target(Verb.APPLY, "RoleBinding", changing(value), granted=(value,)), value)
        return [report(binding, account=value, problem=Invalid(Reason.INVALID, value)), report(notes=(value,))]

    def comments(value: str) -> str:
        return comment(reports(value), [Omission(value, value, True)]) + failure_comment(Invalid(Reason.INVALID, value))

    assert outside_code(comments(words)) == outside_code(comments("word"))
    assert all(line.isprintable() for line in text(*reports(words)))


def test_large_plan_fits_into_a_comment_and_keeps_each_section() -> None:
    large = report(*[target(Verb.REMOVE, CLAIM)] * 2000, target(Verb.REMOVE, "RoleBinding", revoked=ALICE))
    blocked = replace(report(), problem=Blocked(Reason.NO_TENANT, "\N{SNOWMAN}" * 100_000))
    markdown = comment([large, blocked, *[report(notes=("\N{SNOWMAN}" * 200,))] * 200])
    assert 50_000 < len(markdown.encode()) <= 60_000
    for part in ("Deletions of data (2000)", "revokes User alice", "NoTenant", "2001 to remove", "Not shown: "):
        assert part in markdown
    assert outside_code(markdown)[-1] == ("html_block", "</details>\n")


def test_command_prints_a_plan_and_an_error_as_markdown(tmp_path: Path) -> None:
    example = Path(__file__).parents[3] / "examples" / "quota"
    for path, code, title, part in ((example, 2, "changes", "ResourceQuota"), (tmp_path, 1, "failed", str(tmp_path))):
        result = CliRunner().invoke(main, ["plan", "-f", str(path), "-o", "markdown"])
        assert (result.exit_code, result.stdout.splitlines()[0]) == (code, f"### Copyhold plan: {title}")
        assert part in result.stdout
