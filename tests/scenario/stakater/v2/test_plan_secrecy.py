"""The plan of an instance shows an old value only if no Secret has supplied it."""

from unittest.mock import patch

import pytest

from copyhold.policy.ssa.lineage import NO_LINEAGE
from tests.support.api import ref
from tests.support.stakater.parameter_sources import PARAMETERS, REVERT, TEXT, secret
from tests.support.user_plans import planned


@pytest.mark.e2e(but="old")
@pytest.mark.parametrize("shown", ["old", None])
def test_the_old_value_of_a_target_without_lineage(stage, server, tmp_path, shown):
    stage.manager()
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, sync=REVERT)
    given = {"name": "a", "value": "old"} if shown else secret(stage, "old")
    with patch("copyhold.manager.reconcile.render.desired._lineage", return_value=NO_LINEAGE):
        stage.phase(instance := stage.v2_instance("app", template, stage.home, given))
    spec = instance["spec"] | {"parameters": [{"name": "a", "value": "new"}]}
    name = instance["metadata"]["name"]
    edited = ref(instance["apiVersion"], instance["kind"], name, stage.home) | {"spec": spec}
    named = instance | {"metadata": {"name": f"{stage.home}/{name}"}}
    (target,) = planned(str(server.kubeconfig(tmp_path / "admin")), named, edited).report.targets
    assert [change.before for change in target.preview.changes if change.path == ".data.a"] == [shown]
