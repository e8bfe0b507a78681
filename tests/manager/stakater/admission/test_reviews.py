"""The responses of the admission handlers. The scenario tests cover them behind an API server."""

from typing import Any

import pytest

from copyhold.apis.kind import Kind, find, kinds
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater import LEGACY, V1
from copyhold.manager.controller.handlers import resource_of
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.stakater.admission.collection import CollectionWebhook
from copyhold.manager.stakater.admission.instances import InstanceWebhook
from copyhold.manager.stakater.admission.templates import TemplateWebhook
from copyhold.manager.stakater.webhook_configurations import COLLECTOR
from tests.support.objects import Objects

MTO_TENANTS = Resource(LEGACY, "v1beta3", "Tenant", "tenants", namespaced=False)


def kind(group: str, name: str) -> Kind:
    """One of the kinds that Copyhold serves."""
    found = find(group, name)
    assert found is not None
    return found


def stored(group: str, name: str, **fields: Any) -> Manifest:
    """A Template as the server stores it."""
    of = kind(group, "Template")
    return {"apiVersion": of.api_version, "kind": of.kind, "metadata": {"name": name, "uid": name, **fields}}


def instance(group: str, template: str | None, name: str = "app", **fields: Any) -> Manifest:
    """A TemplateInstance in namespace `team`."""
    of = kind(group, "TemplateInstance")
    spec = {"template": template} if template is not None else {}
    metadata = {"name": name, "namespace": "team", "uid": name, **fields}
    return {"apiVersion": of.api_version, "kind": of.kind, "metadata": metadata, "spec": spec}


def world(group: str, *objects: Manifest, tenants: bool = False) -> Objects:
    """A server with these objects, and optionally the Tenant kind of the legacy API group."""
    served = [resource_of(each) for each in kinds(frozenset({kind(group, "Template").family}))]
    found = Objects(*served, *([MTO_TENANTS] if tenants else []))
    for each in objects:
        found.put(MTO_TENANTS if each["kind"] == "Tenant" else resource_of(kind(group, each["kind"])), each)
    return found


GOING = {"deletionTimestamp": "now"}


@pytest.mark.parametrize("group", [V1, LEGACY])
@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        pytest.param(None, ("there", {}), "", id="the Template exists"),
        pytest.param(None, ("missing", {}), "there is no Template missing", id="the Template is missing"),
        pytest.param(None, ("going", {}), "Template going is being deleted: name another one", id="the Template is terminating"),
        pytest.param(None, (None, {}), "spec.template is missing", id="no Template is named"),
        pytest.param(("there", {}), ("other", {}), "spec.template is immutable, and is there", id="the Template is changed"),
        pytest.param(("there", {}), (None, {}), "spec.template is immutable, and is there", id="the Template name is removed"),
        pytest.param((None, {}), ("there", {}), "", id="the Template name is added"),
        pytest.param(("missing", {}), ("missing", {"labels": {}}), "", id="a metadata change with a missing Template"),
        pytest.param(("missing", {}), ("other", GOING), "", id="the instance is terminating"),
    ],
)
async def test_instance_is_validated_against_its_template(
    group: str, old: tuple[str | None, Any] | None, new: tuple[str | None, Any], says: str
) -> None:
    reads = world(group, stored(group, "there"), stored(group, "other"), stored(group, "going", finalizers=["x/y"], **GOING))
    request = {"object": instance(group, new[0], **new[1]), "oldObject": instance(group, old[0], **old[1]) if old else None}
    answer = await InstanceWebhook(reads, kind(group, "TemplateInstance")).review(request)
    assert answer["allowed"] is (says == "")
    if says:
        assert answer["status"]["message"].startswith("TemplateInstance team/app: ")
        assert says in answer["status"]["message"]
        assert answer["status"]["code"] == 403


