"""Draws three manifests of one object from optional features: the old one, the new one, and a later edit.

The features avoid the edits that server-side apply cannot make even for a single field manager, such as the change from
a Deployment's default strategy to `Recreate`. `test_pairs.py` checks that.
"""

from functools import reduce
from random import Random
from typing import NamedTuple

from tests.support.api import Manifest, ref
from tests.support.stage import RBAC


class Triple(NamedTuple):
    """The successive manifests of one object."""

    old: Manifest
    new: Manifest
    later: Manifest


def merged(base, addition):
    """Merge maps by key, and lists by the `name` of their items."""
    if isinstance(base, dict):
        return base | {key: merged(base.get(key), value) for key, value in addition.items()}
    if isinstance(base, list):
        return list(merged(_by_name(base), _by_name(addition)).values())
    return addition


def _by_name(items):
    return {item["name"]: item for item in items}


def _either(path, *values):
    """A feature is a list of alternative fragments. `*` in the path is the container `main`."""
    for key in reversed(path.split(".")):
        values = [[{"name": "main"} | value] if key == "*" else {key: value} for value in values]
    return values


def _maybe(path, *values):
    return [{}, *_either(path, *values)]


def _pod(path):
    main = f"{path}.containers.*"
    return [
        _either(f"{main}.image", "web:1", "web:2"),
        _maybe(f"{main}.livenessProbe", {"httpGet": {"port": 8080}}),
        _maybe(f"{main}.readinessProbe", {"httpGet": {"path": "/ready", "port": 8080}}, {"exec": {"command": ["true"]}}),
        _maybe(f"{main}.env", [{"name": "ID", "value": "1"}], [{"name": "ID", "valueFrom": {"fieldRef": OWN_NAME}}]),
        _maybe(f"{main}.ports", [{"name": "http", "containerPort": 8080}], [{"name": "http", "containerPort": 9090}]),
        _maybe(f"{main}.resources.limits", {"cpu": "1", "memory": "1Gi"}, {"memory": "2Gi"}),
        _maybe(f"{path}.containers", [{"name": "debug", "image": "debug:1"}]),
        _maybe(f"{path}.hostNetwork", True),
        _maybe(f"{path}.volumes", [{"name": "files", "emptyDir": {}}], [{"name": "files", "configMap": {"name": "files"}}]),
    ]


def _deployment(*features):
    selection = [_either("spec.selector.matchLabels", APP), _either("spec.template.metadata.labels", APP)]
    return "apps/v1", "Deployment", [*selection, *_pod("spec.template.spec"), *features]


def _users(*names):
    """The server adds `apiGroup` to each subject."""
    return [{"kind": "User", "name": name} for name in names]


def _rules(*verbs):
    return [{"apiGroups": [""], "resources": ["pods"], "verbs": list(verbs)}]


APP = {"app": "web"}
OWN_NAME = {"fieldPath": "metadata.name"}
ROLLING = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 2, "maxUnavailable": 1}}
BACKEND = {"service": {"name": "web", "port": {"number": 80}}}
ROUTES = {"paths": [{"path": "/", "pathType": "Prefix", "backend": BACKEND}]}
METADATA = [_maybe("metadata.labels.team", "red", "blue"), _maybe("metadata.annotations.contact", "alice")]

ALWAYS = {
    "settings": ("v1", "ConfigMap", [_either("data.a", "1", "2"), _maybe("data.b", "1"), _maybe("binaryData.c", "YQ==")]),
    "keys": (
        "v1",
        "Secret",
        [
            [*_either("data.ca", "YQ==", "Yg=="), *_either("stringData.ca", "a")],
            _maybe("data.key", "Yw=="),
            _maybe("stringData.password", "d"),
        ],
    ),
    "web": _deployment(_maybe("spec.strategy", ROLLING)),
    "front": (
        "v1",
        "Service",
        [
            _either("spec.selector", APP, APP | {"track": "stable"}),
            _either("spec.ports", [{"name": "http", "port": 80}], [{"name": "http", "port": 81, "targetPort": 8080}]),
            _maybe("spec.ports", [{"name": "metrics", "port": 9090}]),
            _maybe("spec", {"type": "ClusterIP"}, {"type": "NodePort"}, {"type": "NodePort", "externalTrafficPolicy": "Local"}),
            _maybe("spec.sessionAffinity", "ClientIP"),
        ],
    ),
    "traffic": (
        "networking.k8s.io/v1",
        "NetworkPolicy",
        [
            _either("spec.podSelector", {}, {"matchLabels": APP}),
            _either("spec.policyTypes", ["Ingress", "Egress"]),
            _maybe("spec.ingress", [{}]),
            _maybe("spec.egress", [{"ports": [{"port": 80}]}], [{"ports": [{"port": 443}]}]),
        ],
    ),
    "team": (
        f"{RBAC}/v1",
        "RoleBinding",
        [
            _either("roleRef", {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}),
            _either("subjects", _users("alice"), _users("bob"), _users("alice", "carol")),
        ],
    ),
    "data": (
        "v1",
        "PersistentVolumeClaim",
        [
            _either("spec", {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}),
            _maybe("spec.volumeMode", "Filesystem"),
        ],
    ),
}
"""By the name of the object: its API version, kind and features."""

SOMETIMES = {
    "worker": _deployment(_either("spec.strategy", ROLLING, {"type": "Recreate"}), _maybe("spec.replicas", 2)),
    "reader": (f"{RBAC}/v1", "Role", [_maybe("rules", _rules("get"), _rules("list", "delete"))]),
    "nightly": (
        "batch/v1",
        "CronJob",
        [
            _either("spec.schedule", "0 1 * * *", "0 2 * * *"),
            _maybe("spec.suspend", True),
            _either("spec.jobTemplate.spec.template.spec.restartPolicy", "Never", "OnFailure"),
            *_pod("spec.jobTemplate.spec.template.spec"),
        ],
    ),
    "quota": ("v1", "ResourceQuota", [_either("spec.hard.pods", "5", "9"), _maybe("spec.hard.cpu", "2")]),
    "budget": (
        "policy/v1",
        "PodDisruptionBudget",
        [_either("spec.selector.matchLabels", APP), _either("spec", {"minAvailable": 1}, {"maxUnavailable": 1})],
    ),
    "site": (
        "networking.k8s.io/v1",
        "Ingress",
        [
            _either("spec", {"defaultBackend": BACKEND}, {"rules": [{"host": "a.example.com", "http": ROUTES}]}),
            _maybe("spec.tls", [{"secretName": "keys"}]),
        ],
    ),
}

BUDGET = 10
"""The number of targets that can leave a parent without a confirmation."""


def draw(seed):
    """The triples of one parent, by the name of the object."""
    random = Random(seed)
    further = random.sample(list(SOMETIMES.items()), BUDGET - len(ALWAYS))
    return {name: _triple(random, name, *row) for name, row in [*ALWAYS.items(), *further]}


def _triple(random, name, api_version, kind, features):
    def manifest():
        return reduce(merged, map(random.choice, [*METADATA, *features]), ref(api_version, kind, name))

    return Triple(manifest(), manifest(), manifest())
