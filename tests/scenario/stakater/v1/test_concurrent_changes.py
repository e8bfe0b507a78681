"""Changes during the reconcile of a ClusterTemplateInstance."""

import pytest

from copyhold.policy.stakater.v1status import V1State
from tests.support.api import ref
from tests.support.interleaving import Interleaved
from tests.support.stakater.cleanup import SETTINGS, at, role
from tests.support.templates import TemplateStage, labelled

SHARING = pytest.mark.parametrize("shared", [False, True], ids=["namespaced targets", "with a shared target"])


@pytest.mark.soak(but="namespaced targets")
@SHARING
def test_namespace_that_changes_during_the_reconcile_is_deployed(stage: TemplateStage, shared: bool) -> None:
    """The namespace changes just before the records are written."""
    space = stage.namespace("here", mark=stage.mark)
    template = stage.template("settings", SETTINGS, *([role(stage)] if shared else []))
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    meddling = Interleaved(
        stage,
        lambda call: call.verb == "create" and call.resource.plural == "targetrecords",
        lambda: meddling.label(space, {"changed": "yes"}),
    )
    meddling.start()
    stage.ready(many)
    assert stage.read(ref("v1", "Namespace", space))["metadata"]["labels"]["changed"] == "yes"
    assert stage.read(many)["status"]["deployedNamespaces"][space]["status"] == "Deployed"
    stage.there(at(stage, space))


@pytest.mark.soak
@SHARING
def test_namespace_is_pending_until_its_objects_are_applied(stage: TemplateStage, shared: bool) -> None:
    """Deployed freezes a namespace. If it were reported too early, a crash would leave the namespace empty forever."""
    spaces = [*(stage.namespace(word, mark=stage.mark) for word in "abc"), stage.namespace("joins")]
    template = stage.template("settings", SETTINGS, *([role(stage)] if shared else []))
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    meddling = Interleaved(stage, lambda call: call.creates, lambda: meddling.label(spaces[-1], {"mark": stage.mark}))
    meddling.start()
    stage.becomes(many, lambda live: {live["status"]["deployedNamespaces"][space]["status"] for space in spaces} == {"Deployed"})
    meddling.manager.idle()

    def said_before(space: str) -> set[str]:
        statuses = meddling.statuses_before(lambda call: call.creates and call.namespace == space)
        return {status.get("deployedNamespaces", {}).get(space, {}).get("status", V1State.PENDING) for status in statuses}

    assert {word for space in spaces for word in said_before(space)} == {V1State.PENDING}


@pytest.mark.soak
@pytest.mark.parametrize("api_version", ["v1", "v2"])
def test_a_deleted_instance_creates_no_further_object(stage: TemplateStage, api_version: str) -> None:
    space = stage.namespace("here")
    text = "{{ range until 4 }}\n---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: map-{{ . }}\n{{ end }}"
    if api_version == "v1":
        instance = stage.instance("maps", stage.template("maps", gotemplate=text), space)
    else:
        instance = stage.v2_instance("maps", stage.v2_template("maps", space, text), space)

    def forget_dry_runs() -> None:
        meddling.calls.clear()

    meddling = Interleaved(stage, lambda call: call.writes and call.resource.plural == "targetrecords", forget_dry_runs)
    meddling.then(lambda call: call.creates, lambda: meddling.delete(instance))
    meddling.start()
    stage.gone(instance)
    assert [call.name for call in meddling.calls if call.creates] == ["map-0"]
