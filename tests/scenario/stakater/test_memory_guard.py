"""Only the controller can write the inventory of instances."""

from functools import partial

import pytest

from copyhold.apis.kind import EVERY, NATIVE, Kind, parents
from tests.support.api import Reply, eventually, ref
from tests.support.policies import refused
from tests.support.templates import TemplateStage

INSTANCES = parents(EVERY - NATIVE)


@pytest.mark.e2e(but="ClusterTemplateInstance.templates.stakater.com")
@pytest.mark.parametrize("kind", INSTANCES, ids=str)
def test_only_the_controller_can_write_the_status(stage: TemplateStage, kind: Kind) -> None:
    user = stage.name("writer")
    stage.grant_user(user, [{"apiGroups": [kind.group], "resources": [f"{kind.plural}/status"], "verbs": ["patch", "update"]}])
    spec = {"templateRef": {"name": "x", "namespace": stage.home}} if "v2" in kind.group else {"template": "x"}
    made = stage.create(
        ref(kind.api_version, kind.kind, stage.name("app"), stage.home if kind.namespaced else None) | {"spec": spec}
    )
    eventually(partial(_refused, stage, user, made, f"copyhold-records-{kind.family}"))


def _refused(stage: TemplateStage, user: str, made: dict[str, object], policy: str) -> bool:
    reply: Reply = stage.api.as_user(user).merge_patch(made, {"status": {"size": 7}}, subresource="status")
    return "records.copyhold.dev" in refused(reply, policy)
