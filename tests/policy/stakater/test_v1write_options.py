"""The owner of the objects of a v1 instance, and the exceptions from drift repair."""

from typing import Any

import pytest

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater import LEGACY, V1, VERSION
from copyhold.policy.stakater.v1write_options import IGNORED, write_options


def template(group: str = V1) -> Manifest:
    about = {"name": "limits", "uid": "template-uid", "generation": 4}
    return {"apiVersion": f"{group}/{VERSION}", "kind": "Template", "metadata": about}


def parent(group: str, kind: str) -> Parent:
    """An instance in its second generation."""
    found = find(group, kind)
    assert found is not None
    metadata = {"name": "mine", "uid": "parent-uid", "generation": 2} | ({"namespace": "dev"} if found.namespaced else {})
    return Parent(found, {"apiVersion": found.api_version, "kind": kind, "metadata": metadata, "spec": {"template": "limits"}})


def document(kind: str = "ConfigMap", **metadata: Any) -> Manifest:
    """A rendered document."""
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": "x", **metadata}}


@pytest.mark.parametrize(
    ("group", "kind", "cluster_scoped", "owner", "yields"),
    [
        pytest.param(V1, "TemplateInstance", False, "TemplateInstance", "TemplateInstance", id="namespaced: the instance"),
        pytest.param(V1, "TemplateInstance", True, "Template", "Template", id="cluster-scoped: the Template"),
        pytest.param(V1, "ClusterTemplateInstance", False, "ClusterTemplateInstance", "TemplateGroupInstance", id="of a CTI"),
        pytest.param(
            V1,
            "ClusterTemplateInstance",
            True,
            "ClusterTemplateInstance",
            "TemplateGroupInstance",
            id="a cluster-scoped target of a CTI",
        ),
        pytest.param(
            LEGACY, "TemplateInstance", False, "TemplateInstance", None, id="a legacy instance takes over from no other kind"
        ),
        pytest.param(LEGACY, "TemplateInstance", True, "Template", None, id="a cluster-scoped target of a legacy instance"),
        pytest.param(LEGACY, "TemplateGroupInstance", True, "TemplateGroupInstance", None, id="of a TGI"),
    ],
)
def test_the_owner_is_the_instance_or_its_template(
    group: str, kind: str, cluster_scoped: bool, owner: str, yields: str | None
) -> None:
    found = write_options(document(), parent(group, kind), template(group), cluster_scoped=cluster_scoped)
    assert found.owner is not None
    of_template = owner == "Template"
    assert found.owner == {
        "apiVersion": f"{group}/{VERSION}",
        "kind": owner,
        "name": "limits" if of_template else "mine",
        "uid": "template-uid" if of_template else "parent-uid",
        "controller": True,
        "blockOwnerDeletion": True,
    }
    assert found.yields == (None if yields is None else (f"{LEGACY}/{VERSION}", yields, found.owner["name"]))
    assert found.retain


@pytest.mark.parametrize(
    ("manifest", "repair", "salt"),
    [
        pytest.param(document(), True, "", id="an ordinary object"),
        pytest.param(document(labels={IGNORED: ""}), False, "4/2", id="with the label"),
        pytest.param(document("ServiceAccount"), False, "", id="a ServiceAccount"),
        pytest.param({**document("ServiceAccount"), "apiVersion": "example.com/v1"}, True, "", id="a kind of the same name"),
        pytest.param(document(labels=None), True, "", id="labels that are null"),
    ],
)
def test_drift_is_ignored_in_the_documented_cases(manifest: Manifest, repair: bool, salt: str) -> None:
    found = write_options(manifest, parent(V1, "ClusterTemplateInstance"), template(), cluster_scoped=False)
    assert (found.repair, found.salt) == (repair, salt)
