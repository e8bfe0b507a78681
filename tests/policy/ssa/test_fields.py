"""One field of an object: its path, its value and its owners."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.fields import Holder, at, holders, steps

SERVICE: Manifest = {
    "metadata": {
        "labels": {"example.com/team": "north"},
        "managedFields": [
            {
                "manager": "copyhold",
                "operation": "Apply",
                "fieldsV1": {
                    "f:metadata": {"f:labels": {"f:example.com/team": {}}},
                    "f:spec": {"f:ports": {'k:{"port":80}': {".": {}, "f:port": {}}}, "f:selector": {}},
                },
            },
            {
                "manager": "kubectl",
                "operation": "Update",
                "fieldsV1": {"f:spec": {"f:ports": {'k:{"port":81}': {".": {}, "f:name": {}}}, "f:finalizers": {'v:"x"': {}}}},
            },
            {"manager": "kubelet", "operation": "Update", "subresource": "status", "fieldsV1": {"f:status": {"f:a": {}}}},
        ],
    },
    "spec": {
        "ports": [{"port": 80}, {"port": 81, "name": "b"}],
        "selector": {"app": "web"},
        "finalizers": ["w", "x"],
        "type": "ClusterIP",
    },
    "status": {"a": 1},
}


@pytest.mark.parametrize(
    ("path", "parts"),
    [
        ("", ()),
        ("data.key", ("data", "key")),
        (".data.key", ("data", "key")),
        ("spec.ports[0].port", ("spec", "ports", "0", "port")),
        ("metadata.labels[example.com/team]", ("metadata", "labels", "example.com/team")),
        ("metadata.labels['example.com/team'].x", ("metadata", "labels", "example.com/team", "x")),
        (r"metadata.labels.example\.com/team", ("metadata", "labels", "example.com/team")),
        ("spec.containers[name=web].image", ("spec", "containers", "name=web", "image")),
    ],
)
def test_path_is_split_into_its_parts(path: str, parts: tuple[str, ...]) -> None:
    assert steps(path) == parts


@pytest.mark.parametrize(
    ("path", "value"),
    [
        (".spec.ports[1].name", "b"),
        (".metadata.labels[example.com/team]", "north"),
        (".spec.ports[port=81].name", "b"),
        (".spec.ports[name=b].port", 81),
        (".spec.ports[name=c].port", None),
        (".spec.finalizers[name=w]", None),
        (".spec.ports[2].name", None),
        (".spec.type.x", None),
        (".spec.none", None),
    ],
)
def test_value_at_a_path_is_found(path: str, value: object) -> None:
    assert at(SERVICE, steps(path)) == value


COPYHOLD, KUBECTL = Holder("copyhold", "Apply"), Holder("kubectl", "Update")


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        pytest.param(".metadata.labels[example.com/team]", [COPYHOLD], id="a field"),
        pytest.param(".spec.ports[0].port", [COPYHOLD], id="in an item of a list of maps"),
        pytest.param(".spec.ports[1].name", [KUBECTL], id="in another item"),
        pytest.param(".spec.ports[name=b].name", [KUBECTL], id="in an item that is found by a field"),
        pytest.param(".spec.ports[1].port", [], id="an unowned field of an item"),
        pytest.param(".spec.selector.app", [COPYHOLD], id="a part of an atomic value"),
        pytest.param(".spec.finalizers[1]", [KUBECTL], id="a value of a set"),
        pytest.param(".spec.finalizers[0]", [], id="another value"),
        pytest.param(".spec.ports", [COPYHOLD, KUBECTL], id="a list with two owners"),
        pytest.param(".spec.type", [], id="a default of the server"),
        pytest.param(".status.a", [Holder("kubelet", "Update", "status")], id="of a subresource"),
        pytest.param("", [COPYHOLD, KUBECTL, Holder("kubelet", "Update", "status")], id="the whole object"),
    ],
)
def test_owners_of_a_field_are_found(path: str, expected: list[Holder]) -> None:
    assert holders(SERVICE, steps(path)) == expected


@given(st.text("abc.[]0", max_size=12))
def test_any_path_can_be_looked_up_without_an_error(path: str) -> None:
    assert at(SERVICE, steps(path)) is None or not path.strip("[].") or steps(path) == ()
    holders(SERVICE, steps(path))
