"""Reads Argo CD's Applications, and its annotations on the objects that it syncs."""

from collections.abc import Iterable

from copyhold.apis.meta import Key, Manifest, text_at

TRACKING_ID = "argocd.argoproj.io/tracking-id"
CASCADE_FINALIZER = "resources-finalizer.argocd.argoproj.io"
COMPARE_OPTIONS = "argocd.argoproj.io/compare-options"
INCLUDE_MUTATIONS = "IncludeMutationWebhook=true"


def application_of(manifest: Manifest) -> tuple[str, str]:
    """The namespace and name of the Application that tracks an object.

    The namespace is empty if it is Argo CD's own. The name is empty if the object has no tracking annotation.
    """
    annotations = manifest["metadata"].get("annotations") or {}
    instance = annotations.get(TRACKING_ID, "").partition(":")[0]
    namespace, _, name = instance.rpartition("_")
    return namespace, name


def resources_of(application: Manifest) -> set[Key]:
    """The objects that an Application syncs."""
    listed = (application.get("status") or {}).get("resources") or ()
    return {Key(*(each.get(name, "") for name in ("group", "kind", "namespace", "name"))) for each in listed}


def includes_mutations(application: Manifest) -> bool:
    """Whether the Application's server-side diff shows the removal of a field that has a default."""
    return INCLUDE_MUTATIONS in map(str.strip, text_at(application, "metadata", "annotations", COMPARE_OPTIONS).split(","))


def keeps_resources(candidates: Iterable[Manifest]) -> bool:
    """Whether an Application is being deleted without cascade. `candidates` are all Applications with its name.

    A cascade wins, so that an Application in a tenant's namespace cannot prevent the end of the permits.
    """
    deleted = [each["metadata"] for each in candidates if each["metadata"].get("deletionTimestamp")]
    finalizers = {name.partition("/")[0] for metadata in deleted for name in metadata.get("finalizers") or ()}
    return bool(deleted) and CASCADE_FINALIZER not in finalizers
