"""The old behaviours that a status of formats 1 to 7 keeps, and when they end."""

import pytest

from copyhold.apis.copyhold import globaltenantresource, tenantresource
from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, kinds
from copyhold.apis.optional_kinds import LEGACY_INSTANCE, V1_INSTANCE, V2_INSTANCE, V2_TEMPLATE
from copyhold.apis.status_format import OldBehaviour, keeps, still_waiting
from copyhold.policy.upgrade.migrate import migrate

GLOBAL, LOCAL = globaltenantresource.KIND, tenantresource.KIND
RECORDS = {"records": {"count": 1}}
LISTER = RECORDS | {"resolvedTemplateRef": {"generation": 5}, "resolvedParameters": [{"valueFrom": {"objectFieldRef": {"a": 1}}}]}


def having(*types):
    return {"conditions": [{"type": each, "status": "True", "observedGeneration": 2} for each in types]}


def migrated(kind, status, **spec):
    manifest = {"kind": kind.kind, "metadata": {"generation": 2}, "spec": spec, "status": {"observedGeneration": 2} | status}
    return migrate(kind.group, manifest)


def behaviours(manifest):
    entries = manifest["status"].get("waitsForEdit", ())
    return " ".join(f"{each['behaviour']}{each.get('templateGeneration', '')}" for each in entries)


@pytest.mark.parametrize(
    ("kind", "status", "expected"),
    [
        (GLOBAL, having("Ready"), "KeepsDepartedTargets SkipsNamedSystemNamespaces"),
        (LOCAL, having("Ready"), "KeepsDepartedTargets"),
        (LOCAL, {"summary": ""}, "StrictWaits KeepsDepartedTargetsInTenant"),
        (GLOBAL, having("Ready", "ClosedSinceUpgrade") | {"appliedSpec": ""}, "SkipsNamedSystemNamespaces"),
        (GLOBAL, {"appliedSpec": "", "stalledAtUpgrade": False}, ""),
        (GLOBAL, {"observedGeneration": 1}, ""),
        (GLOBAL, {"observedGeneration": -1}, ""),
        (GLOBAL, {"format": 8}, ""),
        (V1_INSTANCE, RECORDS, "KeepsDroppedKeys RendersOffline"),
        (LEGACY_INSTANCE, RECORDS | {"keptFor": "", "offlineFor": "5/2"}, "RendersOffline5"),
        (V1_INSTANCE, RECORDS | {"keptFor": "5/1", "offlineFor": ""}, ""),
        (V1_INSTANCE, {"status": "Deployed"}, ""),
        (V2_INSTANCE, LISTER | having("Ready", "Synced"), "RendersOffline5 NestsLists5"),
        (V2_INSTANCE, LISTER | having("Ready", "Synced", "ParameterWatchesActive"), "RendersOffline5"),
        (V2_INSTANCE, LISTER | having("Ready") | {"offlineFor": "", "keptFor": "4/2"}, "NestsLists4"),
    ],
)
def test_the_fields_of_an_old_status_become_one_list(kind, status, expected):
    found = migrated(kind, status)
    assert behaviours(found) == expected
    assert found["status"].keys().isdisjoint({"keptFor", "offlineFor", "stalledAtUpgrade"})


@pytest.mark.parametrize(
    ("explicit", "types", "expected"),
    [
        ({}, ["Valid"], "AllowsNoNamespace"),
        ({}, ["Valid", "ParametersValid", "ClosedSinceUpgrade"], "AllowsNoNamespace"),
        ({}, ["Valid", "ParametersValid"], ""),
        ({"allow": ["a"]}, ["Valid"], ""),
    ],
)
def test_an_empty_explicit_of_the_first_release_allows_no_namespace(explicit, types, expected):
    assert behaviours(migrated(V2_TEMPLATE, having(*types), targetNamespaces={"explicit": explicit})) == expected


def test_a_kind_of_the_same_name_in_another_group_is_not_converted():
    manifest = {"kind": "TenantResource", "metadata": {"generation": 1}, "status": {"observedGeneration": 1}}
    assert migrate("capsule.clastix.io", manifest) is manifest


def test_a_behaviour_ends_with_an_edit_of_the_instance_or_of_the_template_that_it_first_rendered():
    first, edited = ({"metadata": {"generation": number}} for number in (5, 6))
    instance = migrated(V1_INSTANCE, RECORDS)
    assert keeps(instance, OldBehaviour.RENDERS_OFFLINE, edited)

    instance["status"] = still_waiting(instance, first)
    assert [keeps(instance, OldBehaviour.RENDERS_OFFLINE, each) for each in (first, None, edited)] == [True, True, False]
    assert still_waiting(instance, edited) == still_waiting(instance | {"metadata": {"generation": 3}}, first) == {}


@pytest.mark.parametrize("kind", [each for each in kinds(EVERY) if each.is_parent and not each.traits.signed_status], ids=str)
def test_the_api_server_keeps_the_old_fields_until_they_are_converted(kind):
    [version] = crd(kind)["spec"]["versions"]
    status = version["schema"]["openAPIV3Schema"]["properties"]["status"]
    assert all(each["x-kubernetes-preserve-unknown-fields"] for each in (status, status["properties"].get("rollout", status)))
    assert migrated(kind, {"keptFor": ""})["status"].keys().isdisjoint({"keptFor"})
