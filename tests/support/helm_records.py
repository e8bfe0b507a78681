"""The objects by which Helm knows a release, without running Helm."""

import gzip
import json
from base64 import b64encode

import yaml

from tests.support.api import Manifest, ref


def in_release(manifest: Manifest) -> Manifest:
    """The object with the annotations of the release `app` in its namespace."""
    metadata = manifest["metadata"]
    annotations = {"meta.helm.sh/release-name": "app", "meta.helm.sh/release-namespace": metadata["namespace"]}
    return manifest | {"metadata": metadata | {"annotations": annotations}}


def revision(namespace: str, number: int, status: str, *objects: Manifest) -> Manifest:
    """The record of that release, as Helm's storage driver for Secrets writes it."""
    release = b64encode(gzip.compress(json.dumps({"manifest": yaml.safe_dump_all(objects)}).encode())).decode()
    manifest = ref("v1", "Secret", f"sh.helm.release.v1.app.v{number}", namespace) | {"stringData": {"release": release}}
    manifest["metadata"]["labels"] = {"owner": "helm", "name": "app", "status": status, "version": str(number)}
    return manifest
