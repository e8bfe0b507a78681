"""The roles of an earlier output of `copyhold rbac` end, but only after the targets that need them."""

import pytest

from copyhold.apis.meta import Ref
from tests.support.api import ref
from tests.support.edits import BINDING
from tests.support.printed_rbac import apply_printed, printed_rbac
from tests.support.scenario.generated_roles import ends, folder, is_checked, prune_roles, quick_checks, remove
from tests.support.stage import VERSION, config_map

__all__ = ["quick_checks"]


@pytest.mark.e2e
@pytest.mark.parametrize("scope", ["cluster", "namespace"])
@pytest.mark.parametrize("tool", ["git", "kubectl"])
def test_an_output_for_another_namespace_is_applied_long_before_the_parent(stage, tool, scope):
    space = stage.namespace("team")
    other = stage.namespace("other")
    manager = stage.manager()
    parent, before = folder(stage, space, f"--scope={scope}", targets=[config_map("a"), BINDING])
    groups = [{"namespaceNames": {"include": [other]}, "targets": [config_map("b")]}]
    edited = ref(VERSION, parent["kind"], parent["metadata"]["name"]) | {"spec": parent["spec"] | {"resources": groups}}
    after = apply_printed(stage, printed_rbac("--scope=namespace", given=[edited])).objects
    old = [each for each in before if Ref.of(each) not in map(Ref.of, after)]
    remove(stage, tool, old if tool == "git" else ())
    prune, *_ = pruning = prune_roles(old)
    ends(stage, manager, *(each for each in old if each not in pruning))
    for _ in range(3):
        manager.clock.forward(minutes=20)
        is_checked(manager, prune)

    stage.edit(parent, resources=groups)
    binding = BINDING | {"metadata": BINDING["metadata"] | {"namespace": space}}
    ends(stage, manager, config_map("a", None, space), binding, *old)
    assert not any("deletionTimestamp" in stage.read(each)["metadata"] for each in after)
