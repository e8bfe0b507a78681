"""The WriteOptions for the targets of a v1 or legacy instance: their owner reference, and which drift is ignored."""

from apis.intent import Family, WriteOptions
from apis.kind import Parent
from apis.meta import Manifest, Ref
from apis.stakater import LEGACY, VERSION

IGNORED = "multi-tenant-operator/ignore-resource-updates"
"""The label of a manifest whose target may be edited by others; its value does not matter."""

_COUNTERPART = {
    "Template": "Template",
    "TemplateInstance": "TemplateInstance",
    "ClusterTemplateInstance": "TemplateGroupInstance",
}
"""The legacy kind that an owner of v1 follows: an object of it, of the same name, gives way as controller."""


def write_options(
    manifest: Manifest, parent: Parent, template: Manifest, *, cluster_scoped: bool, retain: bool = True
) -> WriteOptions:
    """How one document of this parent and Template is written.

    `retain`: a field that is no longer rendered stays, except in the cases of `policy.ssa.dropped`.
    A ServiceAccount is never repaired, since other controllers keep adding to it;
    an edit of Template or instance writes one with the label again, whatever else has happened to it.
    """
    labels = (manifest.get("metadata") or {}).get("labels") or {}
    ignored = IGNORED in labels
    account = (manifest.get("apiVersion"), manifest.get("kind")) == ("v1", "ServiceAccount")
    owner = _owner(parent, template, cluster_scoped=cluster_scoped)
    return WriteOptions(
        retain=retain,
        owner=owner,
        yields=_yields(parent, owner),
        repair=not (ignored or account),
        salt=f"{template['metadata'].get('generation', 0)}/{parent.generation}" if ignored else "",
        once=not (parent.object.get("spec") or {}).get("sync"),
    )


def _owner(parent: Parent, template: Manifest, *, cluster_scoped: bool) -> Manifest:
    """The instance. What lives in a namespace cannot own what does not: there it is the Template."""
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


def _yields(parent: Parent, owner: Manifest) -> tuple[str, str, str] | None:
    if parent.kind.family != Family.V1:
        return None
    return f"{LEGACY}/{VERSION}", _COUNTERPART[owner["kind"]], owner["name"]
