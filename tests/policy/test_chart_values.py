"""The settings that a file of chart values results in."""

from functools import reduce
from pathlib import Path

import pytest
import yaml

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import NATIVE
from copyhold.apis.problems import Invalid
from copyhold.policy.chart_values import ChartValues, chart_values
from copyhold.policy.platforms import PRESETS
from copyhold.policy.published_settings import AFFECTED_KINDS
from copyhold.policy.settings import assumed_settings

VALUES = Path(__file__).parents[2] / "deploy/chart/values.yaml"


def settings_of(text):
    return chart_values("values.yaml", yaml.safe_load(text)).applied_to(assumed_settings().with_flags(namespace="home"))


def test_the_defaults_are_those_of_the_chart():
    given = yaml.safe_load(VALUES.read_text())
    assert {field.alias for field in ChartValues.model_fields.values()} <= given.keys()
    assert chart_values("values.yaml", given).model_dump() == ChartValues().model_dump()


def keys_of(schema, path=()):
    for key, inner in schema.get("properties", {}).items():
        yield (*path, key)
        yield from keys_of(inner, (*path, key))


def test_no_value_of_the_chart_counts_as_misspelt():
    paths = list(keys_of(yaml.safe_load(VALUES.with_suffix(".schema.json").read_text())))
    assert len(paths) > 100
    for path in paths:
        given = reduce(lambda value, key: {key: value}, reversed(path), None)
        assert chart_values("values.yaml", given).model_dump() == ChartValues().model_dump()


def test_the_values_decide_each_published_setting():
    assert settings_of("").explicit >= AFFECTED_KINDS.keys() - {"permit_keep_for"}  # no plan depends on it


@pytest.mark.parametrize(
    ("text", "setting", "value"),
    [
        ("", "default_account", Identity("home", "distributor")),
        ("defaultServiceAccount: {create: false}", "default_account", None),
        ("defaultServiceAccount: {create: false, existing: a/b}", "default_account", Identity("a", "b")),
        ("allowServiceAccounts: [a/b]", "allowed_accounts", (Identity("a", "b"),)),
        ("impersonation: {namespaces: [a]}", "impersonation", ("home/copyhold", "a/*", "*/copyhold-runner")),
        ("impersonation: {serviceAccounts: ['*/*']}", "impersonation", ()),
        ("rbac: {create: false}", "impersonation", ()),
        ("tenants: capsule", "tenants", "capsule"),
        ("families:", "families", NATIVE),
        ("families: [stakater-v2]", "families", NATIVE | {Family.V2}),
        ("templates: {serviceAccount: {existing: a/b}}", "template_account", Identity("a", "b")),
        ("families: [stakater-v2]", "template_v2_account", Identity("home", "copyhold-templates-v2")),
        ("maxTemplateSteps: 7", "max_template_steps", 7),
        ("maxTenantTargets: 7", "max_tenant_targets", 7),
        ("charts: {allowDigestMismatch: true}", "allow_chart_digest_mismatch", True),
        ("watch: {secrets: false}", "source_watcher", Identity("home", "copyhold")),
        *((f"platform: {name}", "platform", preset) for name, preset in PRESETS.items()),
    ],
)
def test_a_value_decides_its_setting(text, setting, value):
    assert getattr(settings_of(text), setting) == value


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("[a]", "is not a file of chart values"),
        ("{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease}", "is not a file of chart values"),
        ("defaultServiceAccount: {existing: x}", "defaultServiceAccount.existing is not valid"),
        ("defaultServiceAcount: {}", "the chart has no value `defaultServiceAcount`: did you mean `defaultServiceAccount`"),
        ("watch: {secret: false}", "watch is not valid: the chart has no value `secret`: did you mean `secrets`"),
        ("templates: x", "templates is not valid: Input should be a map$"),
        ("platform: x", "platform is not valid: Input should be .*'gke'"),
    ],
)
def test_a_mistake_is_named(text, message):
    with pytest.raises(Invalid, match=f"values.yaml: {message}"):
        settings_of(text)
