"""The first guides of v2: a Template of a Pod and of more, and what instances make of it (cases B1-B7)."""

import re
from hashlib import sha256

from tests.scenario.stakater.v2.published import (
    POD_GIVEN,
    SPRIG,
    app_bundle,
    app_template,
    deployment,
    environment,
    foo_template,
    literals,
)
from tests.support.api import TABLE, ref
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, message, nudge

STAGES = {
    "TemplateResolved": ("True", "Success"),
    "TargetNamespaceAllowed": ("True", "Success"),
    "ParametersValid": ("True", "AllParametersResolved"),
    "Rendered": ("True", "Success"),
    "Applied": ("True", "Success"),
    "Synced": ("False", "Frozen"),
    "Ready": ("True", "Reconciled"),
}
OPEN = {"Valid": ("True", "ValidationSucceeded"), "DryRunRendered": ("False", "DryRunSkipped")}


def test_case_b01_a_template_with_defaults_is_valid_and_rendered_for_trial(stage: TemplateStage) -> None:
    """Before anybody uses it: every parameter has a literal."""
    stage.manager()
    live = stage.phase(foo_template(stage, stage.namespace("team-a")), "Valid")
    assert (
        conditions(live).items()
        >= {"Valid": ("True", "ValidationSucceeded"), "DryRunRendered": ("True", "RenderSucceeded")}.items()
    )
    assert live["status"]["observedGeneration"] == 1


def test_case_b02_an_instance_says_what_it_made_and_of_which_template(stage: TemplateStage) -> None:
    """A Pod of all four values; the stages in order; parameters without their values; the columns that kubectl shows."""
    stage.manager()
    team = stage.namespace("team-a")
    template = foo_template(stage, team)
    instance = stage.v2_instance("my-app", template, team, **POD_GIVEN)
    live = stage.phase(instance)
    pod = stage.read(ref("v1", "Pod", "my-custom-pod", team))
    (container,) = pod["spec"]["containers"]
    assert (container["image"], pod["spec"]["restartPolicy"]) == ("nginx:1.27", "OnFailure")
    assert container["env"] == [{"name": "ENDPOINT", "value": "http://api.team-a.svc"}]
    assert list(conditions(live).items()) == list(STAGES.items())
    named = {"name": template["metadata"]["name"], "namespace": template["metadata"]["namespace"], "generation": 1}
    entry = {"apiVersion": "v1", "kind": "Pod", "name": "my-custom-pod", "namespace": team}
    status = live["status"]
    assert status["resolvedTemplateRef"] == named
    assert status["resolvedParameters"] == [{"name": name} for name in POD_GIVEN]
    assert [each.items() >= entry.items() and not each.get("status") for each in status["renderedResources"]] == [True]
    assert status["trackedGVKs"] == ["/v1/Pod"]
    assert status["observedGeneration"] == 1
    table = stage.api.get(instance, accept=TABLE).expect(200).body
    shown = zip((column["name"].upper() for column in table["columnDefinitions"]), table["rows"][0]["cells"], strict=True)
    assert dict(shown) == {"NAME": instance["metadata"]["name"], "PHASE": "Ready"}


def test_case_b03_the_pod_goes_before_its_instance_and_both_before_the_template(stage: TemplateStage) -> None:
    """A Template that somebody deletes before them waits, and says for how many."""
    stage.manager()
    team = stage.namespace("team-a")
    template = foo_template(stage, team)
    instance = stage.v2_instance("my-app", template, team, **POD_GIVEN)
    stage.phase(instance)
    stage.api.delete(template).expect(200)
    blocked = becomes(stage, template, {"Deleting": ("False", "DeletionBlocked")})
    assert message(blocked, "Deleting") == "Template is referenced by 1 TemplateInstance(s) and cannot be deleted"
    stage.delete(instance)
    stage.api.get(ref("v1", "Pod", "my-custom-pod", team)).expect(404)
    stage.gone(template)


def test_case_b04_a_template_with_an_open_parameter_is_valid_without_a_trial(stage: TemplateStage) -> None:
    """For information, and no error: the phase is Valid, and the message names the parameter."""
    stage.manager()
    live = becomes(stage, app_bundle(stage, stage.home), OPEN)
    assert live["status"]["phase"] == "Valid"
    assert message(live, "DryRunRendered").endswith(": name")


def test_case_b05_what_the_instance_gives_reaches_names_labels_and_numbers(stage: TemplateStage) -> None:
    """A port is text where it is quoted, and a number where it is not; both objects are at home with the instance."""
    stage.manager()
    instance = stage.v2_instance("bundle", app_bundle(stage, stage.home), stage.home, name="x")
    stage.phase(instance)
    settings = stage.read(config("x-config", stage.home))
    assert settings["data"] == {"PORT": "8080", "INSTANCE": instance["metadata"]["name"]}
    assert settings["metadata"]["labels"].items() >= {"app": "x", "env": "production"}.items()
    service = stage.read(ref("v1", "Service", "x", stage.home))["spec"]
    assert [(each["port"], each["targetPort"]) for each in service["ports"]] == [(8080, 8080)]
    assert service["selector"] == {"app": "x"}


def test_case_b06_functions_give_the_same_each_time_but_for_the_date(stage: TemplateStage) -> None:
    """lower, upper, quote, sha256sum, trunc; a date stays the text that it is, and a further pass changes nothing else."""
    manager = stage.manager()
    template = stage.v2_template("sprig", stage.home, SPRIG, parameters=[{"name": "name"}], sync={"mode": "revert"})
    instance = stage.v2_instance("sprig", template, stage.home, name="My-App")
    stage.phase(instance)
    made = config("my-app-config", stage.home)
    for word in ("again", "and again"):
        live = stage.read(made)
        generated = live["data"].pop("generated")
        assert re.fullmatch(r"\d{4}-\d\d-\d\d", generated)
        assert live["data"] == {"uppercased": "MY-APP", "hash": sha256(b"My-App").hexdigest()[:8]}
        assert live["metadata"]["labels"]["app"] == "my-app"
        nudge(stage, instance, word)
        manager.idle()


def test_case_b07_what_is_not_overridden_has_its_default_and_what_has_none_is_empty(stage: TemplateStage) -> None:
    """Two replicas and the instance's image; a password and an address that nobody gives are empty texts."""
    stage.manager()
    team = stage.namespace("team-a")
    template = app_template(stage, team)
    instance = stage.v2_instance("app", template, team, *literals(image="nginx:1.27"))
    live = stage.phase(instance)
    made = stage.read(deployment(team))
    assert made["spec"]["replicas"] == 2
    assert made["spec"]["template"]["spec"]["containers"][0]["image"] == "nginx:1.27"
    assert environment(made) == {"APP_ENV": "production", "DB_PASSWORD": "", "INGRESS_IP": ""}
    names = ["replicas", "image", "env", "dbPassword", "ingressIP"]
    assert live["status"]["resolvedParameters"] == [{"name": name} for name in names]
    becomes(stage, template, OPEN)
