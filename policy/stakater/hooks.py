"""Decides which Helm hooks of a chart an instance applies: the install hooks in v1, and none in v2."""

import re

from copyhold.apis.meta import Manifest, Ref, split_api_version, text_at

HOOK = "helm.sh/hook"
AT_INSTALL = frozenset({"pre-install", "post-install"})

_FIRST_TEMPLATE = re.compile(r"^---\n# Source: (?![^/\n]+(?:/charts/[^/\n]+)*/crds/)", re.MULTILINE)


def is_hook(manifest: Manifest) -> bool:
    """Whether Helm keeps a rendered object out of the release manifest. The value of the annotation does not matter."""
    metadata = manifest.get("metadata")
    annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
    return isinstance(annotations, dict) and HOOK in annotations


def crd_files(output: str) -> str:
    """The start of the output of `helm template` that comes from `crds/` folders. Helm ignores hook annotations there."""
    found = _FIRST_TEMPLATE.search(output)
    return output[: found.start()] if found else output


def hook_ref(manifest: Manifest) -> Ref:
    """The identity of a hook. Hooks are not validated, and often have `generateName` instead of a name."""
    group, version = split_api_version(text_at(manifest, "apiVersion"))
    name = text_at(manifest, "metadata", "name") or text_at(manifest, "metadata", "generateName")
    return Ref(group, version, text_at(manifest, "kind"), text_at(manifest, "metadata", "namespace"), name)


def installs(manifest: Manifest) -> bool:
    """Whether a v1 instance applies this object, which is true unless it is a hook for another event than install.

    Other hooks would run at the wrong time. For example, a pre-delete Job would clean up the objects that were just applied.
    """
    metadata = manifest.get("metadata")
    annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
    events = annotations.get(HOOK) if isinstance(annotations, dict) else None
    if not isinstance(events, str) or not events.strip():
        return True
    return not AT_INSTALL.isdisjoint(event.strip().lower() for event in events.split(","))
