"""Describes `confirmations.tar.xz`: parents that wait to delete data, an offer and an exception.

Only releases 0.6.0 and 0.7.0 have it, in which a deleted parent could wait for a confirmation. Their commits have the recorder.

| Parent | State |
| --- | --- |
| `edited` | An edit has removed its data. |
| `deleted` | `copyhold apply` has written it and its roles. Only the parent is deleted. |
| `removed` | It is deleted together with the output of `copyhold rbac`, as by `kubectl delete -f`. |
"""

from pathlib import Path

import yaml

from copyhold.apis.reasons import Reason
from copyhold.policy.state.items import records_of
from tests.compatibility.record_data import NAMESPACE
from tests.support.api import Manifest, ref
from tests.support.stage import VERSION

PARENTS = ("edited", "deleted", "removed")

OFFER = ("permit", "offer", "edit", "-n", NAMESPACE, "--to", "user:dana,user:erik", "--approvers", "user:frank")
"""These users have no other permissions. A permit lasts one hour."""

GRANTED, REQUESTED = "granted", "requested"
"""The permits of the offer: dana's is Active, and erik's waits for its review."""


def data(parent: str) -> list[Manifest]:
    """The targets of a parent whose deletion waits: a claim, and a Secret with a `condition`."""
    return [ref("v1", kind, parent, NAMESPACE) for kind in ("PersistentVolumeClaim", "Secret")]


def settings(parent: str) -> Manifest:
    """The target of a parent that is not data."""
    return ref("v1", "ConfigMap", parent, NAMESPACE)


def parent(name: str, *, with_data: bool = True) -> Manifest:
    """The manifest of a parent."""
    claim, secret, config_map = (each | {"metadata": {"name": name}} for each in (*data(name), settings(name)))
    selected = {"namespaceNames": {"include": [NAMESPACE]}}
    volume = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    groups = [selected | {"targets": [config_map | {"data": {"region": "eu"}}]}]
    if with_data:
        once = {"policy": {"condition": "object == null"}, "targets": [secret | {"stringData": {"note": "not a credential"}}]}
        groups += [selected | {"targets": [claim | {"spec": volume}]}, selected | once]
    spec = {"scope": "AllNamespaces", "serviceAccount": {"name": name}, "resources": groups}
    return ref(VERSION, "GlobalTenantResource", name) | {"spec": spec}


def as_file(manifest: Manifest, kubeconfig: Path) -> tuple[str, str]:
    """Write a manifest beside the kubeconfig, and return the option that reads it."""
    path = kubeconfig.with_name("parent.yaml")
    path.write_text(yaml.safe_dump(manifest))
    return "-f", str(path)


def waiting(manifest: Manifest) -> set[str]:
    """The kinds of a parent's targets whose deletion waits for a confirmation."""
    items = manifest["status"].get("processedItems", ())
    return {key.kind for key, record in records_of(items).items() if record.reason == Reason.CONFIRMATION_PENDING}
