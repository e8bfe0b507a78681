"""The validation of a v2 Template before any instance uses it."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Unavailable
from copyhold.manager.render.helm.archives import RepositoryUnreachable
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.v2.check import check_template
from copyhold.policy.account import Accounts
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.stakater.v2template import TemplateVerdict
from tests.manager.stakater.v2.rendered import NOW, Bench, Recorder, helm, secret, template

Make = Callable[..., Bench]
POD = "apiVersion: v1\nkind: Pod\nmetadata: {name: '{{ .parameters.name }}', labels: {team: '{{ .instance.labels.team }}'}}\n"
NAME = {"name": "name", "value": "x"}
OPEN = {"name": "name"}
AUTH = {"auth": {"secretRef": {"name": "creds"}}}


async def verdict(bench: Bench, given: Manifest) -> TemplateVerdict:
    """The result of the validation."""
    return await check_template(bench.plan_ctx(), given, NOW)


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        pytest.param(template(POD, NAME), TemplateVerdict(dry_run=""), id="it renders"),
        pytest.param(
            template(POD, OPEN, {"name": "port", "value": 1}),
            TemplateVerdict(open_parameters=("name",)),
            id="a parameter has no value",
        ),
        pytest.param(
            template("{{ if }}", OPEN),
            TemplateVerdict(invalid="template: gotemplate:1: missing value for if"),
            id="it does not parse",
        ),
        pytest.param(
            template("# {{ .parameters.no }}", NAME),
            TemplateVerdict(
                dry_run="",
                warning='template: gotemplate:1:16: executing "gotemplate" at <.parameters.no>: map has no entry for key "no"',
            ),
            id="a missing key is a warning",
        ),
        pytest.param(
            template("a: {{ .parameters.name }}", NAME),
            TemplateVerdict(dry_run="gotemplate, line 1: apiVersion and kind must be strings that are not empty"),
            id="no manifest",
        ),
        pytest.param(
            template(POD, {**NAME, "type": "number"}),
            TemplateVerdict(
                invalid='parameter "name" type mismatch: expected number, got "x"', structural=True, bad_default=True
            ),
            id="a literal of another type",
        ),
        pytest.param(template(POD, {**NAME, "required": True}), TemplateVerdict(dry_run=""), id="required, with a literal"),
    ],
)
async def test_go_template_is_parsed_and_rendered_if_its_literals_suffice(
    bench: Make, given: Manifest, expected: TemplateVerdict
) -> None:
    assert await verdict(bench(), given) == expected


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"helm": helm()}, "set exactly one of gotemplate and helm"),
        ({"sync": {"ignoreFields": ["spec..x"]}}, "spec..x"),
        ({"parameters": [{**NAME, "required": True, "disableOverride": True}]}, "cannot be both required and non-overridable"),
    ],
)
async def test_inconsistent_spec_is_reported_as_spec_invalid(bench: Make, spec: dict[str, Any], message: str) -> None:
    """Only a server without Copyhold's schemas can store such a spec."""
    found = await verdict(bench(), template(POD, **spec))
    assert found.structural
    assert message in found.invalid


VALUES = "name: {{ .parameters.name }}"


@pytest.mark.parametrize(
    ("given", "charts", "expected", "asked"),
    [
        pytest.param(
            template(None, NAME, helm=helm(valuesTemplate=VALUES)),
            Recorder(),
            TemplateVerdict(source="", dry_run=""),
            (1, ["name: x"]),
            id="pulled and rendered",
        ),
        pytest.param(
            template(None, OPEN, helm=helm(valuesTemplate=VALUES)),
            Recorder(),
            TemplateVerdict(source="", dry_run=""),
            (1, ["name: placeholder"]),
            id="a parameter without a default gets a placeholder",
        ),
        pytest.param(
            template(None, {**OPEN, "type": "number"}, helm=helm(valuesTemplate=VALUES)),
            Recorder(text="a: 1"),
            TemplateVerdict(
                source="",
                open_parameters=("name",),
                warning="helm, line 1: apiVersion and kind must be strings that are not empty",
            ),
            (1, ["name: 1"]),
            id="a failure with a placeholder is a warning",
        ),
        pytest.param(
            template(None, NAME, helm=helm(valuesTemplate="- {{ .parameters.name }}")),
            Recorder(),
            TemplateVerdict(
                invalid="helm.valuesTemplate: must be a YAML mapping, but is a list: write `name: value` pairs", bad_values=True
            ),
            (0, []),
            id="values that are not a mapping prevent the pull",
        ),
        pytest.param(
            template(None, OPEN, helm=helm(valuesTemplate="{{ if }}")),
            Recorder(),
            TemplateVerdict(invalid="template: helm.valuesTemplate:1: missing value for if", bad_values=True),
            (0, []),
            id="values that do not parse",
        ),
        pytest.param(
            template(None, helm=helm()),
            Recorder(problem=RepositoryUnreachable("failed to pull chart nginx 18.1.0: no answer")),
            TemplateVerdict(source="source access failed: failed to pull chart nginx 18.1.0: no answer"),
            (1, []),
            id="the repository is unreachable",
        ),
        pytest.param(
            template(None, helm=helm()),
            Recorder(text="a: 1"),
            TemplateVerdict(source="", dry_run="helm, line 1: apiVersion and kind must be strings that are not empty"),
            (1, [""]),
            id="the output is not a manifest",
        ),
    ],
)
async def test_a_chart_is_pulled_and_rendered(
    bench: Make, given: Manifest, charts: Recorder, expected: TemplateVerdict, asked: tuple[int, list[str]]
) -> None:
    assert await verdict(bench(charts=charts), given) == expected
    assert (len(charts.checked), [release.values for release in charts.releases]) == asked


async def test_missing_helm_is_reported_for_a_chart(bench: Make) -> None:
    found = await verdict(bench(), template(None, helm=helm()))
    assert found.source == (
        "source access failed: failed to pull chart: the controller has no helm program: "
        "add it to the image, or pass its path with --helm"
    )


async def test_credentials_are_read_as_the_service_account_of_the_api_group(bench: Make) -> None:
    recorder = Recorder()
    used = bench(secret("creds", "foo", username="u", password="p"), charts=recorder)
    given = template(None, helm=helm(repository=AUTH))
    assert (await check_template(used.plan_ctx(), given, NOW)).source == ""
    assert recorder.checked[0].password == "p"
    nobody = replace(used.plan_ctx(), settings=ControllerSettings(Accounts()))
    assert "--template-v2-service-account NAMESPACE/NAME" in ((await check_template(nobody, given, NOW)).source or "")


async def test_secrets_of_the_controller_namespace_are_not_used_as_credentials(bench: Make) -> None:
    recorder = Recorder()
    given = template(None, helm=helm(repository=AUTH))
    given["metadata"]["namespace"] = "copyhold-system"
    found = await verdict(bench(secret("creds", "copyhold-system", username="u", password="p"), charts=recorder), given)
    assert "Secrets of namespace copyhold-system belong to the controller" in (found.source or "")
    assert recorder.checked == []


async def test_transient_error_does_not_make_the_template_invalid() -> None:
    renderer = Renderer()
    await renderer.close()
    with pytest.raises(Unavailable):
        await verdict(Bench(renderer), template(POD, NAME))
