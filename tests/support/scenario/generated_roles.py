"""Applies and prunes the output of `copyhold rbac`."""

import pytest

from copyhold.apis.meta import Ref
from copyhold.policy.rbac.generated import FINALIZER, KEEP_ANNOTATIONS
from copyhold.policy.rbac.prune_roles import is_prune_role
from tests.support.api import eventually, ref
from tests.support.printed_rbac import apply_printed, printed_rbac
from tests.support.stage import VERSION


def folder(stage, space, *words, sources=(), home="", **fields):
    """Apply the output for a parent with one group, and the parent. Returns the parent and the output."""
    account = {"name": "generated", "namespace": home or stage.home}
    spec = {
        "serviceAccount": account,
        "scope": "AllNamespaces",
        "resources": [{"namespaceNames": {"include": [space]}, **fields}],
    }
    parent = ref(VERSION, "GlobalTenantResource", stage.name("app")) | {"spec": spec}
    printed = apply_printed(stage, printed_rbac(*words, given=[parent, *sources])).objects
    stage.ready(parent := stage.create(parent))
    are_guarded(stage, printed)
    return parent, printed


def are_guarded(stage, printed):
    """Wait until the prune roles have their finalizer."""
    for each in prune_roles(printed):
        stage.becomes(each, lambda live: FINALIZER in live["metadata"].get("finalizers", ()))


def remove(stage, tool, objects):
    """Delete these objects as kubectl does, or as a tool that obeys the annotations."""
    for each in objects:
        if tool == "kubectl" or not KEEP_ANNOTATIONS.items() <= each["metadata"].get("annotations", {}).items():
            stage.api.delete(each).expect(200, 202)


def ends(stage, manager, *objects):
    """Let time pass until these objects are deleted."""

    def check():
        manager.clock.forward(seconds=10)
        return all(stage.api.get(each).status == 404 for each in objects)

    eventually(check)


@pytest.fixture(autouse=True)
def quick_checks(monkeypatch):
    monkeypatch.setattr("copyhold.manager.controller.generated_roles.NEEDED_DELAY", 0.1)


def prune_roles(printed):
    return [each for each in printed if is_prune_role(Ref.of(each).key)]


def is_checked(manager, role):
    """Let time pass until the controller has read a role again."""
    start = len(manager.sent)
    eventually(lambda: manager.clock.forward(seconds=10) or Ref.of(role).name in str(manager.sent[start:]))
