"""The registry of kinds, and the accessors of a Parent."""

import pkgutil
from importlib import import_module

import pytest

import copyhold.apis.copyhold
import copyhold.apis.stakater
from copyhold.apis.kind import EVERY, NATIVE, Parent, find, kinds, parents
from copyhold.apis.meta import Manifest, Model
from copyhold.apis.problems import Invalid
from tests.apis.objects import gtr, record, tenant, tr


def parent(manifest: Manifest) -> Parent:
    """The manifest as a Parent."""
    kind = find("copyhold.dev", manifest["kind"])
    assert kind is not None
    return Parent(kind, manifest)


def test_copyhold_kinds_are_discovered_from_their_folder() -> None:
    native = {kind.kind for kind in kinds() if kind.group == "copyhold.dev"}
    assert {"Tenant", "TenantResource", "GlobalTenantResource", "TargetRecord"} <= native


def test_each_kind_is_declared_in_a_file_with_its_name() -> None:
    files = {module.name for module in pkgutil.iter_modules(copyhold.apis.copyhold.__path__)}
    assert {kind.singular for kind in kinds() if kind.group == "copyhold.dev"} <= files


def test_each_optional_kind_is_that_of_the_module_with_its_model() -> None:
    modules = [
        import_module(each.name) for each in pkgutil.iter_modules(copyhold.apis.stakater.__path__, "copyhold.apis.stakater.")
    ]
    assert {module.KIND for module in modules if hasattr(module, "KIND")} == set(kinds(EVERY - NATIVE))
    assert all(issubclass(kind.model, Model) for kind in kinds(EVERY))


def test_parents_are_the_kinds_with_an_intent() -> None:
    assert set(parents()) == {kind for kind in kinds() if kind.lower is not None}
    assert {"Tenant", "TargetRecord"}.isdisjoint(kind.kind for kind in parents())


def test_no_two_kinds_share_a_name() -> None:
    """The plurals and short names of an API group must be unique together."""
    for group in {kind.group for kind in kinds(EVERY)}:
        names = [name for kind in kinds(EVERY) if kind.group == group for name in (kind.plural, kind.singular, *kind.short_names)]
        assert len(names) == len(set(names))


def test_tenant_resources_and_global_ones_can_share_targets() -> None:
    families = {kind.kind: kind.sharing_group for kind in kinds()}
    assert families["TenantResource"] == families["GlobalTenantResource"] == "tenantresource"
    assert families["Tenant"] == families["TargetRecord"] == ""


def test_unknown_kind_is_not_found() -> None:
    assert find("capsule.clastix.io", "Tenant") is None
    assert find("copyhold.dev", "Pod") is None


def test_a_parent_reads_its_metadata() -> None:
    manifest = tr()
    manifest["metadata"] |= {
        "uid": "1-2-3",
        "generation": 4,
        "resourceVersion": "99",
        "labels": {"a": "b"},
        "annotations": {"c": "d"},
        "finalizers": ["copyhold.dev/cleanup"],
        "deletionTimestamp": "2026-08-31T10:02:13Z",
    }
    manifest["status"] = {"size": 1}
    ours = parent(manifest)
    assert (ours.name, ours.namespace, ours.uid, ours.generation, ours.resource_version) == (
        "quota",
        "solar-dev",
        "1-2-3",
        4,
        "99",
    )
    assert (ours.labels, ours.annotations, ours.finalizers) == ({"a": "b"}, {"c": "d"}, ("copyhold.dev/cleanup",))
    assert ours.deleting
    assert ours.status == {"size": 1}
    assert ours.manager == "copyhold.dev/tenantresource/1-2-3"
    assert (ours.ref.api_version, ours.ref.kind, str(ours.ref)) == (
        "copyhold.dev/v1alpha1",
        "TenantResource",
        "TenantResource.copyhold.dev solar-dev/quota",
    )


def test_a_parent_from_a_file_has_no_metadata_of_a_server() -> None:
    ours = parent(gtr())
    assert (ours.uid, ours.generation, ours.resource_version) == ("", 0, "")
    assert (ours.labels, ours.annotations, ours.finalizers, ours.status, ours.deleting) == ({}, {}, (), {}, False)


def test_a_parent_without_apiversion_is_known_by_its_kind() -> None:
    """The items of a list have neither apiVersion nor kind."""
    kind = find("copyhold.dev", "GlobalTenantResource")
    assert kind is not None
    ours = Parent(kind, {"metadata": {"name": "baseline"}})
    assert str(ours) == "GlobalTenantResource baseline"
    assert ours.ref.api_version == "copyhold.dev/v1alpha1"


@pytest.mark.parametrize(
    ("manifest", "title"),
    [(gtr(), "GlobalTenantResource baseline"), (tr(), "TenantResource solar-dev/quota"), (tenant(), "Tenant solar")],
)
def test_messages_name_an_object_by_kind_and_name(manifest: Manifest, title: str) -> None:
    assert str(parent(manifest)) == title


def test_field_manager_name_fits_into_128_bytes() -> None:
    """That is the limit of the API server (specs/apiserver.md, 12)."""
    uid = "01234567-89ab-cdef-0123-456789abcdef"
    for kind in parents(EVERY):
        assert len(Parent(kind, {"metadata": {"uid": uid}}).manager.encode()) <= 128


@pytest.mark.parametrize("manifest", [tenant(), record()], ids=["a tenant", "a record"])
def test_kind_without_targets_has_no_intent(manifest: Manifest) -> None:
    with pytest.raises(Invalid, match="manages no objects"):
        parent(manifest).intent()
