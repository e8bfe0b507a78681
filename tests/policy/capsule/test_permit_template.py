"""A converted permit template grants no more than in Capsule, and each difference is reported."""

from typing import Any

import pytest

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.policy.capsule.permit_template import DESCRIPTION, Converted, convert_template
from tests.support.api import ref
from tests.support.capsule_permits import ADD_ON, APPROVERS, LOCAL, RUNNER, closed, permit_template
from tests.support.stage import config_map

TEXT = {"type": "string"}
TARGETS = {"targets": [config_map("x")]}
SELF_APPROVAL = "spec.approvals: unlike in Capsule, requesters and grantees cannot approve"


def convert(manifest: Manifest, account: Identity | None = None) -> Converted:
    """The conversion, with each Go template replaced by its form and its text."""
    return convert_template(manifest, account, lambda source: (f"{source.form.name} {source.text}", [], []))


def context(**reference: Any) -> Manifest:
    """A context with one entry."""
    return {"resources": [{"index": "a", "kind": "ConfigMap", **reference}]}


def test_equal_fields_are_kept_and_self_approval_stays_denied() -> None:
    spec = {
        "namespaceSelectors": [{"matchLabels": {"a": "b"}}],
        "paramSchema": closed("a", a={"type": "array", "uniqueItems": True, "items": TEXT}),
        **{"defaultDuration": "1h", "maxDuration": "2h", "keepFor": "7d"},
        "approvals": {"approvers": APPROVERS, "conditions": ["request.spec.reason == 'a request' && requestor.name != ''"]},
    }
    template = permit_template(TARGETS | {"policy": {"creation": "Merge", "protect": False, "deletion": "Orphan"}}, **spec)
    result = convert(template | {"status": {"namespaces": ["*"]}})
    assert (result.manifest, result.errors) == (template | {"apiVersion": "copyhold.dev/v1alpha1"}, [])
    assert [warning[: len(SELF_APPROVAL)] for warning in result.warnings] == [SELF_APPROVAL]


@pytest.mark.parametrize(
    ("given", "converted", "warning"),
    [
        ({"approvals": {"approvers": [], "conditions": []}}, {"approvals": None}, "spec.approvals.approvers: is empty"),
        ({"approvals": {"auto": True}}, {"approvals": {"auto": True}}, "spec.approvals.auto: Copyhold approves only"),
        ({"approvals": {"approvers": [{"kind": "Group", "name": "system:serviceaccounts"}]}}, {}, "spec.approvals.approvers[0]"),
        ({"maxDuration": "0s", "defaultDuration": "0s"}, {"maxDuration": "0s", "defaultDuration": None}, "spec.maxDuration"),
        ({"maxDuration": "1h"}, {"maxDuration": "1h"}, "spec.defaultDuration: is not set"),
        ({"impersonation": RUNNER | {"namespace": "kube-system"}}, {}, "spec.impersonation: ServiceAccount kube-system/runner"),
        (
            {"paramSchema": closed(default=TEXT | {"default": "admin"})},
            {"paramSchema": closed(default=TEXT)},
            "spec.paramSchema.properties[default].default: dropped",
        ),
        ({"paramSchema": {"type": "object"}}, {}, "spec.paramSchema: Capsule accepts parameters that it does not describe"),
        ({"context": context(kind="Secret")}, {}, "spec.context.resources[0]: a group that can read a Secret"),
        (
            {"context": context(name="{{name}}-{{ .a.b }}", selector={})},
            {"context": context(apiVersion="v1", name="QUERY {{ .name }}-{{ .a.b }}", optional=True)},
            "spec.context.resources[0].selector: dropped",
        ),
    ],
)
def test_a_difference_is_reported(given: Manifest, converted: Manifest, warning: str) -> None:
    """None stands for a field that the output omits."""
    result = convert(permit_template(**given))
    assert ({name: result.manifest["spec"].get(name) for name in converted}, result.errors) == (converted, [])
    assert any(one.startswith(warning) for one in result.warnings), result.warnings


@pytest.mark.parametrize(
    ("given", "error"),
    [
        ({"impersonation": None}, "spec.impersonation: is not set"),
        ({"namespaceSelectors": []}, "spec.namespaceSelectors: is empty"),
        ({"namespaceSelectors": [{"matchLabels": {"a": None}}]}, "spec.namespaceSelectors: is empty"),
        ({"approvals": {"conditions": ["!has(request.status.review)"]}}, "spec.approvals.conditions[0]: reads a part"),
        ({"approvals": {"approver": APPROVERS}}, "spec.approvals.approver: unknown field"),
        ({"resources": [TARGETS | {"policy": {"condition": "object == null"}}]}, "spec.resources[0].policy.condition: "),
        ({"context": context(apiVersion="apps")}, "spec.context.resources[0]: Copyhold reads one kind"),
        ({"context": context(kind="*")}, "spec.context.resources[0]: Copyhold reads one kind"),
        ({"context": context(index=None)}, "spec.context.resources[0].index: required"),
        ({"context": context(name="{{ .a | lower }}")}, "spec.context.resources[0].name: Capsule replaces only parameters"),
        ({"paramSchema": closed() | {"oneOf": [{"additionalProperties": False}]}}, "spec.paramSchema.oneOf[0].additional"),
    ],
)
def test_a_field_that_could_grant_more_is_refused(given: Manifest, error: str) -> None:
    assert [one[: len(error)] for one in convert(permit_template(**given)).errors] == [error]


def test_the_option_names_the_service_account_of_a_template_without_one() -> None:
    template, account = permit_template(impersonation=None), Identity("platform", "runner")
    assert convert(template, account).manifest["spec"]["impersonation"] == RUNNER
    local = convert(template | ref(ADD_ON, LOCAL, "a", "platform"), account)
    assert (local.manifest["spec"]["impersonation"], local.warnings[0][:21]) == ({"name": "runner"}, "kind: Copyhold limits")
    assert "--service-account shop/NAME" in convert(template | ref(ADD_ON, LOCAL, "a", "shop"), account).errors[0]


def test_the_description_comes_from_the_annotation() -> None:
    result = convert(permit_template() | {"metadata": {"name": "a", "annotations": {DESCRIPTION: "x" * 1025}}})
    assert (result.manifest["metadata"], result.manifest["spec"]["description"]) == ({"name": "a"}, "x" * 1024)
    assert "cut to 1024 characters" in result.warnings[0]