async def test_edit_of_an_instance_with_a_deleted_template_is_refused() -> None:
    new = instance(V1, "gone") | {"spec": {"template": "gone", "sync": True}}
    answer = await InstanceWebhook(world(V1), kind(V1, "TemplateInstance")).review(
        {"object": new, "oldObject": instance(V1, "gone")}
    )
    assert "there is no Template gone" in answer["status"]["message"]


async def test_the_referrers_of_a_template_are_named_and_many_are_counted() -> None:
    template = stored(V1, "app")
    reads = world(V1, template, *(instance(V1, "app", f"i{number:02}") for number in range(12)), instance(V1, "other", "x"))
    answer = await TemplateWebhook(reads, kind(V1, "Template")).review({"oldObject": template})
    message = answer["status"]["message"]
    assert "TemplateInstance team/i00, TemplateInstance team/i01" in message
    assert "and 2 more" in message
    assert "team/x" not in message


async def test_unused_or_terminating_template_can_be_deleted() -> None:
    of = kind(V1, "Template")
    assert (await TemplateWebhook(world(V1), of).review({"oldObject": stored(V1, "app")}))["allowed"]
    named = world(V1, instance(V1, "app"))
    assert (await TemplateWebhook(named, of).review({"oldObject": stored(V1, "app", **GOING)}))["allowed"]
    assert not (await TemplateWebhook(named, of).review({"oldObject": stored(V1, "app")}))["allowed"]


async def test_tenant_blocks_the_deletion_of_a_legacy_template() -> None:
    spec = {"templateInstances": [{"spec": {"template": "app", "sync": True}, "selector": {}}]}
    tenant = {"apiVersion": MTO_TENANTS.api_version, "kind": "Tenant", "metadata": {"name": "red", "uid": "red"}, "spec": spec}
    of = kind(LEGACY, "Template")
    answer = await TemplateWebhook(world(LEGACY, tenant, tenants=True), of).review({"oldObject": stored(LEGACY, "app")})
    assert "Tenant red" in answer["status"]["message"]
    assert (await TemplateWebhook(world(LEGACY, tenant, tenants=True), of).review({"oldObject": stored(LEGACY, "other")}))[
        "allowed"
    ]
    assert (await TemplateWebhook(world(LEGACY), of).review({"oldObject": stored(LEGACY, "app")}))["allowed"]


@pytest.mark.parametrize("group", [V1, LEGACY])
@pytest.mark.parametrize(
    ("metadata", "reference", "allowed"),
    [
        pytest.param(GOING, {}, False, id="the instance is being finalized"),
        pytest.param(GOING | {"finalizers": ["foregroundDeletion"]}, {}, True, id="it is finalized"),
        pytest.param({}, {}, False, id="the object has moved to it"),
        pytest.param(GOING, {"uid": "earlier"}, True, id="another instance has its name"),
        pytest.param(GOING, {"name": "missing"}, True, id="it does not exist"),
        pytest.param(GOING, {"kind": "Template"}, True, id="the owner is a missing Template"),
        pytest.param(GOING, {"controller": False}, True, id="it is not the controller"),
    ],
)
async def test_the_garbage_collector_waits_for_the_finalizer(group, metadata, reference, allowed):
    of = kind(group, "TemplateInstance")
    found = world(group, instance(group, "t", **{"finalizers": [of.finalizer]} | metadata))
    owner = {"apiVersion": of.api_version, "kind": of.kind, "name": "app", "uid": "app", "controller": True} | reference
    request = {"userInfo": {"username": COLLECTOR}, "oldObject": {"metadata": {"namespace": "team", "ownerReferences": [owner]}}}
    assert (await CollectionWebhook(found, of.family).review(request))["allowed"] is allowed


@pytest.mark.parametrize(("user", "allowed"), [(COLLECTOR, False), ("system:kube-controller-manager", True)])
async def test_the_garbage_collector_deletes_no_object_that_has_lost_its_owner_reference(user, allowed):
    request = {"userInfo": {"username": user}, "oldObject": {"metadata": {"namespace": "team"}}}
    assert (await CollectionWebhook(world(V1), kind(V1, "Template").family).review(request))["allowed"] is allowed
