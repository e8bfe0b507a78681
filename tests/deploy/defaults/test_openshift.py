"""A cluster that serves OpenShift's API group, and a chart without the value `platform`."""

import pytest

from tests.support.api import ref
from tests.support.deploy.installation import Installation
from tests.support.docs.production import production_cluster
from tests.support.stage import RBAC, VERSION, group

pytestmark = pytest.mark.soak

CONSTRAINTS = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", "securitycontextconstraints.security.openshift.io") | {
    "spec": {
        "group": "security.openshift.io",
        "scope": "Cluster",
        "names": {"kind": "SecurityContextConstraints", "plural": "securitycontextconstraints"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}],
    }
}
NAMESPACES = [ref("v1", "Namespace", name) for name in ("openshift-config-managed", "shop-config-a")]
TEAM = ref(f"{RBAC}/v1", "RoleBinding", "team") | {
    "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "edit"},
    "subjects": [{"apiGroup": RBAC, "kind": "Group", "name": "team"}],
}


def test_a_pattern_binds_no_team_in_the_namespaces_of_openshift(kubectl, helm, tmp_path):
    with (
        production_cluster(kubectl, helm, tmp_path, existing=[CONSTRAINTS, *NAMESPACES]) as access,
        Installation.of(access, tmp_path) as installation,
    ):
        spec = {"scope": "AllNamespaces", "resources": [group(TEAM, namespaceNames={"include": ["*-config-*"]})]}
        output = installation.copyhold(
            "apply --yes --verbose -f -", ref(VERSION, "GlobalTenantResource", "team") | {"spec": spec}
        )
        assert ("shop-config-a/team" in output, "openshift-config-managed/team" in output) == (True, False), output
        bindings = [ref(f"{RBAC}/v1", "RoleBinding", "team", each["metadata"]["name"]) for each in NAMESPACES]
        assert list(map(installation.exists, bindings)) == [False, True]
