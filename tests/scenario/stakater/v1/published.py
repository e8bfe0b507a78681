"""Templates that Template Operator's v1 documentation uses often: a NetworkPolicy, a LimitRange and a pull secret."""

import base64
from collections.abc import Sequence
from typing import Any

from tests.support.api import Manifest, ref
from tests.support.templates import TemplateStage

CIDR = "172.17.0.0/16"

CIDR_PARAMETER: Sequence[Manifest] = ({"name": "CIDR_IP", "value": CIDR},)

LIMITS: Sequence[Manifest] = (
    {"name": "DEFAULT_CPU_LIMIT", "value": "1"},
    {"name": "DEFAULT_CPU_REQUESTS", "value": "0.5", "validation": r"^[0-9]*\.?[0-9]+$"},
)

DOCKERCFG = base64.b64encode(b'{"https://index.docker.io/v1/": {"auth": "eDp5"}}').decode()


def deny_cross_traffic(namespace: str | None = None, cidr: str = "${{CIDR_IP}}") -> Manifest:
    """The NetworkPolicy of the first example, as a manifest or as the object in `namespace`."""
    senders: list[Manifest] = [
        {"ipBlock": {"cidr": cidr, "except": ["172.17.1.0/24"]}},
        {"namespaceSelector": {"matchLabels": {"project": "myproject"}}},
        {"podSelector": {"matchLabels": {"role": "frontend"}}},
    ]
    spec = {
        "podSelector": {"matchLabels": {"role": "db"}},
        "policyTypes": ["Ingress", "Egress"],
        "ingress": [{"from": senders, "ports": [{"protocol": "TCP", "port": 6379}]}],
        "egress": [{"to": [{"ipBlock": {"cidr": "10.0.0.0/24"}}], "ports": [{"protocol": "TCP", "port": 5978}]}],
    }
    return ref("networking.k8s.io/v1", "NetworkPolicy", "deny-cross-ns-traffic", namespace) | {"spec": spec}


def limit_range() -> Manifest:
    """The LimitRange that is named after its namespace."""
    cpu = {"default": {"cpu": "${{DEFAULT_CPU_LIMIT}}"}, "defaultRequest": {"cpu": "${{DEFAULT_CPU_REQUESTS}}"}}
    return ref("v1", "LimitRange", "namespace-limit-range-${namespace}") | {"spec": {"limits": [{"type": "Container", **cpu}]}}


def limits_at(namespace: str) -> Manifest:
    """A reference to that LimitRange in a namespace."""
    return ref("v1", "LimitRange", f"namespace-limit-range-{namespace}", namespace)


def limits_of(stage: TemplateStage, namespace: str) -> tuple[Any, Any]:
    """Wait for the LimitRange, and return its limit and its request."""
    (limits,) = stage.there(limits_at(namespace))["spec"]["limits"]
    return limits["default"]["cpu"], limits["defaultRequest"]["cpu"]


def pull_secret(namespace: str | None = None) -> Manifest:
    """The image pull secret, as a manifest or as the object in `namespace`."""
    return ref("v1", "Secret", "docker-pull-secret", namespace) | {
        "type": "kubernetes.io/dockercfg",
        "data": {".dockercfg": DOCKERCFG},
    }
