"""The denials of a permit name `copyhold rbac`, and applying its output ends them."""

from pathlib import Path

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from tests.realserver.access import Access
from tests.support.api import ref
from tests.support.permits import Permits, config_map
from tests.support.printed_rbac import follow_remedy


@pytest.mark.e2e
def test_rbac_for_a_permit_covers_its_template_and_its_revocation_after_an_edit(
    permits: Permits, server: Access, tmp_path: Path
) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template("reader", config_map("old"), impersonation={"name": "absent"}, ready="False")
    follow_remedy(stage, server, tmp_path, denial := stage.condition(template)["message"], template)
    stage.ready(template)
    permit = permits.asked(template)
    follow_remedy(stage, server, tmp_path, f"`copyhold rbac {KIND.argument(permit)}`", permit)
    permits.approve(permit)
    permits.reaches(permit, "Active")
    stage.edit(template, resources=[config_map("new")])
    follow_remedy(stage, server, tmp_path, denial, template)
    permits.patch(permit, phase="Expired").expect(200)
    stage.gone(ref("v1", "ConfigMap", "old", permits.home))
