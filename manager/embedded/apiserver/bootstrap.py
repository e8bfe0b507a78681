"""Creates the objects of a new cluster: the system namespaces, the default roles and the API server's Service."""

from collections.abc import Iterator
from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.meta.attributes import MASTERS, User
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.storage.target import RequestOptions, Target

SERVER = User("system:apiserver", groups=(MASTERS,))
NAMESPACES = ("default", "kube-system", "kube-public", "kube-node-lease")


def bootstrap(server: ApiServer, port: int) -> None:
    """Create the missing objects. Existing objects, such as roles that an administrator changed, are not modified."""
    options = RequestOptions(SERVER, manager="kube-apiserver")
    for manifest in _objects(port):
        group, _, version = manifest["apiVersion"].rpartition("/")
        served = server.registry.of_kind(group, version, manifest["kind"])
        if served is None:  # this kind is not served
            continue
        metadata = manifest["metadata"]
        target = Target(served, metadata.get("namespace", ""))
        if server.store.get(replace(target, name=metadata["name"]).key) is None:
            server.verbs.create(target, manifest, options)


def _objects(port: int) -> Iterator[Manifest]:
    for name in NAMESPACES:
        yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
    # The namespaces come first, because these objects are in them.
    yield from openapi.bootstrap()
    yield {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {
            "name": "kubernetes",
            "namespace": "default",
            "labels": {"component": "apiserver", "provider": "kubernetes"},
        },
        "spec": {
            "type": "ClusterIP",
            "clusterIP": "10.0.0.1",
            "ipFamilyPolicy": "SingleStack",
            "ports": [{"name": "https", "port": 443, "protocol": "TCP", "targetPort": port}],
        },
    }
