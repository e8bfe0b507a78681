"""The rules for the fields that a copy does not inherit from its source. docs/reference/copies.md lists the same rules.

References are kept: a claim's `dataSource` must exist beside the copy, and an ingress controller may refuse a repeated host.
"""

import re
from collections.abc import Callable, Collection, Iterator
from fnmatch import fnmatchcase, translate
from functools import cache
from typing import Any

from copyhold.apis import capsule
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.cluster_objects import IN_EVERY_NAMESPACE
from copyhold.policy.ssa.ownership import DATA_FIELDS
from copyhold.policy.ssa.paths import parse


@value_class
class When:
    """A condition on the source, and its description in the documentation."""

    text: str
    test: Callable[[Manifest], bool]


@value_class
class CopyRule:
    """The fields that Copyhold removes from copies of `kinds` (`Kind.group`; none means all kinds).

    `keys` are glob patterns for labels and annotations. `fields` are paths. With `entries`, the fields are lists, and only the
    entries whose name matches a pattern are removed; `<name>` is the name of the source. With `sticky`, a copy that already has
    these fields keeps them, because the API server would refuse their removal or reset them.
    """

    title: str
    kinds: tuple[str, ...] = ()
    when: When | None = None
    keys: tuple[str, ...] = ()
    fields: tuple[str, ...] = ()
    entries: tuple[str, ...] = ()
    sticky: bool = False


def _spec(source: Manifest) -> Manifest:
    return source.get("spec") or {}


def _is_autoscaled(source: Manifest) -> bool:
    return any(
        (entry.get("manager"), entry.get("subresource")) == ("kube-controller-manager", "scale")
        for entry in source["metadata"].get("managedFields") or ()
    )


_HAS_IP = When("it is not headless", lambda source: _spec(source).get("clusterIP") != "None")
_TOKEN = When("it is a ServiceAccount token", lambda source: source.get("type") == "kubernetes.io/service-account-token")
_GENERATED = When("`manualSelector` is not true", lambda source: not _spec(source).get("manualSelector"))
_AUTOSCALED = When("a HorizontalPodAutoscaler scaled it last", _is_autoscaled)
_SLICED = When(
    "Kubernetes manages it",
    lambda source: (source["metadata"].get("labels") or {}).get("endpointslice.kubernetes.io/managed-by", "").endswith(".k8s.io"),
)

_JOB_LABELS = ("controller-uid", "job-name", "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-name")
_METADATA = (
    *("namespace", "uid", "resourceVersion", "generation", "generateName", "selfLink", "creationTimestamp"),
    *("deletionTimestamp", "deletionGracePeriodSeconds", "ownerReferences", "finalizers", "managedFields"),
)

