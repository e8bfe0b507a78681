"""Who can use a permit template only through the bindings of an offer for another template, as releases before 0.8.0 allowed."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from shlex import quote
from typing import NamedTuple

from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import OFFER, Manifest, text_at
from copyhold.policy.account import AUTHENTICATED, groups_of
from copyhold.policy.permits.request.requester import APPROVE, REQUEST, Permission, Standing, binders_of, bindings_of
from copyhold.policy.wording.lists import some

_ROLES = {REQUEST: "copyhold-permit-requester", APPROVE: "copyhold-permit-reviewer"}
_NO_OFFER = {"kind": TemplateKind.LOCAL, "name": ""}


class Loss(NamedTuple):
    """A user or a group that has a permission in a namespace only from offers."""

    permission: Permission
    kind: str
    name: str
    namespace: str


def offers_among(subjects: Sequence[Parent]) -> dict[str, str]:
    """The template of each offer, by the name of its GlobalTenantResource."""
    return {each.name: each.annotations[OFFER] for each in subjects if each.kind.is_parent and OFFER in each.annotations}


def losses(bindings: Sequence[Manifest], roles: Sequence[Manifest], offers: Mapping[str, str]) -> frozenset[Loss]:
    """`bindings` and `roles` are those of the whole cluster. Kubernetes does not know the groups of a user."""
    places = defaultdict[str, list[Manifest]](list)
    for each in (*bindings, *roles):
        places[text_at(each, "metadata", "namespace")].append(each)
    found = set()
    for loss in {loss for binding in bindings for loss in _bound_by_offer(binding, offers)}:
        nearby = (*places[loss.namespace], *places[""])
        groups = [loss.name, AUTHENTICATED] if loss.kind == "Group" else groups_of(loss.name)
        own = bindings_of({"name": "" if loss.kind == "Group" else loss.name, "groups": groups}, filter(_is_binding, nearby))
        if not Standing(own, [each for each in nearby if not _is_binding(each)], offers).allows(loss.permission, _NO_OFFER, ""):
            found.add(loss)
    return frozenset(found)


def _is_binding(manifest: Manifest) -> bool:
    return "roleRef" in manifest


def _bound_by_offer(binding: Manifest, offers: Collection[str]) -> Iterator[Loss]:
    for permission, role in _ROLES.items():
        if text_at(binding, "roleRef", "name") == role and any(binder in offers for binder in binders_of(binding)):
            for each in binding.get("subjects") or ():
                yield Loss(permission, each["kind"], each["name"], text_at(binding, "metadata", "namespace"))


def lost_template_notes(template: Parent, lost: Collection[Loss]) -> Iterator[tuple[str, str]]:
    """A summary and a remedy for each user or group that loses a template. An offer names its people itself."""
    if OFFER in template.annotations:
        return
    approvals = template.object["spec"].get("approvals") or {}
    has_open_review = not approvals.get("auto") and approvals.get("approvers") is None
    offered = [template.namespace] if template.namespace else template.status.get("namespaces") or ()
    places = defaultdict[tuple[Permission, str, str], list[str]](list)
    for loss in sorted(lost):
        if (loss.permission == REQUEST or has_open_review) and not {loss.namespace, "*"}.isdisjoint(offered):
            places[loss.permission, loss.kind.lower(), loss.name].append(loss.namespace)
    for (permission, kind, name), namespaces in places.items():
        verb, role = "request" if permission == REQUEST else "approve", _ROLES[permission]
        command = f"kubectl create rolebinding {quote(f'{role}:{name.replace("/", "-")}')} --clusterrole={role}"
        yield (
            f"{kind} {name} can no longer {verb} it in {some(namespaces)}, where only another template's offer allows that.",
            f"If they should keep it, run `{command} --{kind}={quote(name)} -n {namespaces[0]}`"
            f"{', and likewise in the other namespaces' if len(namespaces) > 1 else ''}.",
        )
