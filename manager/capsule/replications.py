"""Finds Capsule's replications in files or in a cluster, and converts them to a list of manifests."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace

from apis import capsule
from apis.intent import Identity
from apis.kind import Kind, Parent
from apis.meta import Manifest, Ref
from apis.problems import Gone, Invalid
from apis.reasons import Reason
from apis.suggest import closest, correction
from manager.controller.handlers import resource_of
from manager.dryrun.builtin_kinds import plural
from manager.dryrun.manifests import Found
from manager.kube.interfaces import ClusterReader, Resource
from manager.render.pool import Renderer
from policy.capsule.convert import Conversion, convert
from policy.capsule.hand_over import as_written
from policy.capsule.model import KINDS
from policy.capsule.rbac import needed_verbs, permissions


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
    metadata = dict(zip(("name", "namespace"), reversed(parts), strict=False))
    return Parent(kind, {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata})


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


@dataclass(slots=True)
class Imported:
    """The result of an import. Each message names the file, the object and the field."""

    documents: list[Manifest] = field(default_factory=list)
    rbac: list[Manifest] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)


async def import_all(
    found: Sequence[Found], account: Identity | None, renderer: Renderer, served: Sequence[Resource] = ()
) -> Imported:
    """Convert the replications, and keep the other objects. With the `served` kinds, also build the RBAC objects."""
    result, known = Imported(), {Ref.of(item.manifest).key for item in found}
    for item in found:
        ref = Ref.of(item.manifest)
        if (kind := _meant_kind(ref)) is None:
            result.documents.append(item.manifest)
            continue
        conversion = Conversion(Parent(kind, item.manifest))
        if (ref.api_version, ref.kind) == (kind.api_version, kind.kind):
            conversion = await checked_conversion(conversion.replication, account, renderer)
        else:
            hint = correction((ref.api_version, ref.kind), (kind.api_version, kind.kind))
            conversion.errors.append(f"Capsule has no {ref.api_version} {ref.kind}: {hint}")
        if served and kind.namespaced and not ref.namespace:
            conversion.errors.append("metadata.namespace: is not set, but the RBAC objects need it: add it")
        objects, warnings = _rbac(conversion, served) if served and not conversion.errors else ([], [])
        result.rbac += [one for one in objects if Ref.of(one).key not in known]
        known.update(Ref.of(one).key for one in objects)
        title = ": ".join(filter(None, (item.where, str(conversion.replication))))
        result.documents.append(conversion.manifest)
        result.warnings += [f"{title}: {message}" for message in dict.fromkeys(conversion.warnings + warnings)]
        result.errors += [f"{title}: {message}" for message in dict.fromkeys(conversion.errors)]
    if result.documents == [item.manifest for item in found]:
        result.warnings.append(f"found no GlobalTenantResource or TenantResource of {capsule.API_VERSION}")
    return result


def _meant_kind(ref: Ref) -> Kind | None:
    """The kind of replication that an object is or resembles. A misspelt one must not pass as another document."""
    name = ref.kind if ref.kind in KINDS else closest(ref.kind, KINDS)
    return KINDS[name] if name and ("capsule" in ref.api_version.lower() or closest(ref.group, [capsule.GROUP])) else None


def _rbac(conversion: Conversion, served: Iterable[Resource]) -> tuple[list[Manifest], list[str]]:
    plurals = {(one.group, one.kind): one.plural for one in served}
    guessed = {kind: plural(kind[1]) for kind in needed_verbs(conversion) if kind not in plurals}
    objects, warnings = permissions(conversion, plurals | guessed)
    remedy = "check the ClusterRole, or add the CRD"
    return objects, warnings + [
        f"spec.resources: assuming that {kind[1]} has the plural {name}: {remedy}" for kind, name in guessed.items()
    ]
