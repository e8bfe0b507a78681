"""How long a new permit of a template lasts, and how long it is kept after its end. `spec` is the template's."""

from collections.abc import Iterable, Iterator

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permittemplate import DEFAULT_LIMIT
from copyhold.apis.intent import Creation, Deletion, Group
from copyhold.apis.meta import Key, Manifest, Ref, text_at
from copyhold.policy.kube.contents import is_generated, is_stateless
from copyhold.policy.rbac.needs import target_kind
from copyhold.policy.wording.lists import some


def longest_duration(spec: Manifest) -> str | None:
    """The limit of a request. None for `maxDuration: 0s`, which allows a permit without an end."""
    if stated := spec.get("maxDuration"):
        return str(stated) if extended_seconds(stated) else None
    return max(DEFAULT_LIMIT, str(spec.get("defaultDuration") or "0"), key=extended_seconds)


def default_duration(spec: Manifest) -> str | None:
    """The duration of a request that sets none. None if it has no end."""
    return spec.get("defaultDuration") or longest_duration(spec)


def certain_data(spec: Manifest) -> Iterator[str]:
    """The kinds with data that every permit creates and deletes, as far as they show before the template is rendered."""
    for group in spec.get("resources") or ():
        policy = group.get("policy") or {}
        is_owned = policy.get("creation", Creation.OWNER) == Creation.OWNER and policy.get("deletion") != Deletion.ORPHAN
        if not is_owned or policy.get("condition"):
            continue
        for target in group.get("targets") or ():
            if "items" not in target and (kind := target_kind(target)) and not is_stateless(Key(*kind, "", "")):
                yield f"its {kind[1]}"


def rendered_data(groups: Iterable[Group]) -> Iterator[Key]:
    """The targets with data that the end of a permit deletes, if it has created them."""
    for group in groups:
        if group.policy.deletion is Deletion.ORPHAN:
            continue
        for target in group.rendered:
            key = Ref.of(target).key
            if not is_stateless(key) or is_generated(key, has_condition=group.policy.condition is not None):
                yield key


def data_refusal(spec: Manifest, asked: str | None, data: Iterable[Key | str]) -> str:
    """Why a request that creates this data needs a duration. No user has chosen the default that would delete it."""
    names = sorted(set(map(str, data)))
    if asked or spec.get("defaultDuration") or spec.get("maxDuration") or not names:
        return ""
    return (
        f"spec.duration: the end of the permit deletes {some(names)} with all data, and neither the request nor its template "
        f"sets a duration: request a duration of at most {DEFAULT_LIMIT}, or ask the template's author to set maxDuration"
    )


def with_default_retention(template: Manifest, default: str) -> Manifest:
    """The template with the default, unless it has a `keepFor`. The value `0s` counts as one."""
    if not default or text_at(template, "spec", "keepFor"):
        return template
    return template | {"spec": template["spec"] | {"keepFor": default}}
