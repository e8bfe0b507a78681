"""A mistake in a kind or an API group never hides a parent."""

import pytest

from copyhold.manager.client.planner.inputs import InputErrors, check_enabled, check_fields, check_served
from copyhold.manager.dryrun.manifests import Found

NATIVE = "copyhold.dev/v1alpha1"


def found(api_version: str, kind: str, **fields: object) -> Found:
    """An object in the third document of a file."""
    return Found({"apiVersion": api_version, "kind": kind, "metadata": {"name": "a"}, **fields}, "a.yaml line 7", 3, "a.yaml")


@pytest.mark.parametrize(
    ("api_version", "kind", "says"),
    [
        (NATIVE, "GlobalTenantResources", "did you mean `kind: GlobalTenantResource`?"),
        (NATIVE, "tenantresource", "did you mean `kind: TenantResource`?"),
        (NATIVE, "Tennant", "did you mean `kind: Tenant`?"),
        (NATIVE, "GTR", "its kinds are GlobalResourcePermitTemplate, GlobalTenantResource"),
        (NATIVE, "TemplateInstance", "did you mean `apiVersion: templates.stakater.com/"),
        ("copyhold.dev/v1", "TenantResource", f"did you mean `apiVersion: {NATIVE}`?"),
        ("copyhold.io/v1alpha1", "Tenant", f"`apiVersion: {NATIVE}`"),
        ("copyhld.dev/v1alpha1", "Tenant", f"`apiVersion: {NATIVE}`"),
        ("copyhold.dev", "ResourcePermit", f"`apiVersion: {NATIVE}`"),
        ("v1alpha1", "Tenant", f"`apiVersion: {NATIVE}`"),
        ("example.com/v1", "GlobalTenantResorce", f"`apiVersion: {NATIVE}` and `kind: GlobalTenantResource`"),
        ("capsule.clastix.io/v1beta2", "GlobalTenantResource", f"Capsule's API (capsule.clastix.io/v1beta2): use {NATIVE}"),
        ("capsule.clastix.io/v1beta2", "TenantResources", "Capsule's API"),
        ("templates.v2.stakater.com/v1", "TemplateInstance", "`apiVersion: templates.v2.stakater.com/v2alpha1`"),
        ("templates.stakater.com/v1alpha1", "TemplateGroupInstance", "`apiVersion: tenantoperator.stakater.com/"),
        ("v1", "namespace", "did you mean `kind: Namespace`?"),
    ],
)
def test_misspelt_kind_or_api_group_is_an_error(api_version: str, kind: str, says: str) -> None:
    with pytest.raises(InputErrors) as raised:
        check_served([found(api_version, kind)])
    assert str(raised.value).startswith(f"a.yaml line 7 (document 3): {kind} a: ")
    assert says in str(raised.value)


def test_the_kinds_of_other_projects_are_no_mistake() -> None:
    """A GitOps repository contains such kinds next to the parents."""
    others = [
        found("capsule.clastix.io/v1beta2", "Tenant"),
        found("capsule.clastix.io/v1beta2", "ResourcePool"),
        found("capsule.clastix.io/v1beta2", "TenantOwner"),
        found("tenantoperator.stakater.com/v1beta3", "Tenant"),
        found("template.openshift.io/v1", "TemplateInstance"),
        found("minio.min.io/v2", "Tenant"),
        found("kustomize.toolkit.fluxcd.io/v1", "Kustomization"),
        found("fluxcd.controlplane.io/v1", "ResourceSet"),
        found("example.com/v1", "TenantResourceQuota"),
    ]
    mistakes = [found(NATIVE, "One"), found(NATIVE, "Two")]
    with pytest.raises(InputErrors) as raised:
        check_served([*others, *mistakes])
    assert [item for item, _ in raised.value.errors] == mistakes


def test_a_tenant_with_an_unknown_field_is_an_error() -> None:
    """No parent's plan would report it."""
    with pytest.raises(InputErrors, match=r"Tenant a: spec\.owner"):
        check_fields([found(NATIVE, "Tenant", spec={"owner": []})])


def test_an_api_group_that_is_not_enabled_is_an_error() -> None:
    instance = [found("templates.v2.stakater.com/v2alpha1", "TemplateInstance")]
    check_enabled(instance, {("", "Namespace")})
    with pytest.raises(InputErrors, match="install Copyhold with stakater-v2"):
        check_enabled(instance, {("copyhold.dev", "Tenant")})
