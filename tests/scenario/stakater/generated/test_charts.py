"""A chart keeps its generated values, looks up only its own objects, and sees the cluster's capabilities."""

import threading
from typing import Any

import orjson
import pytest
import yaml

from copyhold.apis.meta import KEEP_GENERATED, ROTATE_GENERATED
from copyhold.manager.kube.client import ApiCluster
from copyhold.policy.stakater.generated import values
from tests.scenario.cases import widgets
from tests.support import velero
from tests.support.api import eventually, ref
from tests.support.stakater.generating_charts import LOOKUP, SECRET, WITHOUT_LOOKUP, Publish, if_widgets, publish
from tests.support.templates import TemplateStage

__all__ = ["publish"]

pytestmark = pytest.mark.e2e

KINDS = pytest.mark.parametrize("kind", ["v1", "v2"])


@pytest.mark.soak(but="v1")
@KINDS
def test_lookup_keeps_the_password_and_its_checksum_until_a_rotation(publish: Publish, kind: str) -> None:
    database = publish(kind).install()
    before = database.content()
    assert not database.warning()
    assert database.restart() == []
    database.set_port("6432")
    database.edit_template(helm={"chart": {"repository": {"version": "1.1.0"}}})
    database.shows(version="1.1.0")
    assert database.content() == before | {"port": "6432", "version": "1.1.0"}
    database.annotate(ROTATE_GENERATED, "1")
    eventually(lambda: all(database.content()[key] != before[key] for key in ("password", "checksum")), timeout=60)


@pytest.mark.soak
@KINDS
def test_a_chart_without_lookup_waits_and_keeps_its_values_on_request(publish: Publish, kind: str) -> None:
    database = publish(kind, WITHOUT_LOOKUP).install()
    before = database.content()
    assert database.restart() == []
    database.edit_template(helm={"chart": {"repository": {"version": "1.1.0"}}})
    assert KEEP_GENERATED in database.waits()
    assert database.content() == before
    database.keep().shows(version="1.1.0")
    assert database.content() == before | {"version": "1.1.0"}
    assert not database.warning()


@pytest.mark.soak
def test_random_values_of_a_values_template_are_kept(stage: TemplateStage, publish: Publish) -> None:
    database = publish("v2", WITHOUT_LOOKUP.replace("randAlphaNum 24", ".Values.password"))
    database.edit_template(helm={"valuesTemplate": "password: x{{ randAlphaNum 24 }}"})
    assert database.install().restart() == []
    stage.edit(database.instance, parameters=[{"name": "PORT", "value": "6432"}])
    assert "data.password of Secret db" in database.waits()


@pytest.mark.soak
def test_a_secret_that_is_deleted_just_before_an_edit_keeps_its_password(stage: TemplateStage, publish: Publish) -> None:
    database = publish("v1").install()
    before = database.values()
    stage.managers[0].stop()
    stage.api.delete(database.secret).expect(200)
    stage.edit(database.instance, parameters=[{"name": "PORT", "value": "6432"}])
    stage.managers[0].start()
    database.shows(port="6432", **before)


@pytest.mark.soak
def test_reverting_an_edit_that_pruned_the_secret_brings_the_password_back(stage: TemplateStage, publish: Publish) -> None:
    database = publish("v2", "{{ if .Values.port }}" + SECRET + "{{ end }}").install()
    before = database.values()
    stage.edit(database.instance, parameters=[{"name": "PORT", "value": "0"}])
    stage.gone(database.secret, timeout=60)
    database.set_port("5432")
    assert database.values() == before


@pytest.mark.soak
def test_reverting_an_edit_that_renamed_the_key_brings_the_password_back(publish: Publish) -> None:
    secret = SECRET.replace("password:", "{{ $key }}:").replace('"password"', "$key")
    database = publish("v1", '{{ $key := print "password-" .Values.port }}' + secret).install()
    before = database.values()
    database.set_port("6432")
    assert list(database.values()) == ["password-6432"]
    database.set_port("5432")
    assert database.values() == before


def unless_found(text: str, lookup: str = LOOKUP) -> str:
    return f"{{{{ if not {lookup} }}}}\n{text}\n{{{{ end }}}}"