RULES = (
    CopyRule("Kubernetes", fields=("status", *(f"metadata.{field}" for field in _METADATA))),
    CopyRule("Copyhold", keys=(f"{GROUP}/*", f"*.{GROUP}/*")),
    CopyRule("Template Operator", keys=("templates.v2.stakater.com/*", "templates.stakater.com/strict")),
    CopyRule("kubectl", keys=("kubectl.kubernetes.io/last-applied-configuration", "applyset.kubernetes.io/*")),
    CopyRule(
        "Argo CD",
        keys=(
            *(f"argocd.argoproj.io/{name}" for name in ("tracking-id", "installation-id", "instance")),
            "app.kubernetes.io/instance",
        ),
    ),
    CopyRule(
        "Flux",
        keys=(
            *(f"kustomize.toolkit.fluxcd.io/{name}" for name in ("name", "namespace", "checksum")),
            *(f"helm.toolkit.fluxcd.io/{name}" for name in ("name", "namespace")),
            "resourceset.fluxcd.controlplane.io/*",
            "fluxcd.io/sync-*",
        ),
    ),
    CopyRule("Helm", keys=("meta.helm.sh/*", "app.kubernetes.io/managed-by")),
    CopyRule("kapp", keys=("kapp.k14s.io/*",)),
    CopyRule("Rancher and Fleet", keys=("objectset.rio.cattle.io/*", "field.cattle.io/publicEndpoints")),
    CopyRule("kpt and Config Sync", keys=("config.k8s.io/owning-inventory", "configmanagement.gke.io/*", "configsync.gke.io/*")),
    CopyRule("Tanka and Skaffold", keys=("tanka.dev/environment", "skaffold.dev/run-id")),
    CopyRule("Operator Lifecycle Manager", keys=("olm.owner*", "olm.managed", "operators.coreos.com/*")),
    CopyRule("Velero", keys=("velero.io/backup-name", "velero.io/restore-name")),
    CopyRule("Capsule", keys=(*capsule.MEMBER_LABELS, *capsule.REPLICATION_LABELS, capsule.LEGACY_LABEL)),
    CopyRule("External Secrets Operator", keys=("reconcile.external-secrets.io/*",)),
    CopyRule(
        "Other replication tools",
        keys=(
            *("reflector.v1.k8s.emberstack.com/*", "replicator.v1.mittwald.de/*", "kubed.appscode.com/*"),
            *("generate.kyverno.io/*", "hnc.x-k8s.io/inherited-from"),
        ),
    ),
    CopyRule(
        "cert-manager",
        ("Secret",),
        keys=(
            "controller.cert-manager.io/fao",
            *(f"cert-manager.io/{name}" for name in ("certificate-name", "issuer-*", "common-name", "alt-names", "*-sans")),
            "cert-manager.io/subject-*",
        ),
    ),
    CopyRule(
        "Token",
        ("Secret",),
        _TOKEN,
        keys=("kubernetes.io/service-account.uid", "kubernetes.io/legacy-token-*"),
        fields=("data.token", "data.namespace", 'data["ca.crt"]'),
    ),
    CopyRule(
        "Generated Secrets",
        ("ServiceAccount",),
        fields=("secrets", "imagePullSecrets"),
        entries=("<name>-token-?????", "<name>-dockercfg-?????"),
    ),
    CopyRule("Cluster IPs", ("Service",), _HAS_IP, fields=("spec.clusterIP", "spec.clusterIPs")),
    CopyRule(
        "External addresses",
        ("Service",),
        keys=("cloud.google.com/neg-status", "metallb.*/ip-allocated-from-pool", "metallb.*/loadBalancerIPs"),
        fields=("spec.ports[*].nodePort", "spec.healthCheckNodePort", "spec.loadBalancerIP", "spec.externalIPs"),
    ),
    CopyRule("Endpoints controller", ("Endpoints", "EndpointSlice.discovery.k8s.io"), keys=("endpoints.kubernetes.io/*",)),
    CopyRule(
        "EndpointSlice controller", ("EndpointSlice.discovery.k8s.io",), _SLICED, keys=("endpointslice.kubernetes.io/managed-by",)
    ),
    CopyRule(
        "Load balancer state",
        ("Ingress.networking.k8s.io",),
        keys=tuple(
            f"ingress.kubernetes.io/{name}" for name in ("backends", "*forwarding-rule", "*target-proxy", "url-map", "ssl-cert")
        ),
    ),
    CopyRule(
        "Volume binding",
        ("PersistentVolumeClaim",),
        keys=(
            "pv.kubernetes.io/*",
            *(f"volume.kubernetes.io/{name}" for name in ("selected-node", "storage-provisioner", "storage-resizer")),
            "volume.beta.kubernetes.io/storage-provisioner",
        ),
        fields=("spec.volumeName",),
        sticky=True,
    ),
    CopyRule(
        "Rollout history",
        ("Deployment.apps", "ReplicaSet.apps", "DaemonSet.apps"),
        keys=("deployment.kubernetes.io/*", "deprecated.daemonset.template.generation"),
    ),
    CopyRule(
        "Autoscaled replicas",
        ("Deployment.apps", "ReplicaSet.apps", "StatefulSet.apps", "ReplicationController"),
        _AUTOSCALED,
        fields=("spec.replicas",),
        sticky=True,
    ),
    CopyRule(
        "Autoscaler state",
        ("HorizontalPodAutoscaler.autoscaling",),
        keys=("autoscaling.alpha.kubernetes.io/conditions", "autoscaling.alpha.kubernetes.io/current-metrics"),
    ),
    CopyRule(
        "Job selector",
        ("Job.batch",),
        _GENERATED,
        keys=_JOB_LABELS,
        fields=("spec.selector", *(f'spec.template.metadata.labels["{label}"]' for label in _JOB_LABELS)),
    ),
    CopyRule(
        "Job history",
        ("Job.batch",),
        keys=("batch.kubernetes.io/job-tracking", "batch.kubernetes.io/cronjob-*", "cronjob.kubernetes.io/instantiate"),
    ),
    CopyRule(
        "Pod controllers",
        ("Pod",),
        keys=(
            *("pod-template-hash", "pod-template-generation", "controller-revision-hash", "controller-uid", "job-name"),
            *("batch.kubernetes.io/*", "statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"),
        ),
        fields=("spec.ephemeralContainers",),
    ),
    CopyRule(
        "Pod placement",
        ("Pod",),
        keys=(
            *("topology.kubernetes.io/*", "cni.projectcalico.org/podIP*", "cni.projectcalico.org/containerID"),
            *("k8s.v1.cni.cncf.io/network-status", "k8s.ovn.org/pod-networks"),
        ),
        fields=("spec.nodeName",),
        sticky=True,
    ),
    CopyRule(
        "Token volume",
        ("Pod",),
        fields=("spec.volumes", "spec.containers[*].volumeMounts", "spec.initContainers[*].volumeMounts"),
        entries=("kube-api-access-?????",),
        sticky=True,
    ),
    CopyRule(
        "Lease holder",
        ("Lease.coordination.k8s.io",),
        fields=("spec.holderIdentity", "spec.acquireTime", "spec.renewTime", "spec.leaseTransitions"),
    ),
)


