"""The resources that the controller addresses without discovery."""

from copyhold.apis import capsule
from copyhold.apis.meta import GROUP, RBAC
from copyhold.manager.kube.interfaces import Resource

CONFIG_MAPS = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)
NAMESPACES = Resource("", "v1", "Namespace", "namespaces", namespaced=False)
QUOTAS = Resource("", "v1", "ResourceQuota", "resourcequotas", namespaced=True)
SECRETS = Resource("", "v1", "Secret", "secrets", namespaced=True)
SERVICE_ACCOUNTS = Resource("", "v1", "ServiceAccount", "serviceaccounts", namespaced=True)
DEPLOYMENTS = Resource("apps", "v1", "Deployment", "deployments", namespaced=True)
JOBS = Resource("batch", "v1", "Job", "jobs", namespaced=True)
LEASES = Resource("coordination.k8s.io", "v1", "Lease", "leases", namespaced=True)
CAPSULE_TENANTS = Resource(capsule.GROUP, capsule.VERSION, "Tenant", "tenants", namespaced=False)
PERMIT_RECORDS = Resource(GROUP, "v1alpha1", "PermitRecord", "permitrecords", namespaced=False)
CRDS = Resource("apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions", namespaced=False)
RBAC_RESOURCES = {
    kind: Resource(RBAC, "v1", kind, f"{kind.lower()}s", namespaced=not kind.startswith("Cluster"))
    for kind in ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding")
}
