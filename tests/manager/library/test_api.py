"""The public names of `copyhold`, their arguments, and their page in the manual. No test here needs a server."""

import dataclasses
import subprocess
import sys
from datetime import UTC, datetime
from enum import StrEnum
from pathlib import Path
from types import MappingProxyType

import pytest
import yaml

import copyhold
from copyhold.apis.copyhold.policy import ResourcePolicy
from copyhold.apis.intent import CALLER, Identity
from copyhold.manager import api
from copyhold.manager.library.arguments import check_condition_type, identity_of
from copyhold.manager.library.objects import given_owner, manifest_of
from copyhold.policy.owner_status import SCHEMA
from tests.docs.pages import DOCS, blocks
from tests.support.library import EXAMPLE

PAGE = (DOCS / "reference/python.md").read_text()
OWNER = {"apiVersion": "shop.example.com/v1", "kind": "Database", "metadata": {"name": "orders", "namespace": "shop"}}


@pytest.mark.parametrize("name", api.__all__)
def test_each_public_name_is_exported_and_documented(name: str) -> None:
    found = getattr(copyhold, name)
    assert copyhold.__all__ == api.__all__
    assert name in dir(copyhold)
    assert found.__doc__
    assert f"### {name}\n" in PAGE or f"| `{name}` |" in PAGE
    section = PAGE.partition(f"### {name}\n")[2].partition("###")[0]
    fields = dataclasses.fields(found) if dataclasses.is_dataclass(found) else ()
    assert [field.name for field in fields if f"`{field.name}`" not in section] == []


def test_the_manual_the_example_and_the_error_have_the_same_schema() -> None:
    [page] = [yaml.safe_load(block.text) for block in blocks(PAGE) if block.text.startswith("# crd.yaml")]
    for version in (page, yaml.safe_load((EXAMPLE / "crd.yaml").read_text())["spec"]["versions"][0]):
        assert (
            version["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"].items() >= yaml.safe_load(SCHEMA).items()
        )


@pytest.mark.soak
def test_the_api_loads_no_cli_web_server_or_embedded_cluster() -> None:
    """pytest imports `copyhold.testing` at every start, so that module must load nothing of the product."""
    code = "import sys, copyhold.testing; print('copyhold.manager' in sys.modules); from copyhold import *; print(*sys.modules)"
    early, *modules = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split()
    unwanted = (
        "click",
        "aiohttp",
        "jinja2",
        "copyhold.manager.cli",
        "copyhold.manager.embedded",
        "copyhold.manager.transport.server",
        "copyhold.manager.app",
    )
    assert (early, [name for name in unwanted if name in modules]) == ("False", [])
    assert "copyhold.manager.api" in modules


