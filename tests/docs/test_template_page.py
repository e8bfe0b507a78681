"""The pages about Template Operator agree with the code on examples, reasons, switches and values."""

import re
from collections.abc import Iterator

import pytest
import yaml

from copyhold.apis.kind import EVERY, NATIVE, kinds
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.manager.app.environment import ALL, CONTROLLERS, OLD, WEBHOOKS
from copyhold.manager.cli.commands import main
from copyhold.manager.stakater.v2.documents import MOST
from copyhold.policy.stakater.v1status import SINGLE_LIMIT, SPELLED_LIMIT, WHOLE_LIMIT
from copyhold.policy.stakater.v2status import STAGE_OF, Stage
from tests.docs.pages import DOCS, table

ROOT = DOCS.parent
TEXT = "".join((DOCS / folder / "template-operator.md").read_text() for folder in ("guides", "reference"))
GROUPS = {kind.group for kind in kinds(EVERY - NATIVE)}


def documents(text: str) -> list[Manifest]:
    """The objects in a YAML text that belong to an API group of Template Operator."""
    return [one for one in yaml.safe_load_all(text) if str((one or {}).get("apiVersion")).partition("/")[0] in GROUPS]


def shown() -> Iterator[Manifest]:
    """The objects that the page shows."""
    for block in re.findall(r"^```yaml\n(.*?)^```$", TEXT, re.MULTILINE | re.DOTALL):
        yield from documents(block)


def test_every_object_of_the_page_is_in_an_example() -> None:
    """Other tests run the examples, so the page's objects are known to work."""
    there = [
        one for file in ROOT.glob("examples/*/**/*.yaml") if file.name != "expect.yaml" for one in documents(file.read_text())
    ]
    assert [one["metadata"] for one in shown() if one not in there] == []


def test_every_kind_is_shown() -> None:
    """The legacy TemplateInstance differs from version 1 only in its API group."""
    found = {(one["apiVersion"], one["kind"]) for one in shown()}
    known = {(kind.api_version, kind.kind) for kind in kinds(EVERY - NATIVE) if kind.status}
    assert known - found == {("tenantoperator.stakater.com/v1alpha1", "TemplateInstance")}


def test_every_api_group_is_in_the_table_with_its_kinds() -> None:
    rows = {row[0].strip("`"): row for row in table(TEXT, "`--family`")}
    for family in EVERY - NATIVE:
        _, group, names = rows[family]
        assert [kind.kind for kind in kinds(frozenset({family})) if kind.kind not in names or kind.api_version not in group] == []


V1_REASONS = (
    Reason.TEMPLATE_NOT_FOUND,
    Reason.PARAMETERS_UNRESOLVED,
    Reason.GOTEMPLATE_FAILED,
    Reason.GOTEMPLATE_UNREADABLE,
    Reason.HELM_FAILED,
    Reason.REPOSITORY_UNREACHABLE,
    Reason.MAPPING_FAILED,
    Reason.APPLY_FAILED,
    Reason.DISPOSAL_FAILED,
)
V2_REASONS = (
    *(STAGE_OF.keys() - {Reason.HELM_FAILED, Reason.REPOSITORY_UNREACHABLE}),
    Reason.APPLY_FAILED,
    Reason.DISPOSAL_FAILED,
    Reason.DELETION_BLOCKED,
)


@pytest.mark.parametrize(("first", "reasons"), [("Reason", V1_REASONS), ("Reason of Ready", V2_REASONS)])
def test_every_reason_of_an_instance_has_a_row(first: str, reasons: tuple[Reason, ...]) -> None:
    rows = " ".join(row[0] for row in table(TEXT, first))
    assert [reason for reason in reasons if f"`{reason}`" not in rows] == []


@pytest.mark.e2e(but="TemplateResolved")
@pytest.mark.parametrize("stage", Stage)
def test_every_stage_is_named(stage: Stage) -> None:
    assert f"`{stage}`" in TEXT


@pytest.mark.parametrize("name", [OLD, ALL, *CONTROLLERS, *WEBHOOKS])
def test_every_switch_has_a_row(name: str) -> None:
    assert f"`{name}`" in " ".join(row[0] for row in table(TEXT, "Variable set to `true`"))


@pytest.mark.parametrize("flag", sorted(set(re.findall(r"`(--[a-z][a-z0-9-]+)", TEXT))))
def test_every_flag_of_the_page_exists(flag: str) -> None:
    """The two additional flags belong to kubectl and helm."""
    ours = {option for command in main.commands.values() for param in command.params for option in param.opts}
    assert flag in ours | {"--force-conflicts", "--cascade", "--take-ownership"}


PLACES = r"`((?:templates|templatesV2|charts|networkPolicy|watch|admission)\.[A-Za-z]+)`"


@pytest.mark.parametrize("path", sorted(set(re.findall(PLACES, TEXT))))
def test_every_chart_value_of_the_page_exists(path: str) -> None:
    found = yaml.safe_load((ROOT / "deploy/chart/values.yaml").read_text())
    for key in path.split("."):
        assert key in found
        found = found[key]


def test_documented_limits_match_the_code() -> None:
    told = [
        f"{SINGLE_LIMIT // 1024} KiB for a namespace",
        f"{WHOLE_LIMIT // 1024} KiB for all",
        f"{SPELLED_LIMIT} namespaces that fail",
    ]
    assert [text for text in (*told, f"at most {MOST} objects") if text not in TEXT] == []
