"""`copyhold render`, and the checks that it shares with `copyhold plan`."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.manager.cli.plan.output.text import OFFLINE
from copyhold.manager.common.yaml_reader import documents
from tests.support.manager.render_command import NAMESPACE, PARENT, call

pytestmark = pytest.mark.usefixtures("shared_workers")

WITH_SECRETS = """  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
    context: {resources: [{index: db, apiVersion: v1, kind: Secret, namespace: vault, name: db}]}
    namespacedItems: [{apiVersion: v1, kind: Secret, namespace: vault, name: db}]
    targets:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: url}, data: {url: "db://{{ context.db[0].data.password }}"}}
  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
    targets: [{apiVersion: v1, kind: Secret, metadata: {name: literal}, stringData: {password: hunter2}}]
---
apiVersion: v1
kind: Secret
metadata: {name: db, namespace: vault, annotations: {old: hunter2}}
data: {password: aHVudGVyMg==}
"""


def test_manifests_are_printed_with_their_source() -> None:
    """The input is UTF-16, as Windows PowerShell writes it, and the parent needs no ServiceAccount."""
    text = NAMESPACE + PARENT.replace("  serviceAccount: {name: distributor, namespace: platform}\n", "")
    result = call(text.encode("utf-16"), "render")
    assert (result.exit_code, result.stderr) == (0, "")
    assert result.stdout.startswith("---\n# Source: GlobalTenantResource settings, ")
    assert result.stdout.endswith("kind: ConfigMap\nmetadata:\n  name: settings\n  namespace: shop\ndata:\n  a: shop\n")


def test_values_from_secrets_are_hidden_unless_they_are_asked_for() -> None:
    hidden = call(NAMESPACE + PARENT + WITH_SECRETS, "render")
    data = {value["metadata"]["name"]: value["data"] for _, value in documents(hidden.stdout, 10_000)}
    masked = {"password": "<hidden>"}
    assert data == {"settings": {"a": "shop"}, "url": {"url": "<hidden>"}, "db": masked, "literal": masked}
    assert ("hunter2" in hidden.output, "--show-secrets" in hidden.stderr) == (False, True)
    shown = call(NAMESPACE + PARENT + WITH_SECRETS, "render", "--show-secrets", "-o", "json")
    assert {"url": "db://aHVudGVyMg=="} in [item["data"] for item in json.loads(shown.stdout)["items"]]


@pytest.mark.parametrize(
    ("text", "says"),
    [
        pytest.param(PARENT, "nothing was rendered: add the Tenants and Namespaces", id="no namespace"),
        pytest.param(NAMESPACE + PARENT.replace("namespace.metadata", "nothing"), "nothing", id="template"),
        pytest.param(NAMESPACE + PARENT.replace("}, data:", "}, dataa:"), "dataa: unknown field", id="schema"),
    ],
)
def test_an_error_prints_no_manifest(text: str, says: str) -> None:
    """A partial output must not reach kubectl."""
    result = call(text, "render")
    assert (result.exit_code, result.stdout) == (1, "")
    assert says in result.stderr


@pytest.mark.parametrize(
    ("text", "says"),
    [
        pytest.param("", "standard input: contains no Kubernetes objects", id="empty"),
        pytest.param("# nothing\n---\n", "standard input: contains no Kubernetes objects", id="comments"),
        pytest.param(NAMESPACE, "standard input: contains no parent", id="no parent"),
        pytest.param(PARENT + "---\n" + PARENT.replace("v1alpha1", "v1"), "line 11 (document 2)", id="one of two"),
    ],
)
def test_a_plan_of_wrong_input_fails_in_every_format(text: str, says: str) -> None:
    result, structured = call(text, "plan"), call(text, "plan", "-o", "json")
    assert (result.exit_code, result.stdout, says in result.stderr) == (1, f"{OFFLINE}\n", True)
    printed = json.loads(structured.stdout)
    assert (structured.exit_code, printed["exitCode"], says in printed["errors"][0]["message"]) == (1, 1, True)


def test_a_plan_validates_unless_that_is_switched_off() -> None:
    """A newer cluster may have a field that Copyhold does not know."""
    text = NAMESPACE + PARENT.replace("}, data:", "}, dataa:")
    assert [call(text, "plan", *words).exit_code for words in ((), ("--no-validate",))] == [1, 2]


def test_objects_in_files_look_as_they_would_in_a_cluster() -> None:
    """The API server turns `stringData` into `data`, and defaults the type of a Secret and the spec of a Tenant."""
    value = "{{ context.s[0].type }} {{ context.s[0].data.a }} {{ tenant.spec.owners | default([]) | length }}"
    context = "context: {resources: [{index: s, apiVersion: v1, kind: Secret, name: s}]}\n    targets:"
    parent = PARENT.replace("{{ namespace.metadata.name }}", value).replace("targets:", context)
    others = """---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {copyhold.dev/tenant: solar}}}
