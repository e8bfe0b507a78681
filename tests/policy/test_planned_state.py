"""Which changes of an object outdate the plan of a command."""

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE, MANAGED, TENANT_LABEL, Key
from copyhold.apis.problems import Blocked
from copyhold.manager.cli.apply.rules.planned_state import check_as_planned

KEY = Key("", "ConfigMap", "shop", "claims")
PLANNED = {"metadata": {"uid": "1", "resourceVersion": "1"}, "data": {"a": "1"}}


def changed(**metadata):
    return PLANNED | {"metadata": PLANNED["metadata"] | {"resourceVersion": "2"} | metadata}


@pytest.mark.parametrize(
    ("planned", "live", "event"),
    [
        (PLANNED, changed(finalizers=["example.com/a"]) | {"status": {"phase": "Ready"}}, None),
        (PLANNED, changed(labels={MANAGED: "true"}, annotations={CONFIRM_PRUNE: "1"}), None),
        (None, None, None),
        (changed(deletionTimestamp="2027-01-01T00:00:00Z"), None, None),
        (PLANNED, PLANNED | {"data": {"a": "1", "b": "1"}}, "has changed"),
        (PLANNED, changed(labels={TENANT_LABEL: "solar"}), "has changed"),
        (PLANNED, changed(annotations={"note": "1"}), "has changed"),
        (PLANNED, changed(uid="2"), "has changed"),
        (PLANNED, changed(deletionTimestamp="2027-01-01T00:00:00Z"), "has been deleted"),
        (PLANNED, None, "has been deleted"),
        (None, PLANNED, "has been created"),
    ],
)
def test_only_the_edits_of_users_outdate_a_plan(planned, live, event):
    if event is None:
        assert check_as_planned(KEY, planned, live) is None
    else:
        with pytest.raises(Blocked, match=f"shop/claims {event} since"):
            check_as_planned(KEY, planned, live)


def deployment(replicas=1, image="web:1", sidecar="proxy:1", args=("old",), **metadata):
    """The file has stated `args` until now, and other clients write the replicas and the sidecar."""
    owned = {"f:spec": {"f:containers": {'k:{"name":"web"}': {".": {}, "f:name": {}, "f:image": {}, "f:args": {}}}}}
    entry = {"manager": "kubectl", "operation": "Apply", "apiVersion": "apps/v1", "fieldsV1": {"f:spec": {"f:template": owned}}}
    containers = [{"name": "web", "image": image, "args": list(args)}, {"name": "proxy", "image": sidecar}]
    metadata = {"name": "web", "uid": "1", "managedFields": [entry]} | metadata
    return APPLIED | {"metadata": metadata, "spec": {"replicas": replicas, "template": {"spec": {"containers": containers}}}}


APPLIED = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}}
APPLIED["spec"] = {"template": {"spec": {"containers": [{"name": "web", "image": "web:2"}]}}}


@pytest.mark.parametrize("edit", [{"replicas": 5}, {"sidecar": "proxy:2"}, {"labels": {"other": "1"}}], ids=str)
def test_other_fields_of_an_ordinary_object_may_change(edit):
    assert check_as_planned(KEY, deployment(), deployment(**edit), APPLIED) is None


@pytest.mark.parametrize("edit", [{"uid": "2"}, {"image": "web:3"}, {"image": "web:2"}, {"args": ["new"]}], ids=str)
def test_the_fields_that_the_apply_sets_or_removes_may_not(edit):
    with pytest.raises(Blocked, match="has changed since"):
        check_as_planned(KEY, deployment(), deployment(**edit), APPLIED)
