"""What a copy inherits from its source, for metadata and fields that only a complete cluster would write."""

from copy import deepcopy
from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.copies import copy_of, sticky_fields, with_keys


def source(kind: str, metadata: Manifest | None = None, **fields: Any) -> Manifest:
    """An object named `web`. `kind` has the form `Job.batch`."""
    name, _, group = kind.partition(".")
    return {
        "apiVersion": f"{group}/v1".removeprefix("/"),
        "kind": name,
        "metadata": {"name": "web", **(metadata or {})},
        **fields,
    }


def inherited(kind: str, key: str) -> bool:
    """Whether a copy has this label and annotation of its source."""
    original = source(kind, {"labels": {key: "x"}, "annotations": {key: "x"}})
    copy = copy_of(original)
    assert copy in (original, source(kind))
    return copy == original


@pytest.mark.parametrize(
    ("kind", "key"),
    [
        ("ConfigMap", "argocd.argoproj.io/tracking-id"),
        ("ConfigMap", "app.kubernetes.io/instance"),
        ("ConfigMap", "kustomize.toolkit.fluxcd.io/name"),
        ("ConfigMap", "helm.toolkit.fluxcd.io/namespace"),
        ("ConfigMap", "meta.helm.sh/release-name"),
        ("ConfigMap", "app.kubernetes.io/managed-by"),
        ("ConfigMap", "kapp.k14s.io/original"),
        ("ConfigMap", "applyset.kubernetes.io/part-of"),
        ("ConfigMap", "templates.v2.stakater.com/instance-uid"),
        ("Widget.example.org", "objectset.rio.cattle.io/hash"),
        ("Secret", "cert-manager.io/certificate-name"),
        ("Secret", "reconcile.external-secrets.io/created-by"),
        ("Secret", "reflector.v1.k8s.emberstack.com/reflection-auto-enabled"),
        ("Service", "cloud.google.com/neg-status"),
        ("Endpoints", "endpoints.kubernetes.io/managed-by"),
        ("Ingress.networking.k8s.io", "ingress.kubernetes.io/https-forwarding-rule"),
        ("PersistentVolumeClaim", "pv.kubernetes.io/bind-completed"),
        ("PersistentVolumeClaim", "volume.kubernetes.io/selected-node"),
        ("Deployment.apps", "deployment.kubernetes.io/revision"),
        ("DaemonSet.apps", "deprecated.daemonset.template.generation"),
        ("Job.batch", "batch.kubernetes.io/controller-uid"),
        ("Pod", "pod-template-hash"),
    ],
)
def test_tracking_metadata_and_controller_state_are_removed(kind: str, key: str) -> None:
    assert not inherited(kind, key)


@pytest.mark.parametrize(
    ("kind", "key"),
    [
        ("ConfigMap", "app.kubernetes.io/name"),
        ("ConfigMap", "argocd.argoproj.io/sync-options"),
        ("ConfigMap", "kustomize.toolkit.fluxcd.io/prune"),
        ("ConfigMap", "job-name"),
        ("Secret", "argocd.argoproj.io/secret-type"),
        ("Secret", "cert-manager.io/allow-direct-injection"),
        ("Service", "cloud.google.com/neg"),
        ("Ingress.networking.k8s.io", "cert-manager.io/issuer-kind"),
        ("Ingress.networking.k8s.io", "ingress.kubernetes.io/ssl-redirect"),
        ("PersistentVolumeClaim", "volume.beta.kubernetes.io/storage-class"),
    ],
)
def test_settings_for_the_same_tools_are_kept(kind: str, key: str) -> None:
    """A user wrote these settings, and they mean the same on a copy."""
    assert inherited(kind, key)


def names(*words: str) -> list[Manifest]:
    """A list of references."""
    return [{"name": word} for word in words]


def scaled_by(manager: str) -> Manifest:
    """A Deployment whose replicas this field manager set through the scale subresource."""
    return source("Deployment.apps", {"managedFields": [{"manager": manager, "subresource": "scale"}]}, spec={"replicas": 7})


TOKEN = {"type": "kubernetes.io/service-account-token"}
ACCOUNT = {"kubernetes.io/service-account.name": "builder"}
DUAL = {"ipFamilies": ["IPv6", "IPv4"], "ipFamilyPolicy": "RequireDualStack"}
SLICE = "EndpointSlice.discovery.k8s.io"
SLICER = "endpointslice.kubernetes.io/managed-by"


