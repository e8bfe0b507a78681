"""`as` and `keys` in `namespacedItems`."""

from base64 import b64encode

import pytest

from tests.support.api import eventually, ref
from tests.support.stage import VERSION, config_map, group

TLS = {key: b64encode(key.encode()).decode() for key in ("ca.crt", "tls.crt", "tls.key")}


def copying(stage, spaces, **item):
    """A group that copies the source into these namespaces."""
    entry = {"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "tls"} | item
    return group(namespacedItems=[entry], namespaceNames={"include": spaces})


@pytest.fixture
def source(stage):
    """A TLS Secret."""
    return stage.create(ref("v1", "Secret", "tls", stage.home) | {"type": "kubernetes.io/tls", "data": TLS})


@pytest.mark.essential
def test_a_copy_has_another_name_and_fewer_keys(stage, source):
    team = stage.namespace("team")
    spaces, only_ca = [team, stage.home], {"keys": ["ca.crt"]}
    stage.manager()
    parent = stage.global_resource("ca", copying(stage, spaces, **only_ca, **{"as": "ca"}), scope="AllNamespaces")
    stage.ready(parent)
    for space in spaces:  # under another name, the namespace of the source gets a copy too
        copy = stage.read(ref("v1", "Secret", "ca", space))
        assert (copy["type"], copy["data"]) == ("Opaque", {"ca.crt": TLS["ca.crt"]})

    stage.api.merge_patch(source, {"data": {"ca.crt": "bmV3"}}).expect(200)
    stage.becomes(ref("v1", "Secret", "ca", team), lambda copy: copy["data"] == {"ca.crt": "bmV3"})

    stage.edit(parent, resources=[copying(stage, spaces, **only_ca, **{"as": "{{ namespace.metadata.name }}-ca"})])
    for space in spaces:
        stage.there(ref("v1", "Secret", f"{space}-ca", space))
        stage.gone(ref("v1", "Secret", "ca", space))
    assert stage.read(source)["data"].keys() == TLS.keys()


@pytest.mark.e2e
def test_a_missing_key_is_reported(stage, source):
    team = stage.namespace("team")
    copy, keys = ref("v1", "Secret", "tls", team), {"keys": ["ca.crt", "tls.crt"]}
    gap = f"namespacedItems[0].keys: Secret {stage.home}/tls has no key ca.crt"
    stage.manager()
    parent = stage.global_resource("ca", copying(stage, [team], **keys, optional=False), scope="AllNamespaces")
    stage.ready(parent)
    stage.api.merge_patch(source, {"data": {"ca.crt": None}}).expect(200)
    assert gap in stage.ready(parent, "False")["message"]
    assert stage.read(copy)["data"].keys() == {"ca.crt", "tls.crt"}

    stage.edit(parent, resources=[copying(stage, [team], **keys)])
    assert gap in stage.ready(parent)["message"]
    assert stage.read(copy)["data"].keys() == {"tls.crt"}
    stage.api.merge_patch(source, {"data": TLS}).expect(200)
    eventually(lambda: gap not in stage.ready(parent)["message"])
    assert stage.read(copy)["data"].keys() == {"ca.crt", "tls.crt"}


@pytest.mark.e2e
def test_an_empty_name_prunes_nothing(stage, source):
    team = stage.namespace("team")
    stage.manager()
    parent = stage.global_resource("ca", copying(stage, [team], **{"as": "ca"}), scope="AllNamespaces")
    stage.ready(parent)
    stage.edit(parent, resources=[copying(stage, [team], **{"as": "{{ namespace.metadata.labels.get('x', '') }}"})])
    assert "namespacedItems[0].as: renders an empty name" in stage.ready(parent, "False")["message"]
    assert stage.read(ref("v1", "Secret", "ca", team))["data"] == TLS


@pytest.mark.e2e
def test_the_keys_of_a_config_map_include_binary_ones(stage):
    team = stage.namespace("team")
    stage.create(config_map("tls", {"a": "1", "b": "2"}, stage.home) | {"binaryData": {"c": "Mw==", "d": "NA=="}})
    stage.manager()
    stage.ready(stage.global_resource("x", copying(stage, [team], kind="ConfigMap", keys=["a", "c"]), scope="AllNamespaces"))
    copy = stage.read(config_map("tls", None, team))
    assert (copy["data"], copy["binaryData"]) == ({"a": "1"}, {"c": "Mw=="})


@pytest.mark.e2e
@pytest.mark.essential(only="item0-`as` renames a single copy")
@pytest.mark.parametrize(
    ("item", "message"),
    [
        ({"kind": "Secret", "as": "other"}, "`as` renames a single copy"),
        ({"kind": "Service", "name": "web", "keys": ["a"]}, "only a ConfigMap or a Secret has keys"),
        ({"kind": "Secret", "name": "tls", "keys": []}, "at least 1"),
    ],
)
def test_api_server_refuses_an_invalid_entry(stage, item, message):
    spec = {"resources": [group(namespacedItems=[{"apiVersion": "v1"} | item])]}
    reply = stage.api.create(ref(VERSION, "GlobalTenantResource", stage.name("x")) | {"spec": spec}).expect(422)
    assert message in reply.body["message"]
