"""Finds the scope of each rendered kind, from discovery or from a CRD among the same manifests."""

from collections.abc import Sequence
from dataclasses import field

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.dryrun.folder import declared_kinds
from copyhold.manager.kube.interfaces import ClusterReader, Resource

DEFINITION = "CustomResourceDefinition"


@value_class
class Kinds:
    """The served kinds of some manifests, and those that their own CustomResourceDefinitions will add."""

    served: dict[tuple[str, str], Resource] = field(default_factory=dict)
    coming: dict[tuple[str, str], Resource] = field(default_factory=dict)

    def find(self, ref: Ref) -> Resource:
        """The API resource of the object's kind."""
        kind = ref.api_version, ref.kind
        return self.served[kind] if kind in self.served else self.coming[kind]

    def is_coming(self, ref: Ref) -> bool:
        """Whether the kind is not served yet, because its CRD is in the same snapshot."""
        return (ref.api_version, ref.kind) in self.coming


async def kinds_of(reader: ClusterReader, manifests: Sequence[Manifest]) -> Kinds:
    """Look up the kinds. Raises Blocked(KindUnknown) if one is neither served nor defined by a CRD among these manifests."""
    found = Kinds()
    for kind in dict.fromkeys((one["apiVersion"], one["kind"]) for one in manifests):
        try:
            found.served[kind] = await reader.resource(*kind)
        except Blocked as problem:
            defined = _kinds_from_crds(manifests)
            if problem.reason != Reason.KIND_UNKNOWN or kind not in defined:
                raise
            found.coming[kind] = defined[kind]
    return found


def _kinds_from_crds(manifests: Sequence[Manifest]) -> dict[tuple[str, str], Resource]:
    definitions = [one for one in manifests if one["kind"] == DEFINITION]
    try:
        return {(resource.api_version, resource.kind): resource for resource in declared_kinds(definitions)}
    except (AttributeError, TypeError) as error:
        raise Invalid(Reason.INVALID, f"{DEFINITION}: spec is invalid: see `kubectl explain crd.spec`") from error
