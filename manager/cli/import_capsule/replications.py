"""Finds Capsule's replications in a cluster, and checks their conversion."""

from dataclasses import replace

from copyhold.apis import capsule
from copyhold.apis.intent import Identity
from copyhold.apis.kind import Kind, Parent
from copyhold.apis.problems import Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.controller.handlers import resource_of
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.render.pool import Renderer
from copyhold.policy.capsule.convert import Conversion, convert
from copyhold.policy.capsule.hand_over import as_written
from copyhold.policy.capsule.model import KINDS


async def list_replications(reader: ClusterReader, namespace: str = "") -> list[Parent]:
    """All replications of a cluster, or the TenantResources of one namespace. Raises Invalid if Capsule is not installed."""
    listings = []
    for kind in (kind for kind in KINDS.values() if kind.namespaced or not namespace):
        try:
            listings.append([Parent(kind, item) for item in (await reader.list(resource_of(kind), namespace)).items])
        except Gone:  # a kind that is not served has no objects
            continue
    if not listings:
        remedy = "check --context, or pass the manifests with -f"
        raise Invalid(Reason.KIND_UNKNOWN, f"the cluster does not serve the replications of {capsule.API_VERSION}: {remedy}")
    return [replication for listing in listings for replication in listing]


def named(text: str, namespace: str) -> Parent:
    """A replication that has only the kind, namespace and name of an argument. Raises Invalid."""
    word, *parts = text.split("/")
    kind = next((kind for kind in KINDS.values() if kind.is_called(word)), None)
    if kind is not None and kind.namespaced and len(parts) == 1:
        parts.insert(0, namespace)
    if kind is None or len(parts) != 1 + kind.namespaced or not all(parts):
        raise Invalid(Reason.INVALID, f"{text}: names no replication: write gtr/NAME or tr/NAMESPACE/NAME")
    return Parent.named(kind, parts[0], parts[-1])


async def read(reader: ClusterReader, parent: Parent, kind: Kind | None = None) -> Parent | None:
    """The current version of a parent, or the object of another `kind` with the same name."""
    found = await reader.get(resource_of(kind or parent.kind), parent.namespace, parent.name)
    return None if found is None else Parent(kind or parent.kind, found)


def missing(replication: Parent) -> Gone:
    """The error for a named replication that does not exist."""
    return Gone(f"Capsule's {replication} does not exist: list the names with `kubectl get {replication.kind.crd_name} -A`")


async def checked_conversion(replication: Parent, account: Identity | None, renderer: Renderer) -> Conversion:
    """Convert a replication, and compile its templates and conditions."""
    conversion = convert(as_written(replication), account)
    if conversion.errors:
        return conversion
    problems = await renderer.check(conversion.parent.intent().groups)
    return replace(conversion, errors=[conversion.located(str(problem)) for problem in problems])
