"""Reads the stored renderings of release 0.4.0."""

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.contents import CRD


def current_rendering(stored: Manifest) -> Manifest:
    """A decoded rendering with the fields that release 0.4.0 did not store. Raises KeyError or TypeError if it is malformed."""
    objects = {name: list(map(_current_object, stored[name])) for name in ("objects", "previous_objects")}
    return {"chart": "", "archive": ""} | stored | objects


def _current_object(stored: Manifest) -> Manifest:
    is_crd = stored["manifest"].get("kind") == CRD[1]
    return {"once": False, "crd_file": is_crd} | stored
