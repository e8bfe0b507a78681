"""The WriteOptions for the targets of a v1 or legacy instance: their owner reference, and which drift is ignored."""

from copyhold.apis.intent import Family, WriteOptions
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.stakater import LEGACY, VERSION
from copyhold.policy.ssa.retention import Retention, retention_of

IGNORED = "multi-tenant-operator/ignore-resource-updates"
"""The label of a manifest whose target may be edited by others; its value does not matter."""

_COUNTERPART = {
    "Template": "Template",
    "TemplateInstance": "TemplateInstance",
    "ClusterTemplateInstance": "TemplateGroupInstance",
}
"""The legacy kind for each v1 kind. A v1 owner replaces a legacy owner of the same name as an object's controller."""


def write_options(
    manifest: Manifest, parent: Parent, template: Manifest, *, cluster_scoped: bool, retain: bool = True
) -> WriteOptions:
    """The write options for one document of this parent and Template.

    With `retain`, a field that is no longer rendered is kept, except in the cases of `policy.ssa.dropped`. A ServiceAccount is
    never repaired, because other controllers keep adding to it. A target with the label `IGNORED` is not repaired either, but
    every edit of the Template or the instance applies it again.
    """
    labels = (manifest.get("metadata") or {}).get("labels") or {}
    ignored = IGNORED in labels
    account = (manifest.get("apiVersion"), manifest.get("kind")) == ("v1", "ServiceAccount")
    owner = _owner(parent, template, cluster_scoped=cluster_scoped)
    return WriteOptions(
        retain=retain,
        owner=owner,
        yields=_replaceable_owner(parent, owner),
        repair=not (ignored or account),
        salt=f"{template['metadata'].get('generation', 0)}/{parent.generation}" if ignored else "",
        once=not (parent.object.get("spec") or {}).get("sync"),
    )


def stays(manifest: Manifest, *, crd_file: bool) -> bool:
    """Whether a rendered object must outlive its instance."""
    return crd_file or retention_of(manifest["metadata"]) is not Retention.DELETE


def _owner(parent: Parent, template: Manifest, *, cluster_scoped: bool) -> Manifest:
    """The owner is the instance.

    A namespaced instance cannot own a cluster-scoped object, so the Template owns such an object.
    """
    if cluster_scoped and parent.kind.namespaced:
        ref, uid = Ref.of(template), template["metadata"].get("uid", "")
    else:
        ref, uid = parent.ref, parent.uid
    return {
        "apiVersion": ref.api_version,
        "kind": ref.kind,
        "name": ref.name,
        "uid": uid,
        "controller": True,
        "blockOwnerDeletion": True,
    }


def _replaceable_owner(parent: Parent, owner: Manifest) -> tuple[str, str, str] | None:
    if parent.kind.family != Family.V1:
        return None
    return f"{LEGACY}/{VERSION}", _COUNTERPART[owner["kind"]], owner["name"]
