"""Decides which Helm hooks of a chart an instance applies."""

from apis.meta import Manifest

HOOK = "helm.sh/hook"
AT_INSTALL = frozenset({"pre-install", "post-install"})


def installs(manifest: Manifest) -> bool:
    """Is this object there from an installation on? True of whatever is no hook, and of hooks that run when a chart is installed.

    Nothing here is a moment of a release, so that the hooks of other moments (deletion, rollback, upgrade, test) would run at
    once and for nothing: the job that a chart runs before it is deleted would clean up what was just applied.
    """
    metadata = manifest.get("metadata")
    annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
    events = annotations.get(HOOK) if isinstance(annotations, dict) else None
    if not isinstance(events, str) or not events.strip():
        return True
    return not AT_INSTALL.isdisjoint(event.strip().lower() for event in events.split(","))