def test_a_policy_has_the_fields_and_defaults_of_the_crd() -> None:
    """A new field of the CRD must be added to the library, except those for the controller's rollouts, restarts and data."""
    assert dataclasses.asdict(copyhold.Policy()) == ResourcePolicy().model_dump(exclude={"rollout", "restart", "disposable"})


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (lambda: copyhold.Policy(deletion="Keep"), 'Policy: deletion must be "Remove" or "Orphan"'),
        (lambda: copyhold.Policy(protect="false"), "Policy: protect must be True or False"),
        (lambda: copyhold.Policy(protect=None), "Policy: protect must be True or False"),
        (lambda: copyhold.Policy(condition=" "), "Policy: condition must be None, or a CEL expression"),
        (lambda: copyhold.Policy(merge_lists=".subjects"), "Policy: merge_lists must be None, or a list"),
        (lambda: copyhold.Policy(ready_expr=""), "Policy: ready_expr must be None, or a CEL expression"),
        (lambda: copyhold.Group("a", until=datetime(2030, 1, 1)), "Group a: until is not a datetime with a time zone"),
        (lambda: copyhold.Group("a", until="2030-01-01T00:00:00Z"), "Group a: until is not a datetime"),
        (lambda: check_condition_type("Targets ready"), "condition_type: write the name of a condition"),
        (lambda: copyhold.Group([{}]), "name is missing"),
        (lambda: copyhold.Group("a", targets={"kind": "Secret"}), "Group a: targets is not a list"),
        (lambda: copyhold.Group("a", policy={"force": True}), "Group a: policy is not a Policy"),
        (lambda: given_owner("orders"), "owner: pass the whole object"),
        (lambda: given_owner({"metadata": {"name": "a"}}), "owner: apiVersion is missing"),
        (lambda: given_owner(OWNER | {"metadata": {"name": "a", "generation": "1"}}), "metadata.generation has the wrong type"),
        (lambda: identity_of("deployer"), "write NAMESPACE/NAME"),
        (lambda: identity_of("shop/a\r\nImpersonate-Group: b"), "write NAMESPACE/NAME"),
        (lambda: manifest_of("kind: Secret", ("t", 0), ""), "t[0]: the target has the type str"),
        (lambda: manifest_of({"kind": "List", "items": []}, ("t", 0), ""), "t[0]: the target is a list of objects"),
        (lambda: manifest_of({"kind": "SecretList", "metadata": {}, "items": [{}]}, ("t", 0), ""), "pass its items"),
        (
            lambda: manifest_of({"data": {"key": b"hunter2"}}, ("t", 0), ""),
            "t[0].data.key: this value of type bytes cannot be sent",
        ),
        (
            lambda: manifest_of({"data": {"key": "hunter2\ud800"}}, ("t", 0), ""),
            "t[0].data.key: this value of type str cannot be sent",
        ),
        (lambda: manifest_of({"data": {8080: "hunter2"}}, ("t", 0), ""), "t[0].data: a key is not a string"),
        (lambda: manifest_of({"spec": [float("nan")]}, ("t", 0), ""), "t[0].spec[0]: this value of type float"),
        (lambda: manifest_of({"spec": 2**64}, ("t", 0), ""), "t[0].spec: this value of type int"),
        (lambda: manifest_of(yaml.safe_load("&a {spec: *a}"), ("t", 0), ""), "contains itself"),
    ],
)
def test_a_wrong_argument_is_named_without_its_value(make: object, says: str) -> None:
    """The value may come from a Secret."""
    with pytest.raises(copyhold.InvalidInput) as raised:
        make()
    assert says in str(raised.value)
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize(("api_version", "kind"), [("apps/v1", "Deployment"), ("copyhold.dev/v1alpha1", "TenantResource")])
def test_only_the_custom_resource_of_another_project_is_an_owner(api_version: str, kind: str) -> None:
    """The controller would conflict with the library over the status of its own kinds."""
    with pytest.raises(copyhold.InvalidOwner, match="use a custom resource"):
        given_owner(OWNER | {"apiVersion": api_version, "kind": kind})


def test_a_target_is_copied_as_plain_json() -> None:
    """kopf passes read-only mappings, and PyYAML parses timestamps."""
    mode = StrEnum("Mode", {"FAST": "fast"}).FAST
    given = {"metadata": MappingProxyType({"name": "a"}), "spec": (mode, datetime(2026, 1, 2, tzinfo=UTC), 1.5, None)}
    expected = {"metadata": {"name": "a", "namespace": "shop"}, "spec": ["fast", "2026-01-02T00:00:00Z", 1.5, None]}
    assert manifest_of(given, (), "shop") == expected
    assert manifest_of({"metadata": {"namespace": "other"}}, (), "shop") == {"metadata": {"namespace": "other"}}
    assert "fast" not in repr(copyhold.Group("a", iter([given])))
    assert (identity_of(None), identity_of("shop/deployer")) == (CALLER, Identity("shop", "deployer"))


async def test_connection_errors_are_exceptions_of_the_library(tmp_path: Path) -> None:
    with pytest.raises(copyhold.ConfigError, match="absent"):
        async with copyhold.connect(tmp_path / "absent"):
            pass
    with pytest.raises(copyhold.InvalidInput, match="pass the path of a file"):
        async with copyhold.connect({"clusters": []}):
            pass
    config = {
        "clusters": [{"name": "a", "cluster": {"server": "http://127.0.0.1:1"}}],
        "contexts": [{"name": "a", "context": {"cluster": "a"}}],
    }
    (tmp_path / "config").write_text(yaml.safe_dump(config))
    async with copyhold.connect(tmp_path / "config", context="a") as manager:
        manager._cluster._patience = 0
        with pytest.raises(copyhold.InvalidInput, match="groups: pass a list of groups"):
            await manager.reconcile(OWNER, copyhold.Group("a"))
        with pytest.raises(copyhold.Unavailable):
            await manager.reconcile(OWNER, [])
    with pytest.raises(copyhold.InvalidInput, match="the connection is closed"):
        await manager.plan(OWNER, [])


def test_a_group_leaves_out_empty_yaml_documents() -> None:
    documents = yaml.safe_load_all("---\n# disabled\n---\nkind: ConfigMap\n---\n")
    assert list(copyhold.Group("config", documents).targets) == [{"kind": "ConfigMap"}]
