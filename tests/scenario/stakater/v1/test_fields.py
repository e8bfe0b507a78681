"""Removing fields from a live Deployment, which has defaults and keyed lists."""

from typing import Any

import pytest

from tests.support.api import Manifest, ref
from tests.support.templates import TemplateStage

CONTEXT = {"runAsUser": 65534, "runAsNonRoot": True}
FIRST, SECOND = {"name": "FIRST", "value": "1"}, {"name": "SECOND", "value": "2"}


def app(context: dict[str, Any] | None, *variables: Manifest, namespace: str | None = None) -> Manifest:
    """A Deployment with this security context and these variables, as a manifest or as the object in `namespace`."""
    labels = {"app": "web"}
    container = {"name": "web", "image": "example.com/web:1", "env": list(variables)}
    pod = {"metadata": {"labels": labels}, "spec": {"securityContext": context, "containers": [container]}}
    return ref("apps/v1", "Deployment", "web", namespace) | {
        "spec": {"replicas": 0, "selector": {"matchLabels": labels}, "template": pod}
    }


def pod_of(live: Manifest) -> Manifest:
    """The pod spec of a Deployment."""
    spec: Manifest = live["spec"]["template"]["spec"]
    return spec


def variables_of(live: Manifest) -> list[Manifest]:
    """The variables of its only container."""
    (container,) = pod_of(live)["containers"]
    return container.get("env") or []


def test_null_removes_a_field_and_omitting_it_does_not(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.template("web", app(CONTEXT, FIRST))
    stage.deployed(stage.instance("web", template, stage.home, sync=True))
    live = app(None, namespace=stage.home)
    stage.retext(template, app({"runAsNonRoot": True}, SECOND))
    now = stage.becomes(live, lambda now: variables_of(now) == [SECOND])
    assert pod_of(now)["securityContext"] == CONTEXT
    stage.retext(template, app({"runAsUser": None, "runAsNonRoot": True}, SECOND))
    now = stage.becomes(live, lambda now: "runAsUser" not in pod_of(now)["securityContext"])
    assert pod_of(now)["securityContext"] == {"runAsNonRoot": True}
    assert variables_of(now) == [SECOND]


@pytest.mark.e2e
@pytest.mark.parametrize("value", [None, pytest.param("null", marks=pytest.mark.soak)], ids=["unset", "null"])
def test_an_expression_without_a_value_removes_its_field(stage: TemplateStage, value: str | None) -> None:
    stage.manager()
    manifest = app(CONTEXT | {"runAsUser": "${{UID}}"}, {"name": "NOTE", "value": "<${UNSET}>"})
    template = stage.template("web", manifest, parameters=[{"name": "UID"}, {"name": "UNSET"}])
    instance = stage.instance("web", template, stage.home, sync=True, UID="1000")
    stage.deployed(instance)
    live = app(None, namespace=stage.home)
    assert pod_of(stage.read(live))["securityContext"]["runAsUser"] == 1000
    parameters = [] if value is None else [{"name": "UID", "value": value}]
    stage.api.merge_patch(instance, {"spec": {"parameters": parameters}}).expect(200)
    now = stage.becomes(live, lambda now: pod_of(now)["securityContext"] == {"runAsNonRoot": True})
    assert variables_of(now) == [{"name": "NOTE", "value": "<>"}]
    stage.deployed(instance)


@pytest.mark.soak
def test_null_removes_all_nested_fields(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.template("web", app(CONTEXT, FIRST))
    stage.deployed(stage.instance("web", template, stage.home, sync=True))
    stage.retext(template, app(None, FIRST))
    now = stage.becomes(app(None, namespace=stage.home), lambda now: not pod_of(now).get("securityContext"))
    assert pod_of(now).get("securityContext") in (None, {})
    assert variables_of(now) == [FIRST]


@pytest.mark.soak
def test_item_dropped_from_a_list_is_removed(stage: TemplateStage) -> None:
    stage.manager()
    third = {"name": "THIRD", "value": "3"}
    stage.create(app(CONTEXT, FIRST, SECOND, namespace=stage.home))
    template = stage.template("web", app(CONTEXT, FIRST, SECOND, third))
    stage.deployed(stage.instance("web", template, stage.home, sync=True))
    stage.retext(template, app(CONTEXT, FIRST, third))
    stage.becomes(app(None, namespace=stage.home), lambda now: variables_of(now) == [FIRST, third])


RBAC = "rbac.authorization.k8s.io"


@pytest.mark.parametrize(
    ("kind", "fixed", "granting"),
    [
        (
            "RoleBinding",
            {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}},
            {"subjects": [{"kind": "User", "name": "ann"}]},
        ),
        ("Role", {}, {"rules": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}]}),
    ],
    ids=["subjects", "rules"],
)
def test_a_removed_list_that_grants_access_does_not_stay(
    stage: TemplateStage, kind: str, fixed: Manifest, granting: Manifest
) -> None:
    stage.manager()
    manifest, (field,) = ref(f"{RBAC}/v1", kind, "team") | fixed, granting
    template = stage.template("team", manifest | granting)
    stage.ready(stage.instance("team", template, stage.home, sync=True))
    target = ref(f"{RBAC}/v1", kind, "team", stage.home)
    assert stage.read(target)[field]
    stage.api.merge_patch(template, {"resources": {"manifests": [manifest]}}).expect(200)
    stage.becomes(target, lambda live: not live.get(field))
