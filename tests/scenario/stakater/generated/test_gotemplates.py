"""The generated values of a Go template stay until an edit or a rotation."""

import json
from hashlib import sha256
from typing import Any

import pytest

from copyhold.apis.instance_keys import INSTANCE_REF
from copyhold.apis.meta import KEEP_GENERATED, RBAC, ROTATE_GENERATED, Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.stakater.generated.store import sweep_renderings
from tests.scenario.stakater.generated.database import GOTEMPLATE, Database
from tests.support.api import eventually, ref
from tests.support.stage import group
from tests.support.templates import TemplateStage
from tests.support.v2 import force_away

KINDS = pytest.mark.parametrize("kind", ["v1", "v2", pytest.param("cluster", marks=pytest.mark.soak)])


def installed(stage: TemplateStage, kind: str, text: str = GOTEMPLATE, **sync: object) -> Database:
    stage.manager()
    return Database(stage, kind, text, **sync).install()


def is_consistent(content: dict[str, str]) -> bool:
    password = content["password"]
    uri = f"postgres://app:{password}@db:{content['port']}"
    return (content["uri"], content["checksum"]) == (uri, sha256(password.encode()).hexdigest())


@pytest.mark.e2e(but="v1")
@pytest.mark.essential(only="v1")
@KINDS
def test_a_restart_and_repairs_keep_the_values(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind)
    before = database.content()
    assert is_consistent(before)
    assert database.restart() == []
    stage.api.merge_patch(database.secret, {"stringData": {"password": "drift"}}).expect(200)
    database.shows(**before)
    for target in (database.settings, database.secret):
        uid = stage.read(target)["metadata"]["uid"]
        stage.api.delete(target).expect(200, 202)
        stage.becomes(target, lambda live, uid=uid: live["metadata"]["uid"] != uid)
    assert database.content() == before


NEW_PORT = [{"name": "PORT", "value": "6432"}]


@pytest.mark.e2e(but="v1")
@pytest.mark.essential(only="v1")
@KINDS
def test_the_advice_keeps_the_values_through_an_edit(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind)
    before = database.content()
    stage.edit(database.instance, parameters=NEW_PORT)
    assert "data.password of Secret db" in database.waits()
    assert f'{KEEP_GENERATED}: "true"' in database.waits()
    assert database.content() == before
    database.keep()
    database.shows(**before | {"port": "6432", "uri": before["uri"].replace("db:5432", "db:6432")})


@pytest.mark.soak
@KINDS
def test_a_waiting_edit_can_be_reverted_or_applied_with_new_values(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind)
    before = database.content()
    stage.edit(database.instance, parameters=NEW_PORT)
    database.waits()
    uid = stage.read(database.secret)["metadata"]["uid"]
    stage.api.delete(database.secret).expect(200, 202)
    stage.becomes(database.secret, lambda live: live["metadata"]["uid"] != uid)
    assert database.content() == before
    database.set_port("5432")
    assert database.content() == before

    stage.edit(database.instance, parameters=NEW_PORT)
    assert ROTATE_GENERATED in database.waits()
    database.annotate(ROTATE_GENERATED, "1")
    database.shows(port="6432")
    assert database.content()["password"] != before["password"]
    assert is_consistent(database.content())


def with_binding(name: str, *users: str) -> str:
    return f"\n---\n{json.dumps(binding(name, *users))}"


def binding(name: str, *users: str) -> Manifest:
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
    subjects = [{"apiGroup": RBAC, "kind": "User", "name": user} for user in users]
    return ref(f"{RBAC}/v1", "RoleBinding", name) | {"roleRef": role, "subjects": subjects}


@pytest.mark.e2e
@KINDS
def test_withdrawn_access_ends_while_the_edit_waits(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind, GOTEMPLATE + with_binding("team", "alice", "bob") + with_binding("guests", "eve"))
    before = database.content()
    database.edit_template(gotemplate=GOTEMPLATE + with_binding("team", "alice", "carol"))
    database.waits()

    def users(name: str) -> list[str]:
        return [each["name"] for each in stage.read(ref(f"{RBAC}/v1", "RoleBinding", name, database.space)).get("subjects") or ()]

    assert (users("team"), users("guests"), database.content()) == (["alice"], [], before)
    database.keep()
    eventually(lambda: users("team") == ["alice", "carol"])
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "guests", database.space))


