"""A user who is bound in one namespace."""

from typing import Any

from copyhold.apis.meta import Manifest

CAROL = {"name": "carol", "type": "User"}


def named(one: Manifest, name: str, **spec: Any) -> Manifest:
    """The permit under another name, with further fields in its spec."""
    return one | {"metadata": one["metadata"] | {"name": name, "uid": f"uid-{name}"}, "spec": one["spec"] | spec}
