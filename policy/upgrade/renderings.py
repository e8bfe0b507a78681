"""Reads the stored renderings of release 0.4.0, and recognises the instances of the releases that stored none."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.contents import CRD

STORED = "renderingStored"
"""The status field that tells whether a rendering was ever stored. Releases before 0.4.0 did not write it."""


def may_have_generated(parent: Parent) -> bool:
    """Whether the applied objects may have generated values, although no rendering is stored for them.

    If not, the template had fixed values until now, and a placeholder such as `changeme` must not become the password.
    """
    return parent.status.get(STORED) is not False


def current_rendering(stored: Manifest) -> Manifest:
    """A decoded rendering with the fields that release 0.4.0 did not store. Raises KeyError or TypeError if it is malformed."""
    objects = {name: list(map(_current_object, stored[name])) for name in ("objects", "previous_objects")}
    return {"chart": "", "archive": ""} | stored | objects


def _current_object(stored: Manifest) -> Manifest:
    is_crd = stored["manifest"].get("kind") == CRD[1]
    return {"once": False, "crd_file": is_crd} | stored
