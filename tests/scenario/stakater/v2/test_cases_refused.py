"""What v2 refuses: Templates that an API server does not store, and namespaces that may not use one (cases B15-B18, B22)."""

import pytest

from apis.stakater import V2_VERSION
from tests.scenario.stakater.v2.published import explicit, helm_of
from tests.support.api import Manifest, Reply, ref
from tests.support.templates import V2, TemplateStage
from tests.support.v2 import becomes, conditions, config, edit, message, settings

TEXT = settings("{{ .instance.name }}")
REFUSED = ("False", "NamespaceNotPermitted")


def stored(stage: TemplateStage, **spec: object) -> Reply:
    """The answer of an API server to a Template, which it does not keep."""
    body = ref(f"{V2}/{V2_VERSION}", "Template", stage.name("app"), stage.home) | {"spec": spec}
    return stage.api.create(body, dryRun="All", fieldValidation="Strict")


def of_chart(version: str) -> Manifest:
    """`spec.helm` with this version of a chart."""
    return helm_of("https://charts.bitnami.com/bitnami", "nginx", version)


def test_case_b15_a_parameter_cannot_be_required_and_locked(stage: TemplateStage) -> None:
    """The API server says so, in the published words."""
    parameters = [{"name": "a", "required": True, "disableOverride": True}]
    reply = stored(stage, gotemplate=TEXT, parameters=parameters).expect(422)
    assert "spec.parameters[0]" in reply.message
    assert "cannot be both required and non-overridable" in reply.message


@pytest.mark.parametrize(
    "engines",
    [pytest.param({"gotemplate": TEXT, "helm": of_chart("18.1.0")}, id="both"), pytest.param({}, id="neither")],
)
def test_case_b16_a_template_has_exactly_one_engine(stage: TemplateStage, engines: Manifest) -> None:
    """Both are too many, and none is too few."""
    assert "set exactly one of gotemplate and helm" in stored(stage, **engines).expect(422).message


def test_case_b17_a_namespace_that_is_not_listed_is_refused_when_it_is_reconciled(stage: TemplateStage) -> None:
    """The instance is stored and Failed, in the published words, until the list names it; a listed namespace is served."""
    stage.manager()
    provider = stage.namespace("provider")
    teams = [stage.name(f"team-{letter}") for letter in "abc"]
    template = stage.v2_template("app-template", provider, TEXT, targetNamespaces=explicit(*teams))
    stage.phase(stage.v2_instance("app", template, stage.namespace("team-b")))
    stranger = stage.namespace("team-x")
    instance = stage.v2_instance("app", template, stranger)
    live = becomes(stage, instance, {"TargetNamespaceAllowed": REFUSED, "Ready": REFUSED})
    assert live["status"]["phase"] == "Failed"
    assert list(conditions(live)) == ["TemplateResolved", "TargetNamespaceAllowed", "Ready"]
    for type_ in ("TargetNamespaceAllowed", "Ready"):
        assert message(live, type_) == (
            f"Namespace {stranger} is not permitted to instantiate Template {provider}/{template['metadata']['name']}. "
            "Check Template's targetNamespaces configuration"
        )
    made = config(instance["metadata"]["name"], stranger)
    stage.api.get(made).expect(404)
    edit(stage, template, targetNamespaces=explicit(*teams, stranger))
    stage.phase(instance)
    stage.read(made)


def test_case_b18_a_list_or_a_selector_or_all_or_the_own_namespace_alone(stage: TemplateStage) -> None:
    """Each rule with each namespace: by its label, by its name although it has no label, and neither."""
    stage.manager()
    tenant, shared = stage.namespace("tenant", kind="tenant"), stage.namespace("shared-platform")
    other, provider = stage.namespace("other", kind="other"), stage.namespace("provider")
    selector: Manifest = {"selector": {"matchLabels": {"kind": "tenant"}}}
    rules: dict[str, tuple[Manifest, set[str]]] = {
        "labelled": (selector, {tenant}),
        "either": (explicit(shared) | selector, {tenant, shared}),
        "anywhere": (explicit("*"), {tenant, shared, other, provider}),
        "omitted": ({}, {provider}),
    }
    made = []
    for word, (targets, allowed) in rules.items():
        template = stage.v2_template(word, provider, TEXT, **({"targetNamespaces": targets} if targets else {}))
        made += [(word, space, stage.v2_instance(word, template, space), allowed) for space in (tenant, shared, other, provider)]
    for word, space, instance, allowed in made:
        live = stage.phase(instance, "Ready" if space in allowed else "Failed")
        found = conditions(live)["TargetNamespaceAllowed"]
        assert found == (("True", "Success") if space in allowed else REFUSED), f"{word} in {space}"


def test_case_b22_the_version_of_a_chart_is_exact(stage: TemplateStage) -> None:
    """Neither a word nor a range; a leading v, a pre-release and build metadata are part of a version."""
    for version in ("latest", "1.x", "^1.2.3"):
        assert "spec.helm.chart.repository.version" in stored(stage, helm=of_chart(version)).expect(422).message
    for version in ("1.2.3", "v1.2.3", "1.2.3-rc.1+meta"):
        stored(stage, helm=of_chart(version)).expect(201)
