"""The pages about permits list every phase, reason, template field and command."""

import re

import pytest
import yaml
from pydantic import BaseModel

from copyhold.apis.copyhold.globalresourcepermittemplate import GlobalResourcePermitTemplateSpec
from copyhold.apis.copyhold.permitstatus import PermitActor, Phase
from copyhold.apis.copyhold.permittemplate import Approvals, Approver, PermitTemplateSpec
from copyhold.apis.meta import Manifest
from copyhold.manager.cli.permit.command import permit
from copyhold.manager.permits.validation.template import judge, warnings
from copyhold.policy.permits.approval.approvals import check_conditions
from copyhold.policy.permits.permissions.grants import LISTS, TEXTS
from copyhold.policy.permits.status import reasons as why
from tests.docs.pages import DOCS, table
from tests.support.rendering import Shared

TEXT = (DOCS / "reference/permits.md").read_text()
[TEMPLATE] = [yaml.safe_load(found) for found in re.findall(r"^```yaml\n(.*?)^```$", TEXT, re.MULTILINE | re.DOTALL)]
ACTORS = [{"type": kind} for kind in ("User", "ServiceAccount", "System")]


def fields(model: type[BaseModel]) -> list[str]:
    """The fields of a model, as users write them."""
    return [field.alias or name for name, field in model.model_fields.items()]


@pytest.mark.parametrize(
    ("model", "shown"),
    [
        pytest.param(GlobalResourcePermitTemplateSpec, TEMPLATE["spec"], id="spec"),
        pytest.param(PermitTemplateSpec, TEMPLATE["spec"], id="both kinds"),
        pytest.param(Approvals, TEMPLATE["spec"]["approvals"], id="approvals"),
        pytest.param(Approver, TEMPLATE["spec"]["approvals"]["approvers"][0], id="approver"),
    ],
)
def test_the_template_shows_every_field(model: type[BaseModel], shown: Manifest) -> None:
    assert set(fields(model)) <= shown.keys()


async def test_example_template_is_valid_and_has_no_warnings() -> None:
    renderer = Shared()
    try:
        await judge(TEMPLATE, renderer.check)
    finally:
        await renderer.close()
    assert warnings(TEMPLATE) == []


def test_every_phase_has_a_row() -> None:
    """The phase Pending is never set."""
    rows = " ".join(row[0] for row in table(TEXT, "Phase"))
    assert [phase for phase in Phase if f"`{phase}`" not in rows and phase != Phase.PENDING] == []


def test_every_reason_of_a_transition_is_explained() -> None:
    by = [(why.created_by, 2), (why.approved_by, 3), (why.retry_permitted_by, 2), (why.expired_by, 3)]
    reasons = [*why.TransitionReason, *(reason(actor) for reason, kinds in by for actor in ACTORS[:kinds])]
    rows = " ".join(row[0] for row in table(TEXT, "Reason"))
    assert [reason for reason in reasons if f"`{reason}`" not in rows] == []


def test_the_conditions_compile() -> None:
    check_conditions([row[0].strip("`") for row in table(TEXT, "Condition")])


def test_every_key_of_a_grant_is_explained() -> None:
    rows = " ".join(row[0] for row in table(TEXT, "Key"))
    assert [key for key in (*TEXTS, *LISTS) if f"`{key}`" not in rows] == []


def test_every_key_of_a_requester_or_reviewer_is_documented() -> None:
    [line] = [line for line in TEXT.splitlines() if line.startswith("Conditions are [CEL]")]
    assert [key for key in fields(PermitActor) if f"`{key}`" not in line] == []


def test_the_guide_shows_every_command() -> None:
    guide = (DOCS / "guides/use-permits.md").read_text()
    assert [name for name in permit.commands if f"copyhold permit {name} " not in guide] == []
