"""Lists the built-in Kubernetes kinds with their resource names and scope, for use without an API server."""

from collections.abc import Iterator

from copyhold.apis.kind import EVERY, Kind, kinds
from copyhold.apis.meta import split_api_version
from copyhold.manager.kube.interfaces import Resource

VERBS = frozenset({"create", "delete", "get", "list", "patch", "update", "watch"})
"""The verbs of every kind in the table. Kinds that do not support get, patch and delete are left out."""

# Version: namespaced kinds | cluster-scoped kinds, each with its short names. The first version of a group that has a kind is its
# preferred one.
_TABLE = """
v1: ConfigMap=cm Endpoints=ep Event=ev LimitRange=limits PersistentVolumeClaim=pvc Pod=po PodTemplate\
 ReplicationController=rc ResourceQuota=quota Secret Service=svc ServiceAccount=sa | Namespace=ns Node=no\
 PersistentVolume=pv
admissionregistration.k8s.io/v1: | MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration\
 ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration
apiextensions.k8s.io/v1: | CustomResourceDefinition=crd,crds
apiregistration.k8s.io/v1: | APIService
apps/v1: ControllerRevision DaemonSet=ds Deployment=deploy ReplicaSet=rs StatefulSet=sts |
autoscaling/v2: HorizontalPodAutoscaler=hpa |
autoscaling/v1: HorizontalPodAutoscaler=hpa |
batch/v1: CronJob=cj Job |
certificates.k8s.io/v1: PodCertificateRequest | CertificateSigningRequest=csr ClusterTrustBundle
coordination.k8s.io/v1: Lease |
discovery.k8s.io/v1: EndpointSlice |
events.k8s.io/v1: Event=ev |
flowcontrol.apiserver.k8s.io/v1: | FlowSchema PriorityLevelConfiguration
networking.k8s.io/v1: Ingress=ing NetworkPolicy=netpol | IPAddress=ip IngressClass ServiceCIDR
node.k8s.io/v1: | RuntimeClass
policy/v1: PodDisruptionBudget=pdb |
rbac.authorization.k8s.io/v1: Role RoleBinding | ClusterRole ClusterRoleBinding
resource.k8s.io/v1: ResourceClaim ResourceClaimTemplate | DeviceClass DeviceTaintRule ResourceSlice
scheduling.k8s.io/v1: | PriorityClass=pc
storage.k8s.io/v1: CSIStorageCapacity | CSIDriver CSINode StorageClass=sc VolumeAttachment VolumeAttributesClass=vac
storagemigration.k8s.io/v1: | StorageVersionMigration
"""


def well_known() -> tuple[Resource, ...]:
    """The built-in kinds of Kubernetes, followed by the kinds of all API groups that Copyhold serves."""
    return (*_kubernetes(), *map(_copyhold_resource, kinds(EVERY)))


def _copyhold_resource(kind: Kind) -> Resource:
    return Resource(kind.group, kind.version, kind.kind, kind.plural, kind.namespaced, VERBS, kind.short_names)


def _kubernetes() -> Iterator[Resource]:
    for line in _TABLE.strip().splitlines():
        api_version, _, words = line.partition(":")
        group, version = split_api_version(api_version)
        namespaced, _, cluster = words.partition("|")
        for text, scoped in ((namespaced, True), (cluster, False)):
            for word in text.split():
                kind, _, short = word.partition("=")
                yield Resource(group, version, kind, plural(kind), scoped, VERBS, tuple(short.split(",")) if short else ())


def plural(kind: str) -> str:
    """Guess the plural as for built-in kinds: `NetworkPolicy` becomes `networkpolicies`. A CRD may state another one."""
    word = kind.lower()
    if word == "endpoints":
        return word
    if word.endswith("y") and word[-2:-1] not in "aeiou":
        return f"{word[:-1]}ies"
    return f"{word}es" if word.endswith(("s", "x", "ch", "sh")) else f"{word}s"
