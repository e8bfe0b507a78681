"""The status of a parent with a common mistake leads to the fix."""

from typing import Any

import pytest

from tests.support.api import Manifest, eventually
from tests.support.stage import Stage, config_map, group


def failure(stage: Stage, parent: Manifest) -> str:
    """The Ready message, after checking that the summary is short."""
    message: str = stage.ready(parent, "False")["message"]
    assert 0 < len(stage.read(parent)["status"]["summary"]) <= 110
    return message


def in_home(stage: Stage, *groups: Manifest, **spec: Any) -> Manifest:
    """A parent that serves only the stage's namespace."""
    named = [each | {"namespaceNames": {"include": [stage.home]}} for each in groups]
    return stage.global_resource("app", *named, scope="AllNamespaces", **spec)


READS = {"context": {"resources": [{"index": "s", "apiVersion": "v1", "kind": "Secret", "name": "db"}]}}


@pytest.mark.parametrize(
    "fields",
    [
        pytest.param({}, id="write"),
        pytest.param(READS, id="source", marks=pytest.mark.soak),
        pytest.param({"policy": {"condition": "true"}}, id="condition", marks=pytest.mark.soak),
    ],
)
def test_a_missing_service_account_is_reported_until_it_exists(stage: Stage, fields: Manifest) -> None:
    stage.manager()
    parent = in_home(stage, group(config_map("x"), **fields), serviceAccount={"name": "runer", "namespace": stage.home})
    assert f"ServiceAccount {stage.home}/runer does not exist: did you mean `runner`?" in failure(stage, parent)
    assert "AccountMissing" not in str(stage.read(parent)["status"]), "release 0.1.0 reported this as Forbidden"
    stage.service_account("runer")
    message = stage.nudge(parent)["message"]
    assert f"ServiceAccount {stage.home}/runer cannot " in message
    assert f": an administrator must apply the output of `copyhold rbac gtr/{parent['metadata']['name']}`" in message


@pytest.mark.soak
def test_a_missing_namespace_of_the_service_account_is_reported(stage: Stage) -> None:
    stage.manager()
    parent = in_home(stage, group(config_map("x")), serviceAccount={"name": "runner", "namespace": stage.name("absent")})
    assert f"because namespace {stage.name('absent')} does not exist" in failure(stage, parent)


@pytest.mark.soak
def test_one_denial_in_five_namespaces_is_reported_once(stage: Stage) -> None:
    tenant = stage.tenant()
    names = [stage.namespace(f"n{number}", tenant) for number in range(5)]
    account = stage.service_account("weak")
    stage.manager()
    spec = group(config_map("x"), namespaceNames={"include": names})
    parent = stage.global_resource("app", spec, serviceAccount={"name": account.name, "namespace": account.namespace})
    eventually(lambda: failure(stage, parent).startswith("failed to apply 5 targets: Forbidden: ServiceAccount"))
    assert failure(stage, parent).count('cannot patch resource "configmaps"') == 1


@pytest.mark.soak
@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        (
            group(config_map("x") | {"kind": "Configmap"}),
            "spec.resources[0].targets[0]: v1 Configmap: the server has no such kind; did you mean `kind: ConfigMap`?",
        ),
        (
            group(config_map("x"), context={"resources": [{"index": "d", "apiVersion": "v1", "kind": "Deployment"}]}),
            "spec.resources[0].context.resources[0]: v1 Deployment: the server has no such kind; did you mean `apiVersion: apps",
        ),
        (
            group(namespacedItems=[{"apiVersion": "v1", "kind": "Secrets", "namespace": "default", "name": "a"}]),
            "spec.resources[0].namespacedItems[0]: v1 Secrets: the server has no such kind; did you mean `kind: Secret`?",
        ),
        (
            group(namespacedItems=[{"apiVersion": "v1", "kind": "Secret", "namespace": "default", "name": "{{namespace}}"}]),
            "spec.resources[0].namespacedItems[0].name: `namespace` is a whole object",
        ),
        (
            group(config_map("x", {"a": "{{namespace}}"})),
            "spec.resources[0].targets[0].data.a: the template returns a whole object, not a string: did you mean",
        ),
        (
            group(config_map("x", {"a": "{{ namespace.metadata.labels.team }}"}), name="teams"),
            "failed to render group teams for 1 namespace (HOME): spec.resources[0].targets[0].data.a, line 1: `namespace.",
        ),
        (
            group(config_map("x"), policy={"condition": "object.data.a == 'b'"}),
            "x: ConditionEvaluationFailed: spec.resources[0].policy.condition, line 1, column 12: `object` is null",
        ),
    ],
)
def test_spec_error_is_reported_at_its_field_path(stage: Stage, spec: Manifest, expected: str) -> None:
    stage.manager()
    assert expected.replace("HOME", stage.home) in failure(stage, in_home(stage, spec))
