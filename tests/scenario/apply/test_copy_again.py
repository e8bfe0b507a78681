"""Later runs of `copyhold copy`."""

import pytest
import yaml

from tests.scenario.apply.user import generated
from tests.support.api import eventually, ref
from tests.support.helm_records import in_release, revision
from tests.support.stage import VERSION

pytestmark = pytest.mark.e2e

TLS = {"type": "kubernetes.io/tls", "stringData": {"tls.crt": "public", "tls.key": "private"}}


def secret(name, space, **values):
    return ref("v1", "Secret", name, space) | ({"stringData": values} if values else {})


def may_create_any_secret(stage):
    rules = (rule for role in generated(stage) for rule in role.get("rules") or ())
    return any("create" in rule["verbs"] and not rule.get("resourceNames") for rule in rules)


@pytest.mark.essential
def test_a_copy_whose_type_changes_is_replaced(stage, admin):
    name, shop, blog = stage.name("tls"), stage.namespace("shop"), stage.namespace("blog")
    stage.create(secret(name, stage.home) | TLS)
    stage.create(secret(name, blog, other="1"))
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --yes"
    output = admin.run(f"{copy} --to {shop},{blog} --take-over")
    assert output.count("deleted and created again") == 1
    assert stage.read(secret(name, blog))["type"] == TLS["type"]

    for keys, expected in (("tls.crt", ("Opaque", ["tls.crt"])), ("*", (TLS["type"], ["tls.crt", "tls.key"]))):
        assert "deleted and created again" in admin.run(f"{copy} --keys {keys}")
        for live in (stage.read(secret(name, space)) for space in (shop, blog)):
            assert (live["type"], sorted(live["data"])) == expected
    assert not may_create_any_secret(stage)
    assert "nothing to do" in admin.run(f"{copy} --dry-run")


def test_a_moved_source_is_refused_until_the_parent_is_named(stage, admin):
    name, new, shop, blog = stage.name("db"), *map(stage.namespace, ("new", "shop", "blog"))
    for space in (stage.home, new):
        stage.create(secret(name, space, password=space))
    stage.manager()
    admin.run(f"copy secret/{name} -n {stage.home} --to {shop} --name {name} --yes")
    moved = f"copy secret/{name} -n {new} --yes"
    assert f"to change that parent, set --name {name}" in admin.run(f"{moved} --to {shop}", code=1)
    assert "warning" not in admin.run(f"{moved} --to {blog}")  # as for staging and production

    assert f"set --name {name}" in admin.run(f"copy secret/{name} -n {stage.home} --except {shop} --yes", code=2)
    assert "until now" in admin.run(f"{moved} --name {name} --as renamed")
    stage.api.get(secret(name, shop)).expect(404)
    rotated = stage.api.merge_patch(secret(name, new), {"stringData": {"password": "next"}}).body["data"]
    eventually(lambda: stage.read(secret("renamed", shop))["data"] == rotated)


def test_labels_and_annotations_are_text_and_hand_written_fields_stay(stage, admin):
    name, shop = stage.name("db"), stage.namespace("shop")
    source = secret(name, stage.home, password="1")
    source["metadata"]["labels"] = {"own": "1"}
    stage.create(source)
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --name {name} --yes"
    admin.run(f"{copy} --to {shop} --export")
    *_, parent = yaml.safe_load_all(admin.result.stdout)
    parent["metadata"]["labels"], parent["spec"]["resyncPeriod"] = {"team": "platform"}, "90s"
    admin.run("apply --yes", parent)

    text = '{{tenant.name}},{%x=%}{#"\\ä'
    admin.run(f"{copy} --label tier=1 --annotation a={text} --annotation b={{{{1}}}}")
    metadata = stage.read(secret(name, shop))["metadata"]
    assert (metadata["labels"]["tier"], metadata["annotations"]["a"], metadata["annotations"]["b"]) == ("1", text, "{{1}}")
    assert "still inherit the labels own" in admin.run(f"{copy} --label tier- --label own-")
    metadata = stage.read(secret(name, shop))["metadata"]
    assert ("tier" in metadata["labels"], metadata["annotations"]["a"]) == (False, text)
    live = stage.read(ref(VERSION, "GlobalTenantResource", name))
    assert (live["metadata"]["labels"], live["spec"]["resyncPeriod"]) == ({"team": "platform"}, "90s")

    assert "write KEY=VALUE" in admin.run(f"{copy} --label tier", code=2)
    assert "--label 'tier'" in admin.run(f"{copy} --label tier=a/b", code=2)
    assert "only Copyhold" in admin.run(f"{copy} --label copyhold.dev/managed=x", code=2)
    assert stage.read(live)["spec"] == live["spec"]


def test_a_takeover_waits_until_the_helm_release_has_dropped_the_object(stage, admin):
    name, shop = stage.name("db"), stage.namespace("shop")
    stage.create(secret(name, stage.home, password="1"))
    mirror = in_release(secret(name, shop, password="1"))
    uid = stage.create(mirror)["metadata"]["uid"]
    stage.create(revision(shop, 9, "failed", mirror))
    first = stage.create(revision(shop, 10, "deployed", mirror))
    stage.manager()
    copy = f"copy secret/{name} -n {stage.home} --to {shop} --take-over --yes"
    assert f"is part of Helm release {shop}/app" in admin.run(copy, code=1)
    assert generated(stage) == []
    admin.run(f"{copy} --allow-externally-managed --dry-run")

    stage.api.merge_patch(first, {"stringData": {"release": "damaged"}}).expect(200)
    assert "unreadable Helm release" in admin.run(copy, code=1)
    stage.api.merge_patch(first, {"metadata": {"labels": {"status": "superseded"}}}).expect(200)
    stage.create(revision(shop, 11, "deployed"))
    admin.run(copy)
    assert stage.read(mirror)["metadata"]["uid"] == uid
