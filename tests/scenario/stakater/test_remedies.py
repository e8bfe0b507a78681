"""The advice in the status of a Template or an instance works. These kinds have no `policy`, so no message may name one."""

from collections.abc import Callable
from dataclasses import replace

import pytest
import yaml

from copyhold.apis.intent import Family, Identity
from copyhold.apis.meta import MANAGED
from copyhold.policy.account import Accounts
from tests.realserver.access import Access
from tests.scenario.remedies.commands import Run, run
from tests.scenario.remedies.records import delete_as_advised, lose_a_target_record
from tests.support.api import Manifest, ref
from tests.support.names import fresh
from tests.support.stage import config_map
from tests.support.templates import V2, TemplateStage

__all__ = ["run"]

pytestmark = pytest.mark.soak

Fix = Callable[[TemplateStage, Manifest, Manifest], object]
TEXT = yaml.safe_dump(config_map("app", {"a": "1"}))
DELETION = "templates.v2.stakater.com/deletion-policy"
LABEL = fresh("shared")
FROM_SOURCE = {"name": "p", "valueFrom": {"configMapKeyRef": {"name": "late", "key": "k"}}}
FROM_NAMESPACES = {
    "name": "p",
    "valueFrom": {
        "objectFieldRef": {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "namespaceSelector": {"matchLabels": {LABEL: "yes"}},
            "jsonPath": ".items",
        }
    },
}
DECLARED = {"parameters": [{"name": "p"}]}


def parameters(*given: Manifest) -> Fix:
    """Replace the parameters of the instance."""
    return lambda stage, _template, instance: stage.edit(instance, parameters=list(given))


@pytest.mark.parametrize(
    ("spec", "given", "advice", "fix"),
    [
        (DECLARED, [{"name": "q", "value": "1"}], "correct its name", parameters({"name": "p", "value": "1"})),
        (DECLARED, [{"name": "q", "value": "1"}], "or remove it", parameters()),
        (
            {"parameters": [{"name": "p", "required": True}]},
            [],
            "set it in spec.parameters",
            parameters({"name": "p", "value": "1"}),
        ),
        (
            {"parameters": [{"name": "p", "value": "0", "disableOverride": True}]},
            [{"name": "p", "value": "1"}],
            "OverrideNotAllowed",
            parameters(),
        ),
        (DECLARED, [FROM_SOURCE], "set a defaultValue", parameters(FROM_SOURCE | {"defaultValue": "1"})),
        (DECLARED, [FROM_SOURCE], "create it", lambda stage, *_: stage.create(config_map("late", {"k": "1"}, stage.home))),
        (DECLARED, [FROM_NAMESPACES], "or set a defaultValue", parameters(FROM_NAMESPACES | {"defaultValue": "1"})),
        (DECLARED, [FROM_NAMESPACES], "label a namespace", lambda stage, *_: stage.namespace("shared", **{LABEL: "yes"})),
        (
            {"gotemplate": yaml.safe_dump(config_map("app", annotations={DELETION: "Retain"}))},
            [],
            "set it to Delete or Orphan in the Template",
            lambda stage, template, _: stage.edit(
                template, gotemplate=yaml.safe_dump(config_map("app", annotations={DELETION: "Delete"}))
            ),
        ),
    ],
)
def test_the_advice_to_an_instance_works(
    stage: TemplateStage, spec: Manifest, given: list[Manifest], advice: str, fix: Fix
) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, **{"gotemplate": TEXT} | spec)
    instance = stage.v2_instance("app", template, stage.home, *given)
    status = str(stage.becomes(instance, lambda live: advice in str(live.get("status")))["status"])
    assert "policy." not in status
    fix(stage, template, instance)
    stage.phase(instance)


def says(stage: TemplateStage, manifest: Manifest, *texts: str) -> None:
    """Wait until the status has all texts."""
    stage.becomes(manifest, lambda live: all(text in str(live.get("status")) for text in texts))


def reading_as_reader(stage: TemplateStage, namespace: str) -> Manifest:
    """Create an instance with its Template and its source, which the ServiceAccount `reader` reads."""
    stage.service_account("reader", namespace, cluster_admin=True)
    stage.create(config_map("late", {"k": "1"}, namespace))
    name = stage.v2_template("app", namespace, TEXT, **DECLARED)["metadata"]["name"]
    spec = {"templateRef": {"name": name}, "serviceAccountRef": {"name": "reader"}, "parameters": [FROM_SOURCE]}
    return stage.create(ref(f"{V2}/v2alpha1", "TemplateInstance", name, namespace) | {"spec": spec})


