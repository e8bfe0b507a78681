"""The life cycle of v2 Templates and instances: creation, changes, failures, takeover and deletion."""

import pytest

from copyhold.apis.intent import Family
from copyhold.policy.account import Accounts
from tests.support.api import ref
from tests.support.templates import V2, TemplateStage
from tests.support.v2 import (
    becomes,
    conditions,
    config,
    documents,
    entries,
    message,
    nudge,
    settings,
)

GOOD = {"Applied": ("True", "Success"), "Ready": ("True", "Reconciled")}
REVERT = {"mode": "revert"}


def test_an_instance_waits_for_its_template(stage: TemplateStage) -> None:
    stage.manager()
    absent = ref(f"{V2}/v2alpha1", "Template", stage.name("late"), stage.home)
    instance = stage.v2_instance("app", absent, stage.home)
    live = becomes(stage, instance, {"TemplateResolved": ("False", "TemplateNotFound"), "Ready": ("False", "TemplateNotFound")})
    assert live["status"]["phase"] == "Failed"
    assert list(conditions(live)) == ["TemplateResolved", "Ready"]
    assert live["status"]["observedGeneration"] == -1
    stage.v2_template("late", stage.home, settings("app"))
    stage.phase(instance)


@pytest.mark.soak
def test_one_forbidden_output_prevents_all_writes(stage: TemplateStage) -> None:
    account = stage.service_account("narrow")
    verbs = ["get", "list", "watch", "create", "patch", "update", "delete"]
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": verbs}], stage.home)
    stage.manager(accounts=Accounts(families={Family.V2: account}))
    secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: hidden}\nstringData: {a: b}\n"
    template = stage.v2_template("app", stage.home, documents(settings("one"), secret), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    live = becomes(stage, instance, {"Applied": ("False", "ApplyFailed"), "Ready": ("False", "ApplyFailed")})
    assert "Secret" in message(live)
    assert entries(live) == {}
    stage.api.get(config("one", stage.home)).expect(404)
    stage.grant(account, [{"apiGroups": [""], "resources": ["secrets"], "verbs": verbs}], stage.home)
    stage.phase(instance, timeout=60)


@pytest.mark.soak
def test_object_of_another_existing_instance_is_not_taken_over(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, settings("app", "{for: '{{ .instance.name }}'}"), sync=REVERT)
    first = stage.v2_instance("first", template, stage.home)
    stage.phase(first)
    second = stage.v2_instance("second", template, stage.home)
    live = becomes(stage, second, {"Applied": ("False", "ApplyFailed")})
    assert "TakenOver" in message(live)
    assert stage.read(config("app", stage.home))["data"] == {"for": first["metadata"]["name"]}
    stage.delete(first)
    stage.phase(second, timeout=60)
    assert stage.read(config("app", stage.home))["data"] == {"for": second["metadata"]["name"]}


REWRITTEN = documents(
    "apiVersion: v1\nkind: Secret\nmetadata: {name: made}\nstringData: {a: b, c: ''}\n",
    "apiVersion: v1\nkind: LimitRange\nmetadata: {name: made}\n"
    "spec: {limits: [{type: Container, default: {cpu: '0.5', memory: 1024Mi}, defaultRequest: {cpu: 0.1}}]}\n",
    "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: made}\nspec: {hard: {pods: 10, requests.cpu: 1000m}}\n",
    "apiVersion: v1\nkind: Service\nmetadata: {name: made}\nspec: {ports: [{port: 80}], selector: {a: b}}\n",
    "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: made, annotations: {}, labels: {x: ''}}\ndata: {a: '', b: null}\n",
    "apiVersion: rbac.authorization.k8s.io/v1\nkind: RoleBinding\nmetadata: {name: made}\n"
    "roleRef: {kind: ClusterRole, name: view, apiGroup: rbac.authorization.k8s.io}\n"
    "subjects: [{kind: ServiceAccount, name: made}]\n",
    "apiVersion: batch/v1\nkind: CronJob\nmetadata: {name: made}\n"
    "spec: {schedule: '0 0 * * *', jobTemplate: {spec: {template: {spec: {restartPolicy: Never, "
    "containers: [{name: a, image: a, env: [{name: A, value: ''}], resources: {limits: {cpu: 1}}}]}}}}}\n",
)
"""Objects that the server normalizes: it decodes values, adds defaults, changes units and drops empty fields."""


@pytest.mark.soak
@pytest.mark.parametrize("text", [documents(settings("one"), settings("two")), REWRITTEN], ids=["plain", "rewritten by a server"])
def test_second_reconcile_writes_nothing(stage: TemplateStage, text: str) -> None:
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, text, sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    stage.phase(template, "Valid")
    manager.idle()
    manager.stop()
    mark = manager.so_far()
    manager.start()
    manager.idle()
    nudge(stage, instance, "again")
    assert [f"{sent.method} {sent.path}" for sent in manager.writes_since(mark) if "lease" not in sent.path] == []


@pytest.mark.soak
def test_drift_is_reverted_and_a_deleted_object_is_recreated(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, settings("app", "{a: '1', b: '2'}"), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    assert conditions(stage.phase(instance))["Synced"] == ("True", "SyncActive")
    app = config("app", stage.home)
    first = stage.read(app)
    stage.api.merge_patch(app, {"data": {"a": "9", "b": None, "c": "3"}}).expect(200)
    stage.becomes(app, lambda live: live["data"] == {"a": "1", "b": "2", "c": "3"})
    stage.api.delete(app).expect(200)
    stage.becomes(app, lambda live: live["metadata"]["uid"] != first["metadata"]["uid"] and live["data"] == {"a": "1", "b": "2"})
    stage.phase(instance)
