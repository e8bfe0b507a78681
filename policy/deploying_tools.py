"""Recognizes which tool has applied an object: Flux, Argo CD, Helm or `copyhold apply`."""

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.argocd import application_of
from copyhold.policy.ssa.entries import entries_of, is_own
from copyhold.policy.ssa.writers import clients
from copyhold.policy.tenancy import labels_of

FIELD_MANAGER = "kubectl"
"""Users can then alternate between both commands. Only for this name does the server update kubectl's annotation."""


ARGO_CD = "Argo CD"


_FLUX_LABELS = {"kustomize.toolkit.fluxcd.io/name", "helm.toolkit.fluxcd.io/name"}


_TOOLS = {
    "kustomize-controller": "Flux",
    "helm-controller": "Flux",
    "argocd-controller": ARGO_CD,
    "argocd-application-controller": ARGO_CD,
    "helm": "Helm",
}


def deploying_tool(live: Manifest) -> str:
    """The name of the tool that would undo a change of the object, or an empty string."""
    if application_of(live)[1]:
        return ARGO_CD
    managers = [entry.get("manager", "") for entry in clients(live)]
    annotations = live["metadata"].get("annotations") or {}
    if labels_of(live).keys() & _FLUX_LABELS:
        return "Flux"
    if "meta.helm.sh/release-name" in annotations:  # other programs than helm, such as Terraform, have their own field manager
        return "Helm"
    if live.get("kind") == "Namespace" and "helm.sh/hook" not in annotations:
        # `--create-namespace` has created it. It is in no release, so Helm would undo nothing.
        managers = [name for name in managers if name not in ("helm", "helm-controller")]
    return next((_TOOLS[name] for name in managers if name in _TOOLS), "")


def is_shared_with_argo_cd(live: Manifest) -> bool:
    """Whether both the command and Argo CD have applied the spec on the server. A commit then cannot remove a shared field."""
    appliers = [each for each in entries_of(live) if each.get("operation") == "Apply" and "f:spec" in each.get("fieldsV1", ())]
    return any(map(is_entry_of_command, appliers)) and any(_TOOLS.get(each.get("manager", "")) == ARGO_CD for each in appliers)


def is_entry_of_command(entry: Manifest) -> bool:
    """Whether `copyhold apply` has written this entry of managedFields."""
    return is_own(entry, FIELD_MANAGER)
