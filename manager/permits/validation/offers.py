"""The part of a permit template that a requester may see. Pure."""

from collections.abc import Iterable

from apis.meta import Manifest
from manager.permits.validation.permit import check_offered
from policy.permits.errors import Refused

_PUBLIC = ("description", "paramSchema", "defaultDuration", "maxDuration", "keepFor", "approvals")


def offers(templates: Iterable[Manifest], namespace: str) -> list[Manifest]:
    """What a requester may see of the templates that permits in a namespace can use: not their targets or other namespaces."""
    found = []
    for template in templates:
        try:
            check_offered(template, namespace)
        except Refused:
            continue  # it cannot be requested here
        spec = {field: template["spec"][field] for field in _PUBLIC if field in template["spec"]}
        found.append({"kind": template["kind"], "metadata": {"name": template["metadata"]["name"]}, "spec": spec})
    return found