@pytest.mark.e2e
def test_a_binding_of_another_source_is_pruned_while_the_edit_waits(stage: TemplateStage) -> None:
    database = installed(stage, "v1")
    database.edit_template(manifests=[binding("guests", "eve")])
    guests = stage.there(ref(f"{RBAC}/v1", "RoleBinding", "guests", database.space))
    database.edit_template(gotemplate=f"{GOTEMPLATE}# edited", manifests=None)
    database.waits()
    stage.gone(guests)


@pytest.mark.soak
def test_refused_edits_lose_no_value(stage: TemplateStage) -> None:
    database = installed(stage, "v2")
    before = database.content()
    database.keep()
    for name in ("Not_Valid", "Still_Not_Valid"):
        database.edit_template(gotemplate=GOTEMPLATE.replace("name: settings", f"name: {name}"))
        eventually(lambda name=name: name in stage.condition(database.instance)["message"])
    database.edit_template(gotemplate=GOTEMPLATE)
    stage.ready(database.instance)
    assert database.content() == before


@pytest.mark.soak
@KINDS
def test_only_a_new_value_of_the_annotation_rotates(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind)
    database.keep()
    before = database.content()
    database.annotate(ROTATE_GENERATED, "2026-12")
    eventually(lambda: database.content()["password"] != before["password"] and is_consistent(database.content()))
    rotated = database.content()
    database.annotate(ROTATE_GENERATED, None)
    database.restart()
    assert database.content() == rotated


@pytest.mark.soak
def test_removing_the_annotation_cancels_a_refused_rotation(stage: TemplateStage) -> None:
    database = installed(stage, "v2", GOTEMPLATE.replace("stringData:", "immutable: true\nstringData:"))
    before = database.content()
    database.annotate(ROTATE_GENERATED, "1")
    stage.ready(database.instance, "False")
    database.annotate(ROTATE_GENERATED, None)
    database.shows(**before)


@pytest.mark.soak
@KINDS
def test_a_field_that_may_not_match_is_reported_until_a_rotation(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind)
    database.keep()
    database.edit_template(gotemplate=GOTEMPLATE.replace("  uri:", '  upper: "{{ upper $password }}"\n  uri:'))
    warning = eventually(lambda: database.warning("GeneratedValuesUnverified"))
    assert "so data.upper of Secret db may not match" in warning
    assert ROTATE_GENERATED in warning
    database.annotate(ROTATE_GENERATED, "1")
    eventually(lambda: not database.warning("GeneratedValuesUnverified"))
    eventually(lambda: database.values()["upper"] == database.values()["password"].upper())


@pytest.mark.soak
def test_the_password_of_another_parent_is_neither_replaced_nor_revealed(stage: TemplateStage) -> None:
    stage.manager()
    database = Database(stage, "v1")
    secret = database.secret | {"stringData": {"password": "of-another-parent"}}
    policy = {"condition": "object == null", "protect": False}
    stage.ready(stage.global_resource("owner", group(secret, policy=policy), scope="None"))
    database.install().keep().set_port("6432")
    database.edit_template(gotemplate=GOTEMPLATE.replace("sha256sum $password", "$password"))
    assert "give the Secret another name" in stage.ready(database.instance, "False")["message"]
    assert "of-another-parent" not in str([stage.read(database.instance), stage.read(database.settings)])
    stage.delete(database.instance)
    assert database.values() == {"password": "of-another-parent"}


@pytest.mark.soak
def test_a_refused_copy_names_each_secret_that_needs_another_name(stage: TemplateStage) -> None:
    stage.manager()
    cache = '---\n{apiVersion: v1, kind: Secret, metadata: {name: cache}, stringData: {password: "{{ randAlphaNum 24 }}"}}'
    text = GOTEMPLATE.replace("sha256sum $password", "$password") + cache
    database = Database(stage, "v1", text)
    names = ("cache", "db")
    secrets = [ref("v1", "Secret", name, database.space) | {"stringData": {"password": f"owned-{name}"}} for name in names]
    stage.ready(stage.global_resource("owner", group(*secrets), scope="None"))
    message = stage.ready(database.create().instance, "False")["message"]
    for name in names:
        assert f"Secret {database.space}/{name}" in message
        text = text.replace(f"name: {name}", f"name: own-{name}")
    database.edit_template(gotemplate=text)
    stage.ready(database.instance)


