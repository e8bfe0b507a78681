"""Reads an offer from its live objects, and changes these without losing the fields that a user has set by hand."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

from copyhold.apis.copyhold.labels import LabelSelector
from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.rules.field_managers import after_apply
from copyhold.policy.deploying_tools import deploying_tool
from copyhold.policy.offer import (
    TEMPLATE,
    Offer,
    Subject,
    first_group,
    granting_binding,
    is_part_of,
    offer_binder,
    offer_template,
    offered_role,
    reader_name,
    subjects_in,
)
from copyhold.policy.ssa.reapply import last_applied
from copyhold.policy.tenancy import NAME_LABEL

_NEVER = "false"
"""Replaces an `autoIf` that an apply cannot remove, because another field manager owns it."""

_FIRST_IS_GENERATED = ("spec.resources", "spec.namespaceSelectors")
_TEXTS = ("spec.description", "spec.approvals.conditionMessages")
"""These grant nothing, so a user's version stays."""


def check_from_offer(live: Parent, name: str) -> None:
    """Raise Invalid for an object that has the name of a part of the offer, and that the command has not written."""
    if not is_part_of(live, name):
        raise Invalid(Reason.INVALID, f"{live} exists, and is not from `permit offer`: use another --name for the offer")


def offer_in(template: Parent, binder: Parent | None) -> Offer:
    """The offer that the objects describe. The binder names the requesters if a user has rewritten the template's condition."""
    spec = _spec(template)
    approvals = spec.get("approvals") or {}
    named = next(filter(None, map(subjects_in, approvals.get("conditions") or ())), None) or _bound_requesters(binder)
    automatic = named if approvals.get("auto") else subjects_in(approvals.get("autoIf") or "")
    selector = LabelSelector.model_validate((spec.get("namespaceSelectors") or [{}])[0]).lower()
    names = next((each.values for each in selector.requirements if (each.key, each.operator) == (NAME_LABEL, "In")), ())
    by_name = bool(names) and (binder is None or "namespaceSelector" not in first_group(binder))
    return Offer(
        template.name,
        offered_role(template),
        names if by_name else (),
        None if by_name else selector,
        requesters=() if approvals.get("auto") else tuple(Counter(named) - Counter(automatic)) or tuple(named),
        approvers=tuple(map(_subject, approvals.get("approvers") or ())),
        automatic=tuple(automatic),
        max_duration=spec.get("maxDuration") or "",
        keep_for=spec.get("keepFor") or "",
        fail_safe=bool(spec.get("failSafe")),
        cluster_wide=granting_binding(template).get("kind") == "ClusterRoleBinding",
    )


def _bound_requesters(binder: Parent | None) -> list[Subject]:
    bindings = first_group(binder).get("targets") or () if binder else ()
    return [_subject(each) for binding in bindings[:1] for each in binding.get("subjects") or ()]


def _subject(written: Manifest) -> Subject:
    return Subject(SubjectKind.GROUP if written.get("kind") == SubjectKind.GROUP else SubjectKind.USER, written.get("name", ""))


def _spec(parent: Parent) -> Manifest:
    """The spec without the defaults, which the API server adds."""
    spec: Manifest = parent.kind.parse(parent.object).spec.model_dump(mode="json", by_alias=True, exclude_defaults=True)
    if text_at(spec, "approvals", "autoIf") == _NEVER:
        del spec["approvals"]["autoIf"]
    written = parent.object["spec"]  # the command states the default namespace of its ServiceAccount
    return spec | {field: written[field] for field in ("impersonation", "serviceAccount") if field in written}


def _generated(offer: Offer, live: Parent) -> Manifest:
    """The spec that an earlier run has written. It may have named each requester once, and lacked the approvers' reader role."""
    spec: Manifest = (offer_template if live.kind is TEMPLATE else offer_binder)(offer).object["spec"]
    if live.kind is TEMPLATE:
        written = (_spec(live).get("approvals") or {}).get("conditions") or ()
        same = [each for each in written if set(subjects_in(each)) == set(offer.eligible)][:1]
        return spec | {"approvals": spec["approvals"] | {"conditions": same or spec["approvals"]["conditions"]}}
    absent = {reader_name(offer.name)} - {text_at(each, "metadata", "name") for each in first_group(live).get("targets") or ()}
    (group,) = spec["resources"]
    return spec | {
        "resources": [group | {"targets": [each for each in group["targets"] if each["metadata"]["name"] not in absent]}]
    }