@pytest.mark.soak
@KINDS
@pytest.mark.parametrize("password", ["randAlphaNum 24", 'print "initial-" .Values.port'], ids=["random", "from-values"])
def test_a_secret_that_is_rendered_only_while_it_is_missing_stays_unchanged(publish: Publish, kind: str, password: str) -> None:
    database = publish(kind, unless_found(WITHOUT_LOOKUP.replace("randAlphaNum 24", password))).install()
    before = database.values()
    database.set_port("6432")
    assert database.restart() == []
    assert database.values() == before
    assert not database.warning()


def only_in(version: str, line: str) -> str:
    return f'{{{{ if eq .Chart.Version "{version}" }}}}\n{line}\n{{{{ end }}}}\n'


@pytest.mark.soak
@KINDS
def test_a_secret_that_is_rendered_once_keeps_all_values_in_a_new_version(publish: Publish, kind: str) -> None:
    secret = WITHOUT_LOOKUP + 'stringData:\n  uri: "app:{{ randAlphaNum 24 }}@db:{{ .Chart.Version }}"\n'
    dropped = only_in("1.0.0", '  admin: "{{ randAlphaNum 24 }}"\n  user: app')
    database = publish(kind, unless_found(secret + dropped)).install()
    before = database.values()
    database.edit_template(helm={"chart": {"repository": {"version": "1.1.0"}}})
    database.shows(version="1.1.0")
    assert database.values() == before
    database.set_port("6432")
    assert database.restart() == []
    assert database.values() == before
    assert not database.warning()

    saved = velero.back_up(database.stage.api, database.secret, database.settings, database.instance)
    for manifest in reversed(saved):
        database.stage.delete(manifest)
    for manifest in saved:
        velero.restore(database.stage.api, manifest)
    database.shows(port="6432")
    assert database.values() == before | {"uri": before["uri"].replace("1.0.0", "1.1.0")}


@pytest.mark.soak
def test_a_secret_that_is_rendered_once_does_not_keep_a_refused_key(stage: TemplateStage, publish: Publish) -> None:
    database = publish("v2", unless_found(WITHOUT_LOOKUP + only_in("1.1.0", "  not a key: eA=="))).install()
    before = database.values()
    database.edit_template(helm={"chart": {"repository": {"version": "1.1.0"}}})
    stage.ready(database.instance, "False", timeout=60)
    database.edit_template(helm={"chart": {"repository": {"version": "1.0.0"}}})
    database.shows(**before)


@pytest.mark.soak
@pytest.mark.parametrize("cause", ["edit", "new-api"])
def test_a_binding_for_the_installation_is_pruned_at_the_next_rendering(
    stage: TemplateStage, publish: Publish, cause: str
) -> None:
    rbac = "rbac.authorization.k8s.io"
    binding = f"---\napiVersion: {rbac}/v1\nkind: RoleBinding\nroleRef: {{apiGroup: {rbac}, kind: ClusterRole, name: view}}\n"
    setup = unless_found(binding + "metadata: {name: setup}")
    lasting = unless_found(
        binding + "metadata: {name: lasting}", f'(lookup "{rbac}/v1" "RoleBinding" .Release.Namespace "lasting")'
    )
    optional = if_widgets(stage, "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: optional}}")
    database = publish("v1", unless_found(WITHOUT_LOOKUP), setup + lasting + optional).install()
    before = database.values()
    created = {name: stage.read(ref(f"{rbac}/v1", "RoleBinding", name, database.space)) for name in ("setup", "lasting")}
    if cause == "edit":
        database.set_port("6432")
    else:
        widgets.install(stage, widgets.definition(stage, widgets.version()))
        database.restart()
    stage.gone(created["setup"])
    assert stage.read(created["lasting"]) == created["lasting"]
    assert database.values() == before
    database.annotate(ROTATE_GENERATED, "1")
    stage.there(created["setup"])


@pytest.mark.soak
@KINDS
def test_lookup_finds_nothing_but_the_instances_own_content(stage: TemplateStage, publish: Publish, kind: str) -> None:
    database = publish(
        kind,
        own=f'dig "data" dict {LOOKUP} | keys',
        listed='dig "items" list (lookup "v1" "Secret" "" "") | len',
        neighbour='lookup "v1" "Secret" .Release.Namespace "neighbour" | len',
        namespaces='lookup "v1" "Namespace" "" "" | len',
    )
    stage.create(ref("v1", "Secret", "neighbour", database.space) | {"stringData": {"token": "private"}})
    stage.create(database.secret | {"stringData": {"token": "private"}})
    database.install().shows(own="[]", listed="0")
    database.set_port("6432")
    database.shows(own="[password]", listed="1", neighbour="0", namespaces="0")


