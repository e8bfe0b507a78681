"""Instances repair their targets while the registry of their chart is unreachable."""

from ipaddress import ip_network

import pytest

from copyhold.manager.render.helm.charts import Charts
from tests.helm.assets import find
from tests.support.api import ref
from tests.support.charts import Answer, Registry, chart
from tests.support.required_programs import found
from tests.support.v2 import conditions, message

pytestmark = pytest.mark.e2e

WARNING = "RepositoryUnreachable"


class Limited(Registry):
    """A registry with a rate limit."""

    is_limited = False

    def __call__(self, request):
        return Answer(429) if self.is_limited else super().__call__(request)


@pytest.fixture
def forgetful(helm, pytestconfig):
    """A chart renderer that asks the registry for a range each time."""
    return lambda: Charts([str(found(pytestconfig, find))], allowed=[ip_network("127.0.0.0/8")], latest=0.0)


def v1_instance(stage, url, version="~1.0"):
    source = {"chart": {"repository": {"name": "hello", "version": version, "repoUrl": url}}, "releaseName": "web"}
    return stage.instance("web", stage.template("web", helm=source), stage.home, sync=True)


def v2_instance(stage, url):
    source = {"chart": {"repository": {"name": "hello", "version": "1.0.0", "url": url}}, "releaseName": "web"}
    template = stage.v2_template("web", stage.home, helm=source, sync={"mode": "revert"})
    return stage.v2_instance("web", template, stage.home)


@pytest.mark.soak(but="v1-False")
@pytest.mark.parametrize(("api_group", "restarts"), [("v1", False), ("v1", True), ("v2", True)])
def test_a_deleted_target_is_repaired_while_the_registry_answers_429(stage, forgetful, serve, monkeypatch, api_group, restarts):
    monkeypatch.setattr("copyhold.manager.stakater.generated.keeper.RETRY", 1.0)
    registry = Limited()
    registry.add(chart())
    url = f"oci://127.0.0.1:{serve(registry).port}/team"
    manager = stage.manager(charts=forgetful)
    instance = (v1_instance if api_group == "v1" else v2_instance)(stage, url)
    target = stage.there(ref("v1", "ConfigMap", "web-settings", stage.home), timeout=60)
    stage.ready(instance)
    manager.idle()

    registry.is_limited = True
    if restarts:
        manager.stop()
    stage.api.delete(target).expect(200, 202)
    if restarts:
        manager.start()
    stage.becomes(target, lambda live: live["metadata"]["uid"] != target["metadata"]["uid"])
    live = stage.becomes(instance, lambda live: WARNING in conditions(live) and conditions(live)["Ready"][0] == "True")
    assert f"from {url}: the registry answers with 429" in message(live, WARNING)

    registry.add(chart(version="1.0.1", values={"greeting": "newer"}), tag="1.0.1")
    registry.is_limited = False
    stage.becomes(instance, lambda live: WARNING not in conditions(live))
    stage.becomes(target, lambda live: live["data"]["greeting"] == ("newer" if api_group == "v1" else "hello"))


@pytest.mark.soak(but="range")
@pytest.mark.parametrize(
    "edit", [{"chart": {"repository": {"version": "~2.0"}}}, {"values": "greeting: new"}], ids=["range", "values"]
)
def test_a_stored_rendering_does_not_hide_an_edit(stage, forgetful, serve, edit):
    registry = Limited()
    registry.add(chart())
    manager = stage.manager(charts=forgetful)
    instance = v1_instance(stage, f"oci://127.0.0.1:{serve(registry).port}/team")
    stage.deployed(instance, timeout=60)

    manager.stop()
    registry.is_limited = True
    template = ref(instance["apiVersion"], "Template", instance["spec"]["template"])
    stage.api.merge_patch(template, {"resources": {"helm": edit}}).expect(200)
    manager.start()
    stage.failed(instance, WARNING)
