"""A target that the server never stored does not block its parent after the spec is corrected."""

import pytest

from tests.support.api import Manifest, ref
from tests.support.stage import Stage, config_map, group

IMPOSSIBLE = ["a/b", "..", ".", "50%", "a%2Fb", "a?watch=1", "a#b", "a b", "Upper", "é", "x" * 300, "x" * 20_000]


def mistakes(stage: Stage) -> list[Manifest]:
    """Impossible names and namespaces, an unknown kind, and creates that are refused."""
    return [
        *(config_map(name, namespace=stage.home) for name in IMPOSSIBLE),
        *(config_map("x", namespace=namespace) for namespace in (*IMPOSSIBLE, stage.name("absent"))),
        config_map("invalid", {"no/key": "1"}, stage.home),
        ref("v1", "PodTemplate", "neither-readable-nor-creatable", stage.home),
        ref("example.com/v1", "Unknown", "x", stage.home),
    ]


@pytest.mark.e2e(but="corrected")
@pytest.mark.parametrize("corrected", [True, False], ids=["corrected", "deleted"])
def test_targets_that_were_never_created_leave_the_inventory(stage: Stage, corrected: bool) -> None:
    manager = stage.manager()
    stage.grant(stage.service_account("limited"), [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}])
    account, good = {"name": "limited", "namespace": stage.home}, config_map("good", namespace=stage.home)
    parent = stage.global_resource("typo", group(good, *mistakes(stage)), scope="None", serviceAccount=account)
    stage.ready(parent, "False")
    if corrected:
        stage.edit(parent, resources=[group(good)])
        stage.ready(parent, timeout=5)
        assert list(stage.items(parent)) == [f"ConfigMap {stage.home}/good"]
    stage.api.delete(parent).expect(200)
    stage.gone(parent, timeout=5)
    paths = [sent.path.split("/") for sent in manager.since(0) if sent.writes and "/configmaps" in sent.path]
    assert [path[-3:] for path in paths if len(path) != 7 or {".", ".."} & set(path) or set("?# ") & set("".join(path))] == []
