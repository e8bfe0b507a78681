"""Leaves out the owner references that Kubernetes cannot resolve. It would delete such a target in another namespace."""

from dataclasses import replace

from copyhold.apis.intent import Group
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid
from copyhold.manager.kube.interfaces import Cluster
from copyhold.policy.render.documents import check_document
from copyhold.policy.ssa.references import refers_to, without_reference
from copyhold.policy.wording.lists import some

LEFT_OUT = (
    "the reference to the owner is left out of {}, because Kubernetes allows it only in the owner's namespace: "
    "remove it, or omit kopf.adopt(); Copyhold prunes a target without it"
)


async def resolvable(cluster: Cluster, groups: tuple[Group, ...], owner: Manifest) -> tuple[tuple[Group, ...], list[str]]:
    """The groups without these references, and the warning about them. `owner` is its metadata. Raises Unavailable."""
    namespace, uid = owner.get("namespace"), owner["uid"]
    result, places = [], []
    for group in groups:
        targets = list(group.rendered)
        for at, target in enumerate(targets):
            if namespace and refers_to(target, uid) and await _is_outside(cluster, target, namespace):
                targets[at] = without_reference(target, uid)
                places.append(f"{group.place}.targets[{at}]")
        result.append(replace(group, rendered=tuple(targets)))
    return tuple(result), [LEFT_OUT.format(some(places))] if places else []


async def _is_outside(cluster: Cluster, target: Manifest, namespace: str) -> bool:
    try:
        ref = check_document(target, "")
        return ref.namespace != namespace or not (await cluster.resource(ref.api_version, ref.kind)).namespaced
    except Blocked, Invalid:  # the planner reports it, and does not apply the target
        return False
