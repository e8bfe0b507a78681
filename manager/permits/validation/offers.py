"""The part of a permit template that a requester may see. Pure."""

from collections.abc import Iterable
from functools import lru_cache

import orjson
from pydantic import ValidationError

from copyhold.apis.copyhold.group import ResourceGroup
from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.meta import Manifest
from copyhold.manager.dryrun.template_outline import outlined
from copyhold.manager.permits.validation.permit import check_offered
from copyhold.policy.kube.deep_json import is_too_deep
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.templates.bound_roles import UNKNOWN_ROLE, bound_roles

_PUBLIC = ("description", "paramSchema", "defaultDuration", "maxDuration", "keepFor", "approvals")

LARGEST = 64 * 1024
"""The limit for the search for roles: the bytes of one template, and the total characters of the `template` texts in a list.

A tenant can write text that is slow to parse, and the admission webhook parses it while a request waits.
"""


def offers(templates: Iterable[Manifest], namespace: str) -> list[Manifest]:
    """The public fields of the templates that can be used in a namespace. Of their targets, only the roles are shown."""
    found, budget = [], LARGEST
    for template in sorted(templates, key=_text_length):
        try:
            check_offered(template, namespace)
        except Refused:
            continue  # it cannot be requested here
        spec = {field: template["spec"][field] for field in _PUBLIC if field in template["spec"]}
        if is_too_deep(template):
            continue  # it cannot be rendered
        source = orjson.dumps([template["spec"]["resources"], spec.get("paramSchema") or {}])
        budget -= _text_length(template)
        roles = list(_roles(source)) if len(source) <= LARGEST and budget >= 0 else [UNKNOWN_ROLE]
        found.append({"kind": template["kind"], "metadata": {"name": template["metadata"]["name"]}, "spec": spec, "roles": roles})
    return sorted(found, key=lambda each: (each["kind"] != TemplateKind.LOCAL, each["metadata"]["name"]))


def _text_length(template: Manifest) -> int:
    return sum(len(group.get("template") or "") for group in template["spec"]["resources"])


@lru_cache(maxsize=128)
def _roles(source: bytes) -> tuple[Manifest, ...]:
    resources, schema = orjson.loads(source)
    try:
        groups = [ResourceGroup.model_validate(group).lower(position) for position, group in enumerate(resources)]
    except ValidationError:  # a newer controller has accepted fields that this version does not know
        return (UNKNOWN_ROLE,)
    return tuple(bound_roles(map(outlined, groups), schema))