@pytest.mark.parametrize(
    ("original", "copy", "sticky"),
    [
        pytest.param(
            source("Service", spec=DUAL | {"clusterIP": "fd00::1", "clusterIPs": ["fd00::1", "10.0.0.1"]}),
            source("Service", spec=DUAL),
            (),
            id="a dual-stack Service",
        ),
        pytest.param(
            source("Service", spec={"loadBalancerIP": "192.0.2.1", "externalIPs": ["192.0.2.2"], "ports": [{"nodePort": 1}]}),
            source("Service", spec={"ports": [{}]}),
            (),
            id="addresses that only one Service can have",
        ),
        pytest.param(
            source(
                "ServiceAccount", secrets=names("web-token-x7k2p", "git-token"), imagePullSecrets=names("web-dockercfg-x7k2p")
            ),
            source("ServiceAccount", secrets=names("git-token")),
            (),
            id="generated Secrets of a ServiceAccount",
        ),
        pytest.param(
            source(
                "Secret",
                {"annotations": ACCOUNT | {"kubernetes.io/service-account.uid": "u"}},
                data={"token": "", "ca.crt": "", "namespace": "", "extra": ""},
                **TOKEN,
            ),
            source("Secret", {"annotations": ACCOUNT}, data={"extra": ""}, **TOKEN),
            (),
            id="a token",
        ),
        pytest.param(
            source("Pod", {"generateName": "we"}, spec={"ephemeralContainers": names("debug"), "volumes": names("cache")}),
            source("Pod", spec={"volumes": names("cache")}),
            (),
            id="a Pod that is being debugged",
        ),
        pytest.param(
            source("PersistentVolumeClaim", spec={"volumeName": "pv", "storageClassName": "ssd"}),
            source("PersistentVolumeClaim", spec={"storageClassName": "ssd"}),
            ("spec.volumeName",),
            id="a bound claim",
        ),
        pytest.param(
            scaled_by("kube-controller-manager"), source("Deployment.apps", spec={}), ("spec.replicas",), id="autoscaled"
        ),
        pytest.param(scaled_by("kubectl"), source("Deployment.apps", spec={"replicas": 7}), (), id="scaled by a user"),
        pytest.param(source(SLICE, {"labels": {SLICER: "endpointslice-controller.k8s.io"}}), source(SLICE), (), id="a slice"),
    ],
)
def test_fields_that_belong_to_the_source_are_removed(original: Manifest, copy: Manifest, sticky: tuple[str, ...]) -> None:
    before = deepcopy(original)
    assert (copy_of(original), sticky_fields(original), original) == (copy, sticky, before)


@pytest.mark.parametrize(
    "original",
    [
        pytest.param(source("Service", spec={"clusterIP": "None", "clusterIPs": ["None"]}), id="a headless Service"),
        pytest.param(source("Service.example.org", spec={"clusterIP": "10.0.0.1"}), id="a custom kind with a built-in name"),
        pytest.param(source("Secret", type="Opaque", data={"token": "", "ca.crt": ""}, immutable=True), id="an opaque Secret"),
        pytest.param(source("Job.batch", spec={"manualSelector": True, "selector": {}}), id="a Job with its own selector"),
        pytest.param(source(SLICE, {"labels": {SLICER: "staff"}}), id="a slice that a user manages"),
    ],
)
def test_fields_that_a_user_chose_are_kept(original: Manifest) -> None:
    assert copy_of(original) == original


@pytest.mark.parametrize(
    ("type_", "keys", "copied"),
    [
        ("kubernetes.io/tls", ["ca.crt"], "Opaque"),
        ("kubernetes.io/tls", ["ca.crt", "tls.crt"], "Opaque"),
        ("kubernetes.io/tls", ["tls.crt", "tls.key"], "kubernetes.io/tls"),
        ("kubernetes.io/basic-auth", ["password"], "kubernetes.io/basic-auth"),
        ("kubernetes.io/dockerconfigjson", ["ca.crt"], "Opaque"),
        ("kubernetes.io/service-account-token", ["ca.crt"], "Opaque"),
        ("example.org/own", ["ca.crt"], "example.org/own"),
    ],
)
def test_a_secret_with_fewer_keys_keeps_its_type_if_that_is_valid(type_, keys, copied):
    """A token Secret would get a new token, so it becomes Opaque too."""
    data = dict.fromkeys(("ca.crt", "tls.crt", "tls.key", "password", "token"), "eA==")
    copy = copy_of(with_keys(source("Secret", type=type_, data=data), keys))
    assert (copy["type"], list(copy["data"])) == (copied, keys)


@pytest.mark.parametrize(
    ("keys", "renames", "type_", "data"),
    [
        ((), {"ca.crt": "root.pem"}, "kubernetes.io/tls", {"tls.crt": "c", "tls.key": "k", "root.pem": "a"}),
        ((), {"tls.crt": "cert.pem"}, "Opaque", {"cert.pem": "c", "tls.key": "k", "ca.crt": "a"}),
        (("tls.crt",), {"tls.crt": "cert.pem"}, "Opaque", {"cert.pem": "c"}),
        ((), {"ca.crt": "tls.crt"}, "kubernetes.io/tls", {"tls.crt": "a", "tls.key": "k"}),
        ((), {"ca.crt": "tls.crt", "tls.crt": "ca.crt"}, "kubernetes.io/tls", {"tls.crt": "a", "tls.key": "k", "ca.crt": "c"}),
    ],
)
def test_keys_are_selected_and_then_renamed(keys, renames, type_, data):
    secret = source("Secret", type="kubernetes.io/tls", data={"tls.crt": "c", "tls.key": "k", "ca.crt": "a"})
    copy = with_keys(secret, keys, renames.items())
    assert (copy["type"], copy["data"]) == (type_, data)


@pytest.mark.parametrize("kind", ["Secret", "ConfigMap"])
@pytest.mark.parametrize(
    ("keys", "renames", "inherits"),
    [(["ca.crt"], {}, False), (["ca.crt", "tls.key"], {"ca.crt": "root.pem"}, False), ([], {"ca.crt": "root.pem"}, True)],
)
def test_a_copy_with_keys_inherits_no_annotation(kind, keys, renames, inherits):
    """Operators save the whole object in an annotation, such as banzaicloud.com/last-applied."""
    metadata = {"labels": {"app": "web"}, "annotations": {"example.org/last-applied": '{"tls.key": "k"}'}}
    original = source(kind, metadata, data={"ca.crt": "a", "tls.key": "k"})
    copy = copy_of(with_keys(original, keys, renames.items()))
    assert ("annotations" in copy["metadata"], copy["metadata"]["labels"]) == (inherits, {"app": "web"})
    assert "annotations" in original["metadata"]