def test_the_controller_is_granted_the_impersonation_of_a_reader(stage: TemplateStage, server: Access) -> None:
    controller = stage.service_account("controller")
    others = {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch", "create", "update", "patch", "delete"]}
    extra = {"apiGroups": ["authentication.k8s.io"], "resources": ["*"], "verbs": ["impersonate"]}
    impersonate = {"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]}
    stage.grant(controller, [others, extra, impersonate | {"resourceNames": [stage.account.name]}])
    stage.access = replace(stage.access, tokens={"admin": server.account_token(controller.namespace, controller.name)})
    stage.manager()
    instance = reading_as_reader(stage, stage.home)
    says(stage, instance, "ImpersonationNotPermitted", "grant the verb impersonate on this one")
    stage.grant(controller, [impersonate | {"resourceNames": ["reader"]}], stage.home)
    stage.phase(instance, timeout=40)


@pytest.mark.parametrize("advice", ["create the parent in another namespace", "--allow-service-account"])
def test_advice_works_for_a_reader_in_a_reserved_namespace(stage: TemplateStage, advice: str) -> None:
    """The instance can name only the ServiceAccounts of its own namespace."""
    reserved = stage.namespace("reserved")
    accounts = Accounts(manager_namespace=reserved, families={Family.V2: stage.account})
    manager = stage.manager(accounts=accounts)
    instance = reading_as_reader(stage, reserved)
    says(stage, instance, "ImpersonationNotPermitted", advice)
    if advice.startswith("create"):
        instance = reading_as_reader(stage, stage.home)
    else:
        manager.stop()
        stage.manager(accounts=replace(accounts, allowed=frozenset({Identity(reserved, "reader")})))
    stage.phase(instance)


@pytest.mark.parametrize("advice", ["give the target another name", "remove that owner reference"])
def test_advice_works_for_an_object_with_another_controller(stage: TemplateStage, advice: str) -> None:
    stage.manager()
    own, theirs = (stage.template(word, config_map("app", {word: "1"})) for word in ("own", "theirs"))
    stage.deployed(stage.instance("first", theirs, stage.home))
    before, instance = stage.read(config_map("app", namespace=stage.home)), stage.instance("second", own, stage.home, sync=True)
    says(stage, instance, "ControllerTaken", advice)
    if advice.startswith("give"):
        stage.retext(own, config_map("other", {"own": "1"}))
    else:
        stage.api.merge_patch(before, {"metadata": {"ownerReferences": None}}).expect(200)
    stage.deployed(instance)
    live = stage.read(before)
    assert (live["metadata"]["uid"], live["data"]["theirs"]) == (before["metadata"]["uid"], "1")


@pytest.mark.parametrize(
    ("explicit", "allowed"),
    [(None, False), ({"allow": {"literal": ["*"]}}, True), ({"deny": {"literal": ["other"]}}, True)],
    ids=["remove it", "allow", "deny"],
)
def test_advice_works_for_an_empty_explicit_field_from_the_first_release(
    stage: TemplateStage, explicit: Manifest | None, allowed: bool
) -> None:
    template = stage.v2_template("app", stage.home, TEXT, targetNamespaces={"explicit": {}})
    valid = {"type": "Valid", "status": "True", "reason": "Valid", "message": "", "observedGeneration": 1}
    status = {"observedGeneration": 1, "conditions": [valid | {"lastTransitionTime": "2026-01-01T00:00:00Z"}]}
    stage.api.merge_patch(template, {"status": status}, subresource="status").expect(200)
    stage.manager()
    says(stage, template, "ClosedSinceUpgrade", "remove it, or set its allow or deny")
    stage.edit(template, targetNamespaces={"explicit": explicit})
    assert "EmptyExplicit" not in str(stage.phase(template, "Valid")["status"])
    instance = stage.v2_instance("app", template, stage.namespace("team"))
    says(stage, instance, "Reconciled" if allowed else "NamespaceNotPermitted")


@pytest.mark.parametrize("version", ["v1", "v2"])
def test_an_instance_without_its_target_record_is_deleted(stage: TemplateStage, run: Run, version: str) -> None:
    stage.manager()
    if version == "v1":
        instance = stage.deployed(stage.instance("app", stage.template("app", config_map("app", {"a": "1"})), stage.home))
    else:
        instance = stage.phase(stage.v2_instance("app", stage.v2_template("app", stage.home, TEXT), stage.home))
    before = stage.read(config_map("app", namespace=stage.home))
    lose_a_target_record(stage, instance)
    delete_as_advised(stage, instance)
    run("release", "--all", "--yes", "--namespace", stage.home)
    live = stage.read(before)["metadata"]
    assert (live["uid"], MANAGED in live.get("labels", {}), live.get("ownerReferences")) == (
        before["metadata"]["uid"],
        False,
        None,
    )
    assert "finalizers" not in live