def with_edits(wanted: Parent, live: Parent, before: Offer) -> Parent:
    """`wanted` with the edits that a user has made to the object of `before`. Raises Invalid if both change the same field."""
    spec = _merged(_generated(before, live), wanted.object["spec"], _spec(live), "spec", live)
    # An apply removes no other labels and annotations. Those of a GitOps tool do not belong in an export.
    applied = {} if deploying_tool(live.object) else last_applied(live.object).get("metadata") or {}
    metadata = dict(wanted.object["metadata"])
    for part in ("labels", "annotations"):
        present = live.object["metadata"].get(part) or {}
        if kept := {key: present[key] for key in applied.get(part) or () if key in present}:
            metadata[part] = kept | metadata.get(part, {})
    return Parent(wanted.kind, wanted.object | {"metadata": metadata, "spec": spec})


def without_old_automation(template: Parent, live: Parent) -> Parent:
    """The template with which no automatic approval stays that it lacks."""
    spec = template.object["spec"]
    if "autoIf" in spec["approvals"] or "autoIf" not in after_apply(live.object, template.object)["spec"]["approvals"]:
        return template
    return Parent(TEMPLATE, template.object | {"spec": spec | {"approvals": spec["approvals"] | {"autoIf": _NEVER}}})


def _merged(old: Any, new: Any, live: Any, path: str, parent: Parent) -> Any:
    """A three-way merge. None stands for an absent field."""
    if live in (old, new) or not (live or old):
        return new
    if all(isinstance(each, dict) for each in (old, new, live)):
        fields = {key: _merged(old.get(key), new.get(key), live.get(key), f"{path}.{key}", parent) for key in new | live}
        return {key: value for key, value in fields.items() if value is not None}
    if path in _FIRST_IS_GENERATED and live:
        return [_merged(old[0], new[0], live[0], f"{path}[0]", parent), *live[1:]]
    if old == new:
        return live
    if live is None and new is False:  # the default
        return new
    if all(isinstance(each, list) for each in (old, new, live)):
        olds, news, lives = ({_identity(item): item for item in each} for each in (old, new, live))
        if olds.keys() - news.keys() <= lives.keys():
            return _merged_items(olds, news, lives, path, parent)
    if path in _TEXTS:
        return live
    remedy = f"make the change with `kubectl edit {parent.kind.argument(parent.object)}`"
    raise Invalid(Reason.INVALID, f"{parent}: {path} was edited by hand, and this run would overwrite it: {remedy}")


def _merged_items(old: Manifest, new: Manifest, live: Manifest, path: str, parent: Parent) -> list[Any]:
    """A new item takes the place of a removed one, because each condition has its message at the same position."""
    added = [item for key, item in new.items() if key not in old and key not in live]
    items: list[Any] = []
    for key, item in live.items():
        if key in new:
            items.append(_merged(old.get(key, new[key]), new[key], item, f"{path}[{len(items)}]", parent))
        elif key not in old:
            items.append(item)
        elif added:
            items.append(added.pop(0))
    return [*items, *added]


def _identity(item: Any) -> str:
    if not isinstance(item, dict):
        return str(item)
    return f"{item.get('kind')}/{name}" if (name := text_at(item, "metadata", "name")) else str(sorted(item.items()))


def edited_fields(live: Parent, before: Offer) -> list[str]:
    """The fields of an object that a user has set by hand."""
    return list(_differences(_generated(before, live), _spec(live), "spec"))


def _differences(one: Any, other: Any, path: str) -> Iterator[str]:
    if isinstance(one, dict) and isinstance(other, dict):
        for key in one | other:
            yield from _differences(one.get(key), other.get(key), f"{path}.{key}")
    elif path in _FIRST_IS_GENERATED and one and other and len(one) == len(other) == 1:
        yield from _differences(one[0], other[0], f"{path}[0]")
    elif _comparable(one) != _comparable(other):
        yield path


def _comparable(value: Any) -> Any:
    """Neither the order of a list nor an omitted `false` is an edit."""
    if isinstance(value, list):
        return sorted(str(_comparable(item)) for item in value)
    return sorted((key, _comparable(item)) for key, item in value.items()) if isinstance(value, dict) else value or None