@pytest.mark.soak
@KINDS
@pytest.mark.parametrize("secret", [SECRET, unless_found(WITHOUT_LOOKUP)], ids=["key", "object"])
def test_a_restore_keeps_a_password_that_lookup_prefers_to_the_values(
    stage: TemplateStage, publish: Publish, kind: str, secret: str
) -> None:
    database = publish(kind, secret.replace("randAlphaNum 24", 'print "initial-" .Values.port')).install()
    database.set_port("6432")
    saved = velero.back_up(stage.api, database.secret, database.settings, database.instance)
    for manifest in reversed(saved):
        stage.delete(manifest)
    for manifest in saved:
        velero.restore(stage.api, manifest)
    database.shows(port="6432")
    assert database.values() == {"password": "initial-5432"}
    assert not database.warning()


class PartialDiscovery:
    """Wraps a cluster whose discovery lists no kinds of one API group."""

    def __init__(self, inner: ApiCluster, group: str, freshness: str) -> None:
        self._inner = inner
        self._group = group
        self._freshness = freshness

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    async def get_raw(self, path: str, **options: Any) -> bytes:
        document = orjson.loads(await self._inner.get_raw(path, **options))
        for group in document["items"] if path == "/apis" else ():
            if group["metadata"]["name"] == self._group:
                group["versions"] = [{"version": "v1", "freshness": self._freshness}]
        return orjson.dumps(document)


def test_a_chart_follows_new_apis_and_a_partial_discovery_prunes_nothing(stage: TemplateStage, publish: Publish) -> None:
    optional = if_widgets(stage, "{apiVersion: v1, kind: ConfigMap, metadata: {name: optional}}")
    database = publish("v2", WITHOUT_LOOKUP, optional, kubernetes=".Capabilities.KubeVersion.Version").install()
    before = database.content()
    assert before["kubernetes"] == stage.api.request("GET", "/version").body["gitVersion"]
    widgets.install(stage, widgets.definition(stage, widgets.version()))
    database.restart()
    created = stage.read(ref("v1", "ConfigMap", "optional", database.space))
    assert database.content() == before

    for freshness in ("Current", "Stale"):
        stage.managers[0].wrap = lambda cluster, freshness=freshness: PartialDiscovery(cluster, f"{stage.mark}.test", freshness)
        database.restart()
    database.keep().set_port("6432")
    assert stage.read(created)["metadata"] == created["metadata"]


@pytest.mark.soak
def test_an_api_that_the_chart_does_not_use_changes_nothing(stage: TemplateStage, publish: Publish) -> None:
    database = publish("v1", installed=f"empty {LOOKUP} | not").install()
    widgets.install(stage, widgets.definition(stage, widgets.version()))
    assert database.restart() == []


@pytest.mark.soak
def test_values_are_compared_only_in_their_own_threads(
    stage: TemplateStage, publish: Publish, monkeypatch: pytest.MonkeyPatch
) -> None:
    threads = set()
    decode = values._decode

    def recording(value: Any) -> Any:
        threads.add(threading.current_thread().name.partition("_")[0])
        return decode(value)

    monkeypatch.setattr(values, "_decode", recording)
    database = publish("v1", unless_found(WITHOUT_LOOKUP)).install()
    database.set_port("6432")
    widgets.install(stage, widgets.definition(stage, widgets.version()))
    database.restart()
    assert threads == {"comparison"}


@pytest.mark.soak
def test_a_crd_that_is_rendered_only_while_it_is_missing_is_not_pruned(stage: TemplateStage, publish: Publish) -> None:
    crd = widgets.definition(stage, widgets.version())
    database = publish("v2", "", if_widgets(stage, f"{yaml.safe_dump(crd)}---{WITHOUT_LOOKUP}", "not")).install()
    before = database.values()
    widgets.served(stage, crd)
    widget = stage.create(widgets.widget(stage, "data", {}, database.space))
    database.restart()
    database.set_port("6432")
    assert "deletionTimestamp" not in stage.read(crd)["metadata"]
    assert stage.read(widget) == widget
    assert database.values() == before
    assert not database.warning()
    stage.delete(database.instance)
