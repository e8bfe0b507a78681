"""A plan shows no subject and no old value that a template has rendered from a Secret."""

import json
from base64 import b64encode
from unittest.mock import patch

import pytest

from copyhold.manager.cli.plan.output.structured import document
from copyhold.manager.cli.plan.output.text import lines
from copyhold.policy.ssa.lineage import NO_LINEAGE
from tests.scenario.removal.manifests import binding, once
from tests.support.api import ref
from tests.support.scenario.edited_file import edited
from tests.support.stage import config_map, group
from tests.support.user_plans import planned

VALUE = "{{ context.token[0].data.v }}"


@pytest.fixture
def shown(stage, server, tmp_path):
    stage.manager()
    stage.create(ref("v1", "Secret", "token", stage.home) | {"stringData": {"v": "hushed"}})

    def output(parent, *files, **options):
        reports = [planned(str(server.kubeconfig(tmp_path / "admin")), parent, *files, **options).report]
        text = "\n".join(line.text for line in lines(reports))
        assert b64encode(b"hushed").decode() not in text + json.dumps(document(reports))
        return text

    return output


def targets(stage, value):
    return binding(value, namespace=stage.home), config_map("x", {"v": value}, stage.home)


def reading(stage):
    query = {"index": "token", "apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "token"}
    return group(*targets(stage, VALUE), context={"resources": [query]})


def test_a_new_subject_from_a_secret_is_hidden(stage, shown):
    parent = once(stage, "owner", group(*targets(stage, "ann")))
    assert "grants (hidden)" in shown(parent, edited(parent, reading(stage)))


def test_old_values_are_hidden_in_the_targets_of_a_release_without_lineage(stage, shown):
    with patch("copyhold.manager.reconcile.render.desired._lineage", return_value=NO_LINEAGE):
        parent = once(stage, "owner", reading(stage))
    assert "revokes (hidden); grants User ann (role view)" in shown(parent, edited(parent, group(*targets(stage, "ann"))))


def test_old_values_are_hidden_after_an_edit_of_a_cordoned_parent(stage, shown):
    parent = once(stage, "owner", reading(stage))
    stage.edit(parent, cordoned=True, resources=[group(targets(stage, "ann")[1])])
    assert "revokes (hidden)" in shown(parent)


def test_the_subjects_of_another_group_are_shown(stage, shown):
    parent = once(stage, "owner", reading(stage), group(binding("bob", name="other", namespace=stage.home)))
    text = shown(parent, deleted=(f"gtr/{stage.name('owner')}",))
    assert "revokes (hidden)" in text
    assert "revokes User bob (role view)" in text