@pytest.mark.soak
@KINDS
def test_the_servers_error_does_not_quote_a_password(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind)
    database.keep()
    database.edit_template(gotemplate=GOTEMPLATE.replace("name: settings", 'name: settings, labels: {a: "!{{ $password }}"}'))
    assert database.values()["password"] not in stage.ready(database.instance, "False")["message"]


@pytest.mark.soak
def test_labels_and_the_time_reach_the_objects_and_are_no_edit(stage: TemplateStage) -> None:
    extra = 'year: "{{ now.Year }}", tier: "{{ index .namespace.metadata.labels "tier" }}", port:'
    database = installed(stage, "cluster", GOTEMPLATE.replace("port:", extra))
    before = database.content()
    stage.managers[0].clock.forward(days=800)
    stage.api.merge_patch(ref("v1", "Namespace", database.space), {"metadata": {"labels": {"tier": "gold"}}}).expect(200)
    database.shows(tier="gold")
    assert {key for key, value in database.content().items() if value != before[key]} == {"tier", "year"}


@pytest.mark.soak
def test_ignored_fields_are_kept_without_a_wait(stage: TemplateStage) -> None:
    database = installed(stage, "v2", ignoreFields=["data.password", "data.key", "data.uri"])
    before = database.values()
    database.set_port("6432")
    stage.api.delete(database.secret).expect(200, 202)
    database.shows(password=before["password"], uri=before["uri"].replace("db:5432", "db:6432"))


@pytest.mark.soak
def test_a_rotation_keeps_an_ignored_field_and_its_quotes(stage: TemplateStage) -> None:
    database = installed(stage, "v2", ignoreFields=["data.password"])
    before = database.values()
    database.annotate(ROTATE_GENERATED, "1")
    eventually(lambda: database.values()["key"] != before["key"])
    assert database.values() | {"key": ""} == before | {"key": ""}


@pytest.mark.soak
@pytest.mark.parametrize("port", ["5432", "6432"])
def test_an_instance_keeps_its_live_values_when_it_is_no_longer_frozen(stage: TemplateStage, port: str) -> None:
    database = installed(stage, "v1", mode="off")
    stage.api.merge_patch(database.secret, {"stringData": {"password": "changed-while-frozen"}}).expect(200)
    before = database.values()
    stage.edit(database.instance, sync=True, parameters=[{"name": "PORT", "value": port}])
    database.shows(key=before["key"], uri=f"postgres://app:changed-while-frozen@db:{port}")


@pytest.mark.soak
@KINDS
def test_a_fixed_value_does_not_become_the_generated_password(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind, GOTEMPLATE.replace("randAlphaNum 24", '"changeme"').replace("genPrivateKey", "print"))
    assert database.renderings() == []
    database.edit_template(gotemplate=GOTEMPLATE)
    eventually(lambda: len(database.values()["password"]) == 24)


@pytest.mark.soak
@KINDS
def test_a_damaged_rendering_is_rebuilt_from_the_objects_after_its_deletion(stage: TemplateStage, kind: str) -> None:
    named = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: run-{{ randNumeric 12 }}}}"
    database = installed(stage, kind, GOTEMPLATE + named)
    (rendering,) = database.renderings()
    stage.api.merge_patch(rendering, {"stringData": {"rendering": "damaged"}}).expect(200)
    database.annotate("example.com/reconcile", "now")
    assert (
        f"{rendering['metadata']['name']} has a damaged rendering: delete it"
        in stage.ready(database.instance, "False")["message"]
    )
    stage.managers[0].stop()
    stage.api.delete(rendering).expect(200)
    assert [path for path in database.restart() if database.space in path] == []


@pytest.mark.soak
@KINDS
def test_an_existing_secret_keeps_its_password(stage: TemplateStage, kind: str) -> None:
    stage.manager()
    database = Database(stage, kind)
    stage.create(database.secret | {"stringData": {"password": "from-the-old-release"}})
    database.install().shows(password="from-the-old-release", uri="postgres://app:from-the-old-release@db:5432")


