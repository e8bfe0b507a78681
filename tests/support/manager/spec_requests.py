"""Admission requests for the spec of a parent."""

from copyhold.apis.meta import GROUP, Manifest


def request(new: Manifest, old: Manifest | None = None) -> Manifest:
    """The request for a creation or an update."""
    resource = {"group": GROUP, "resource": f"{new['kind'].lower()}s"}
    return {"operation": "UPDATE" if old else "CREATE", "resource": resource, "object": new, "oldObject": old}
