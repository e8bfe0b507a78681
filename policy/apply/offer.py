"""The template that `copyhold permit offer` writes, and the GlobalTenantResource that binds its requesters and reviewers."""

import json
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from apis.copyhold import globalresourcepermittemplate, globaltenantresource
from apis.copyhold.subject import SubjectKind
from apis.kind import Parent
from apis.meta import ACCOUNTS_NAMESPACE, GROUP, RBAC, Key, Manifest
from apis.problems import Invalid
from apis.reasons import Reason
from apis.selector import Requirement, Selector
from apis.values import value_class
from policy.apply.ordering import Order
from policy.kube.conditions import cut
from policy.kube.label_selectors import label_selector
from policy.tenancy import NAME_LABEL

TEMPLATE = globalresourcepermittemplate.KIND
BINDER = globaltenantresource.KIND

OFFER = f"{GROUP}/offer"
"""The annotation of both objects, with the name of the template. `copyhold delete` deletes them together."""

REQUESTER_ROLE = "copyhold-permit-requester"
REVIEWER_ROLE = "copyhold-permit-reviewer"

_SERVICE_ACCOUNT = "system:serviceaccount:"
_LONGEST_MESSAGE = 256


class Subject(NamedTuple):
    """A user or a group. A ServiceAccount is the user with its full name."""

    kind: SubjectKind
    name: str

    def __str__(self) -> str:
        return f"{self.kind.lower()} {self.name}"


@value_class
class Offer:
    """The arguments of the command. It has either `namespaces` or a `selector`."""

    name: str
    role: str
    namespaces: tuple[str, ...] = ()
    selector: Selector | None = None
    requesters: tuple[Subject, ...] = ()
    approvers: tuple[Subject, ...] = ()
    automatic: tuple[Subject, ...] = ()  # they need no approval
    max_duration: str = "1h"
    keep_for: str = "90d"
    fail_safe: bool = False

    @property
    def eligible(self) -> list[Subject]:
        """All who may request the role."""
        return sorted({*self.requesters, *self.automatic})


def derived_name(template: str) -> str:
    """The name of the GlobalTenantResource and of the ServiceAccount."""
    return f"offer-{template}"


def account_key(template: str) -> Key:
    """The ServiceAccount of an offer."""
    return Key("", "ServiceAccount", ACCOUNTS_NAMESPACE, derived_name(template))


def binder_of(template: str) -> Parent:
    """The GlobalTenantResource of an offer, with only its name."""
    return Parent.named(BINDER, "", derived_name(template))


def is_part_of(parent: Parent, template: str) -> bool:
    """Whether the command has written an object for the template with this name."""
    return parent.annotations.get(OFFER) == template


def is_offer(manifest: Manifest) -> bool:
    """Whether a manifest is the template of an offer."""
    return manifest["kind"] == TEMPLATE.kind and OFFER in (manifest["metadata"].get("annotations") or {})


def binder_orders(parents: Sequence[Parent]) -> set[Order]:
    """The reviewers are bound before their template is written, which would otherwise warn that they lack their role."""
    keys = {parent.ref.key for parent in parents}
    pairs = (
        (binder_of(each.name).ref.key, each.ref.key) for each in parents if each.kind is TEMPLATE and is_part_of(each, each.name)
    )
    return {Order(frozenset({binder}), frozenset({template})) for binder, template in pairs if binder in keys}


def offer_template(offer: Offer) -> Parent:
    """The template. Every user with `edit` has the requester role, so a condition limits it to the named requesters.

    It states its switches also if they are false. A tool that applies it then overwrites the value of another field manager.
    """
    approvals: Manifest = {
        "auto": not offer.requesters,
        "requireReason": True,
        "conditions": [_is_among(offer.eligible)],
        "conditionMessages": [cut(f"only these may request it: {', '.join(map(str, offer.eligible))}", _LONGEST_MESSAGE)],
    }
    if offer.approvers:
        approvals["approvers"] = [_approver(each) for each in sorted(set(offer.approvers))]
    if offer.requesters and offer.automatic:
        approvals["autoIf"] = _is_among(offer.automatic)
    by_name = Selector((Requirement(NAME_LABEL, "In", tuple(sorted(set(offer.namespaces)))),))
    holder = Subject(SubjectKind.USER, "{{ request.username }}")
    spec = {
        "description": f"The ClusterRole {offer.role} in the namespace of the request",
        "impersonation": {"name": derived_name(offer.name), "namespace": ACCOUNTS_NAMESPACE},
        "namespaceSelectors": [label_selector(offer.selector or by_name)],
        "maxDuration": offer.max_duration,
        "keepFor": offer.keep_for,
        "failSafe": offer.fail_safe,
        "approvals": approvals,
        "resources": [{"targets": [_binding("permit-{{ request.name }}", offer.role, [holder])]}],
    }
    metadata = {"name": offer.name, "annotations": {OFFER: offer.name}}
    return Parent(TEMPLATE, {"apiVersion": TEMPLATE.api_version, "kind": TEMPLATE.kind, "metadata": metadata, "spec": spec})


