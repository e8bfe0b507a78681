"""How `copyhold apply` shares an object with kubectl and with GitOps tools."""

from functools import reduce

from apis.meta import Manifest
from policy.kube.argocd import application_of
from policy.ssa.entries import Entries, entries_of, granted, part_of
from policy.ssa.field_sets import ANNOTATIONS, Field, as_tree, fields_of
from policy.ssa.payload import LAST_APPLIED, SERVER_SET
from policy.ssa.reapply import reapplied
from policy.ssa.writers import clients

FIELD_MANAGER = "kubectl"
"""Users can then alternate between both commands. Only for this name does the server update kubectl's annotation."""

_CLIENT_SIDE = "kubectl-client-side-apply"
_ANNOTATION = frozenset({(*ANNOTATIONS, f"f:{LAST_APPLIED}")})
_TOOLS = {
    "kustomize-controller": "Flux",
    "helm-controller": "Flux",
    "argocd-controller": "Argo CD",
    "argocd-application-controller": "Argo CD",
    "helm": "Helm",
}


def deploying_tool(live: Manifest) -> str:
    """The name of the tool that would undo a change of the object, or an empty string."""
    if application_of(live)[1]:
        return "Argo CD"
    managers = [entry.get("manager", "") for entry in clients(live)]
    annotations = live["metadata"].get("annotations") or {}
    if live.get("kind") == "Namespace" and not annotations.keys() & {"meta.helm.sh/release-name", "helm.sh/hook"}:
        # `--create-namespace` has created it. It is in no release, so Helm would undo nothing.
        managers = [name for name in managers if name not in ("helm", "helm-controller")]
    return next((_TOOLS[name] for name in managers if name in _TOOLS), "")


def as_applied(manifest: Manifest) -> Manifest:
    """The manifest without the fields that `kubectl get` adds."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name not in SERVER_SET}
    return {name: value for name, value in manifest.items() if name != "status"} | {"metadata": metadata}


def entries_before_apply(live: Manifest, manifest: Manifest) -> Entries | None:
    """The managedFields with which a server-side apply removes the fields that `plan` predicts. None if it does so already."""
    result = reapplied(live, manifest)
    own = {"manager": FIELD_MANAGER, "operation": "Apply", "apiVersion": manifest["apiVersion"]}
    others = [each for each in clients(live) if (each.get("manager"), each.get("operation")) != (FIELD_MANAGER, "Apply")]
    entries = []
    taken = frozenset[Field]()
    for entry in entries_of(live):
        fields = fields_of(entry) if entry in others else frozenset()
        if entry.get("manager") == _CLIENT_SIDE:
            moved = fields
        else:
            moved = frozenset(field for field in fields if _has(live, field) and not _has(result, field))
        taken |= moved
        if not moved:
            entries.append(entry)
        elif moved != fields:
            entries.append(entry | {"fieldsV1": as_tree(fields - moved)})
    if not taken:
        return None
    # As in kubectl's own migration, another field manager keeps the annotation for a later client-side apply.
    entries = granted(entries, own | {"manager": "kubectl-last-applied"}, as_tree(taken & _ANNOTATION))
    return granted(entries, own, as_tree(taken - _ANNOTATION))


def _has(manifest: Manifest, field: Field) -> bool:
    return reduce(part_of, field, manifest) is not None