---
{apiVersion: copyhold.dev/v1alpha1, kind: Tenant, metadata: {name: solar}}
---
{apiVersion: v1, kind: Secret, metadata: {name: s, namespace: shop}, stringData: {a: hi}}
"""
    assert "a: Opaque aGk= 0\n" in call(parent + others, "render", "--show-secrets").output


ACCOUNT = "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: distributer, namespace: platform}\n---\n"
PERMIT_TEMPLATE = """apiVersion: copyhold.dev/v1alpha1
kind: ResourcePermitTemplate
metadata: {name: reader, namespace: shop}
spec: {resources: [{targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .request.name }}"}}]}]}
---
"""


@pytest.mark.parametrize(
    ("others", "code", "says"),
    [
        (NAMESPACE.replace("shop", "shop, lables: {}"), 1, "Namespace shop: metadata.lables: unknown field: did you mean"),
        (NAMESPACE + PERMIT_TEMPLATE, 1, "(document 2): ResourcePermitTemplate shop/reader: spec.resources[0].targets[0]"),
        (NAMESPACE + ACCOUNT, 2, "platform/distributor does not exist in the files: did you mean `platform/distributer`?"),
        ("", 0, "the files contain no Namespace, and no cluster is read"),
    ],
    ids=["namespace", "permit template", "service account", "no namespace"],
)
def test_plan_reports_mistakes_in_the_objects_beside_a_parent(others: str, code: int, says: str) -> None:
    result = call(others + PARENT, "plan")
    assert (result.exit_code, says in result.stderr) == (code, True), result.output


def test_a_path_without_the_option_is_explained(tmp_path: Path) -> None:
    """Otherwise the error would be about a missing kubeconfig."""
    result = CliRunner().invoke(main, ["plan", str(tmp_path)])
    assert (result.exit_code, "pass it with -f" in result.stderr) == (1, True)


def test_render_errors_have_their_released_key_in_the_json_of_plan() -> None:
    """Programs that were written against release 0.1.0 read `troubles`."""
    result = call(NAMESPACE + PARENT.replace("metadata.name }}", "metadata.labels.team }}"), "plan", "-o", "json")
    [parent] = json.loads(result.stdout)["parents"]
    assert [(each["unit"], each["reason"]) for each in parent["troubles"]] == [("shop", "RenderFailed")]


ITEMS = """    forEach: {apiVersion: v1, kind: Secret}
---
{apiVersion: v1, kind: Secret, metadata: {name: db, namespace: shop}, data: {password: aHVudGVyMg==}}
"""


def test_an_item_is_named_and_the_values_of_a_secret_are_hidden() -> None:
    text = NAMESPACE + PARENT.replace("namespace.metadata.name", "item.data.password") + ITEMS
    assert "spec.resources[0].targets[0], for Secret shop/db" in call(text, "render").stdout
    text += "---\n{apiVersion: v1, kind: Secret, metadata: {name: odd, namespace: shop}}"
    for command in ("render", "plan"):
        result = call(text, command)
        assert "shop: Secret shop/odd: spec.resources[0].targets[0]" in result.output
        assert "aHVudGVy" not in result.output