def offer_binder(offer: Offer) -> Parent:
    """The parent of the RoleBindings. It also serves a namespace that is created later, or again."""
    name = derived_name(offer.name)
    targets = [_binding(f"{name}-requesters", REQUESTER_ROLE, offer.eligible)]
    if offer.approvers:
        targets.append(_binding(f"{name}-reviewers", REVIEWER_ROLE, offer.approvers))
    group: Manifest = {"namespaceNames": {"include": sorted(set(offer.namespaces))}}
    if offer.selector is not None:
        group = {"namespaceSelector": label_selector(offer.selector)}
    spec = {
        "scope": "AllNamespaces",
        "serviceAccount": {"name": name, "namespace": ACCOUNTS_NAMESPACE},
        "resources": [group | {"targets": targets}],
    }
    metadata = {"name": name, "annotations": {OFFER: offer.name}}
    return Parent(BINDER, binder_of(offer.name).object | {"metadata": metadata, "spec": spec})


def _binding(name: str, role: str, subjects: Iterable[Subject]) -> Manifest:
    return {
        "apiVersion": f"{RBAC}/v1",
        "kind": "RoleBinding",
        "metadata": {"name": name},
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": str(each.kind), "name": each.name} for each in sorted(set(subjects))],
    }


def _approver(subject: Subject) -> Manifest:
    is_account = subject.kind is SubjectKind.USER and subject.name.startswith(_SERVICE_ACCOUNT)
    return {"kind": str(SubjectKind.SERVICE_ACCOUNT if is_account else subject.kind), "name": subject.name}


def _is_among(subjects: Sequence[Subject]) -> str:
    """A CEL expression about the requester. A JSON string is also a CEL string."""
    terms = []
    for subject in sorted(set(subjects)):
        name = json.dumps(subject.name, ensure_ascii=False)
        terms.append(f"{name} in requester.groups" if subject.kind is SubjectKind.GROUP else f"requester.name == {name}")
    return " || ".join(terms)


def repeated(offer: Offer, template: Parent | None, binder: Parent | None, *, replaces: bool) -> Offer:
    """The offer for the objects that exist. Unless it `replaces` the earlier one, it can only add namespaces. Raises Invalid."""
    for live in filter(None, (template, binder)):
        if not is_part_of(live, offer.name):
            raise Invalid(Reason.INVALID, f"{live} exists, and is not from `permit offer`: use another --name for the offer")
    if template is None or replaces:
        return offer

    earlier = _named_namespaces(template) if offer.namespaces else ()
    same = offer_template(replace(offer, namespaces=earlier or offer.namespaces))
    wanted, stored = (TEMPLATE.parse(each.object).spec.model_dump(by_alias=True) for each in (same, template))
    stored["failSafe"] = bool(stored["failSafe"])  # an omitted value means false
    if different := [f"spec.{name}" for name in wanted if wanted[name] != stored[name]]:
        remedy = "add --name to keep both, or add --replace, which withdraws it from the namespaces and people that you leave out"
        raise Invalid(Reason.INVALID, f"{template} exists with other options ({', '.join(different)}): {remedy}")
    return replace(offer, namespaces=earlier + offer.namespaces)


def _named_namespaces(template: Parent) -> tuple[str, ...]:
    selectors = template.object["spec"].get("namespaceSelectors") or ()
    expressions = (each for selector in selectors for each in selector.get("matchExpressions") or ())
    return next((tuple(each["values"]) for each in expressions if (each["key"], each["operator"]) == (NAME_LABEL, "In")), ())
