"""`where` and `renameKeys` on copies, and the objects that a query for all Secrets leaves out."""

import pytest

from tests.support.api import eventually, ref
from tests.support.stage import group


def secret(name, space, **fields):
    return ref("v1", "Secret", name, space) | fields


def copying(source, spaces, **query):
    queries = [{"apiVersion": "v1", "kind": "Secret", "namespace": source, **query}]
    return group(namespacedItems=queries, namespaceNames={"include": spaces})


def annotate(stage, source, value):
    stage.api.merge_patch(source, {"metadata": {"annotations": {"share-with": value}}}).expect(200)


@pytest.mark.essential
def test_a_source_for_which_where_fails_does_not_keep_the_copies_of_others(stage):
    home, a, b = (stage.namespace(name) for name in ("source", "a", "b"))
    odd, withdrawn = (stage.create(secret(name, home)) for name in ("odd", "withdrawn"))
    annotate(stage, odd, a)
    annotate(stage, withdrawn, f"{a},{b}")
    stage.manager()
    where = "namespace.metadata.name in item.metadata.annotations['share-with'].split(',')"
    stage.ready(parent := stage.global_resource("p", copying(home, [a, b], where=where), scope="AllNamespaces"))
    assert set(stage.items(parent)) == {f"Secret {a}/odd", f"Secret {a}/withdrawn", f"Secret {b}/withdrawn"}

    annotate(stage, odd, None)
    assert f"Secret {home}/odd: spec.resources[0].namespacedItems[0].where" in stage.ready(parent, "False")["message"]
    annotate(stage, withdrawn, b)
    eventually(lambda: set(stage.items(parent)) == {f"Secret {a}/odd", f"Secret {b}/withdrawn"})

    other = stage.global_resource("other", group(secret("third", b)), scope="None")
    stage.ready(other)
    stage.delete(other)
    stage.gone(secret("third", b))


@pytest.mark.essential
def test_a_tls_secret_with_a_renamed_key_is_opaque(stage):
    home, space = stage.namespace("source"), stage.namespace("a")
    stage.create(secret("tls", home, type="kubernetes.io/tls", data={"tls.crt": "YQ==", "tls.key": "Yg=="}))
    stage.manager()
    stage.ready(stage.global_resource("p", copying(home, [space], renameKeys={"tls.crt": "cert.pem"}), scope="AllNamespaces"))
    copy = stage.read(secret("tls", space))
    assert (copy["type"], copy["data"]) == ("Opaque", {"cert.pem": "YQ==", "tls.key": "Yg=="})


@pytest.mark.e2e
def test_release_records_of_helm_are_left_out_unless_they_have_a_copy(stage):
    home, space = stage.namespace("source"), stage.namespace("a")
    name = "sh.helm.release.v1.shop.v1"
    stage.create(secret(name, home, type="helm.sh/release.v1"))
    stage.manager()
    parent = stage.global_resource("p", copying(home, [space]), scope="AllNamespaces")
    assert "left out Helm's release records" in stage.ready(parent)["message"]
    assert not stage.items(parent)

    stage.ready(stage.edit(parent, resources=[copying(home, [space], name=name)]))
    message = stage.ready(stage.edit(parent, resources=[copying(home, [space])]))["message"]
    assert message.startswith("reconciled 1 target;")
    stage.edit(parent, resources=[copying(home, [space], where=message.partition("set where: ")[2].strip('"'))])
    stage.gone(secret(name, space))