_REQUIRED_KEYS = {
    "kubernetes.io/tls": [{"tls.crt", "tls.key"}],
    "kubernetes.io/dockerconfigjson": [{".dockerconfigjson"}],
    "kubernetes.io/dockercfg": [{".dockercfg"}],
    "kubernetes.io/basic-auth": [{"username"}, {"password"}],
    "kubernetes.io/ssh-auth": [{"ssh-privatekey"}],
    "kubernetes.io/service-account-token": [{"token"}],  # Kubernetes would add it
}
"""A Secret of these types needs one of these sets of keys."""


def with_keys(source: Manifest, keys: Collection[str], renames: Collection[tuple[str, str]] = ()) -> Manifest:
    """A ConfigMap or Secret with only these keys, or with all if none is listed. The type depends on the arguments alone.

    A renamed key replaces a key that has its new name. A choice of keys also removes all annotations, because an operator may
    have saved the other keys in one.
    """
    if not keys and not renames:
        return source
    names = dict(renames)

    def is_copied(key: str) -> bool:
        return (not keys or key in keys) and (key in names or key not in names.values())

    def is_in_copy(key: str) -> bool:
        return key in names.values() or (is_copied(key) and key not in names)

    maps = {
        name: {names.get(key, key): value for key, value in (source.get(name) or {}).items() if is_copied(key)}
        for name in DATA_FIELDS
    }
    kept = {name: value for name, value in (source | maps).items() if name not in maps or value}
    if keys:
        kept["metadata"] = {name: value for name, value in source["metadata"].items() if name != "annotations"}
    valid = any(all(map(is_in_copy, required)) for required in _REQUIRED_KEYS.get(source.get("type", ""), [set()]))
    return kept if valid else kept | {"type": "Opaque"}


def is_helm_release(source: Manifest) -> bool:
    """Whether the object is a release record of Helm. A copy would be a second release in its namespace."""
    return source["kind"] in ("Secret", "ConfigMap") and source["metadata"]["name"].startswith("sh.helm.release.v1.")


def in_every_namespace(source: Manifest) -> bool:
    """Whether the cluster creates an object of this kind and name in each namespace."""
    return (_kind(source), source["metadata"].get("name")) in IN_EVERY_NAMESPACE


def copy_of(manifest: Manifest, selected: frozenset[str] = frozenset()) -> Manifest:
    """The manifest of a copy. `selected` are the label keys of the query; removing them keeps the query from finding copies."""
    copy = manifest
    rules = _rules(manifest)
    for rule in rules:
        for field in rule.fields:
            copy = _without(copy, _steps(field), _entries(rule, manifest))
    metadata = dict(copy["metadata"])
    removed = _pattern(tuple(key for rule in rules for key in rule.keys))
    for place, dropped in (("labels", selected), ("annotations", frozenset[str]())):
        values = metadata.pop(place, None) or {}
        if kept := {key: value for key, value in values.items() if key not in dropped and not removed.match(key)}:
            metadata[place] = kept
    return {**copy, "metadata": metadata}


def sticky_fields(source: Manifest) -> tuple[str, ...]:
    """The paths that `copy_of` changes in this source, and at which an existing copy keeps its values."""
    return tuple(
        field
        for rule in _rules(source)
        if rule.sticky
        for field in rule.fields
        if _without(source, _steps(field), _entries(rule, source)) != source
    )


def _kind(source: Manifest) -> str:
    group = source.get("apiVersion", "").rpartition("/")[0]
    return f"{source.get('kind')}.{group}".removesuffix(".")


def _rules(source: Manifest) -> list[CopyRule]:
    kind = _kind(source)
    return [rule for rule in RULES if (not rule.kinds or kind in rule.kinds) and (rule.when is None or rule.when.test(source))]


def _entries(rule: CopyRule, source: Manifest) -> tuple[str, ...]:
    return tuple(entry.replace("<name>", source["metadata"].get("name", "")) for entry in rule.entries)


@cache
def _steps(field: str) -> tuple[str | int | None, ...]:
    return parse(field).steps


@cache
def _pattern(globs: tuple[str, ...]) -> re.Pattern[str]:
    return re.compile("|".join(map(translate, globs)))


def _without(value: Any, steps: tuple[str | int | None, ...], entries: tuple[str, ...]) -> Any:
    """The value without the field at this path, or without the matching entries of the list there."""
    step, rest = steps[0], steps[1:]
    if step is None and isinstance(value, list):
        return [_without(item, rest, entries) for item in value]
    if not isinstance(value, dict) or step not in value:
        return value
    if rest:
        return {**value, step: _without(value[step], rest, entries)}
    if entries and (kept := list(_other_entries(value[step] or [], entries))):
        return {**value, step: kept}
    return {key: inner for key, inner in value.items() if key != step}


def _other_entries(items: list[Manifest], patterns: tuple[str, ...]) -> Iterator[Manifest]:
    return (item for item in items if not any(fnmatchcase(item.get("name", ""), pattern) for pattern in patterns))
