"""The environment variables of Template Operator's Deployments select what a container runs."""

import pytest

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import NATIVE, find
from copyhold.apis.problems import Invalid
from copyhold.apis.stakater import LEGACY, V1
from copyhold.manager.app.environment import Switches, switches
from copyhold.manager.app.settings import Settings
from copyhold.policy.settings import DEFAULTS


def kinds(group: str, *names: str) -> set[object]:
    """Kinds of a group."""
    return {find(group, name) for name in names}


V1_KINDS = ("Template", "TemplateInstance", "ClusterTemplateInstance")
OLD_KINDS = ("Template", "TemplateInstance", "TemplateGroupInstance")


@pytest.mark.parametrize(
    ("environment", "families", "wanted", "keeps"),
    [
        pytest.param("TEMPLATE_CONTROLLER=true", {Family.V1}, kinds(V1, "Template"), True, id="templates"),
        pytest.param("TEMPLATEINSTANCE_CONTROLLER=true", {Family.V1}, kinds(V1, "TemplateInstance"), False, id="instances"),
        pytest.param(
            "CLUSTERTEMPLATEINSTANCE_CONTROLLER=true", {Family.V1}, kinds(V1, "ClusterTemplateInstance"), False, id="cluster"
        ),
        pytest.param(
            "OLD_TEMPLATES_OPERATOR=true TEMPLATE_CONTROLLER=true", {Family.LEGACY}, kinds(LEGACY, "Template"), True, id="old"
        ),
        pytest.param(
            "OLD_TEMPLATES_OPERATOR=true TEMPLATEGROUPINSTANCE_CONTROLLER=True",
            {Family.LEGACY},
            kinds(LEGACY, "TemplateGroupInstance"),
            False,
            id="groups",
        ),
        pytest.param("ENABLE_ALL_CONTROLLERS=1", {Family.V1}, kinds(V1, *V1_KINDS), True, id="all"),
        pytest.param(
            "ENABLE_ALL_CONTROLLERS=true OLD_TEMPLATES_OPERATOR=t", {Family.LEGACY}, kinds(LEGACY, *OLD_KINDS), True, id="all old"
        ),
        pytest.param(
            "TEMPLATE_CONTROLLER=true TEMPLATEINSTANCE_CONTROLLER=false",
            {Family.V1},
            kinds(V1, "Template"),
            True,
            id="off",
        ),
    ],
)
def test_environment_variables_select_the_api_groups_and_kinds(
    environment: str, families: set[Family], wanted: set[object], keeps: bool
) -> None:
    found = switches(dict(pair.split("=") for pair in environment.split()))
    assert found is not None
    assert (found.families, found.kinds, found.keeps, found.webhooks) == (families, wanted, keeps, False)


@pytest.mark.parametrize("name", ["ENABLE_WEBHOOKS", "ENABLE_ADMISSION_WEBHOOKS"])
def test_the_webhook_container_serves_both_groups_and_reconciles_nothing(name: str) -> None:
    assert switches({name: "true"}) == Switches(frozenset({Family.V1, Family.LEGACY}), frozenset(), webhooks=True)


@pytest.mark.parametrize("environment", [{}, {"TEMPLATE_CONTROLLER": "false", "SERVICE_ACCOUNT_NAME": "x"}, {"PATH": "/bin"}])
def test_environment_without_switches_has_no_effect(environment: dict[str, str]) -> None:
    assert switches(environment) is None


@pytest.mark.parametrize(
    ("environment", "says"),
    [
        pytest.param(
            {"TEMPLATE_CONTROLLER": "yes"}, "TEMPLATE_CONTROLLER: 'yes' is neither true nor false", id="an invalid boolean"
        ),
        pytest.param({"OLD_TEMPLATES_OPERATOR": "true"}, "OLD_TEMPLATES_OPERATOR: it names no controller", id="no controller"),
        pytest.param({"TEMPLATEGROUPINSTANCE_CONTROLLER": "true"}, "has no TemplateGroupInstance: set OLD", id="v1"),
        pytest.param(
            {"OLD_TEMPLATES_OPERATOR": "true", "CLUSTERTEMPLATEINSTANCE_CONTROLLER": "true"}, "unset OLD_TEMPLATES", id="old"
        ),
    ],
)
def test_invalid_environment_is_refused(environment: dict[str, str], says: str) -> None:
    with pytest.raises(Invalid, match=says):
        switches(environment)


def test_environment_is_applied_to_the_settings() -> None:
    found = switches({"TEMPLATEINSTANCE_CONTROLLER": "true", "SERVICE_ACCOUNT_NAME": "operator"})
    assert found is not None
    settings = Settings(DEFAULTS.with_flags(namespace="system")).switched(found)
    assert settings.controller.families == NATIVE | {Family.V1}
    assert settings.controller.kinds == found.kinds
    assert not settings.native
    assert settings.guarded == {Family.V1}
    assert not settings.controller.keeps
    assert settings.controller.accounts.families[Family.V1] == Identity("system", "operator")
    other = Settings(DEFAULTS.with_flags(template_account=Identity("a", "b"))).switched(found)
    assert other.controller.accounts.families[Family.V1] == Identity("a", "b")
    assert Settings(identity="me").native