@pytest.mark.soak
@pytest.mark.parametrize("remedy", ["annotate", "delete"])
def test_a_password_in_another_namespace_is_neither_copied_nor_replaced(stage: TemplateStage, remedy: str) -> None:
    stage.manager()
    other = stage.create(ref("v1", "Secret", "db", stage.home) | {"stringData": {"password": "of-another-tenant"}})
    second = f"---\napiVersion: v1\nkind: Secret\nmetadata: {{name: db, namespace: {stage.home}}}\n"
    database = Database(stage, "v2", GOTEMPLATE + second + 'stringData: {password: "{{ randAlphaNum 24 }}"}').create()
    stage.phase(database.instance, "Failed")
    message = database.warning("Ready")
    assert stage.read(other) == other
    assert "of-another-tenant" not in str(stage.read(database.instance))

    owner = f"{database.space}/{database.instance['metadata']['name']}"
    assert f"{INSTANCE_REF}={owner}" in message
    if remedy == "annotate":
        stage.api.merge_patch(other, {"metadata": {"annotations": {INSTANCE_REF: owner}}}).expect(200)
    else:
        stage.api.delete(other).expect(200)
    stage.ready(database.instance)
    assert (stage.read(other)["data"] == other["data"]) == (remedy == "annotate")


@pytest.mark.soak
def test_a_secret_that_the_service_account_may_not_read_is_not_overwritten(stage: TemplateStage) -> None:
    class WithoutGet:
        def __init__(self, inner: ApiCluster) -> None:
            self._inner = inner

        def __getattr__(self, name: str) -> Any:
            return getattr(self._inner, name)

        async def get(self, resource: Any, namespace: str, name: str, **options: Any) -> Any:
            if resource.kind == "Secret" and options.get("actor"):
                raise Forbidden("the ServiceAccount may not get secrets")
            return await self._inner.get(resource, namespace, name, **options)

    stage.wrapped_manager(WithoutGet)
    database = Database(stage, "v2")
    stage.create(database.secret | {"stringData": {"password": "restored"}})
    stage.phase(database.create().instance, "Failed")
    assert "may not get secrets" in database.warning("Ready")
    assert database.values() == {"password": "restored"}


@pytest.mark.soak
def test_a_namespace_gets_its_own_password_and_gets_it_again_after_it_was_deselected(stage: TemplateStage) -> None:
    database = installed(stage, "cluster")
    before = database.content()
    other = stage.there(ref("v1", "Secret", "db", stage.namespace("prod", team=stage.mark)))
    assert other["data"]["password"] != stage.read(database.secret)["data"]["password"]
    namespace = ref("v1", "Namespace", database.space)
    stage.api.merge_patch(namespace, {"metadata": {"labels": {"team": None}}}).expect(200)
    stage.gone(database.secret)
    stage.api.merge_patch(namespace, {"metadata": {"labels": {"team": stage.mark}}}).expect(200)
    database.shows(**before)


@pytest.mark.soak
def test_a_new_namespace_does_not_get_the_password_of_a_deleted_one(stage: TemplateStage) -> None:
    database = installed(stage, "cluster")
    before = database.values()
    stage.api.delete(ref("v1", "Namespace", database.space)).expect(200, 202)
    stage.gone(ref("v1", "Namespace", database.space), timeout=60)
    eventually(lambda: not database.renderings(), timeout=60)
    stage.namespace("dev", team=stage.mark)
    stage.there(database.secret)
    assert database.values()["password"] != before["password"]


@pytest.mark.soak
@KINDS
def test_the_rendering_is_deleted_with_its_instance(stage: TemplateStage, kind: str) -> None:
    database = installed(stage, kind)
    assert len(database.renderings()) == 1
    stage.delete(database.instance)
    assert database.renderings() == []


@pytest.mark.soak
def test_the_sweep_deletes_only_the_renderings_of_deleted_instances(stage: TemplateStage) -> None:
    database = installed(stage, "v1")
    manager = stage.managers[0]

    def left_after_sweep() -> int:
        manager.call(lambda controller: sweep_renderings(controller.cluster, "copyhold-system", living=()))
        return len(database.renderings())

    assert left_after_sweep() == 1
    manager.stop()
    force_away(stage, database.instance)
    manager.start()
    assert left_after_sweep() == 0
