"""The template that `copyhold permit offer` writes, and the GlobalTenantResource that binds its requesters and reviewers."""

import json
import math
import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from copyhold.apis.copyhold import globalresourcepermittemplate, globaltenantresource
from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permittemplate import DEFAULT_LIMIT
from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, GROUP, OFFER, RBAC, Key, Manifest, text_at
from copyhold.apis.selector import Requirement, Selector
from copyhold.apis.values import value_class
from copyhold.policy.change_order import Order
from copyhold.policy.kube.conditions import cut
from copyhold.policy.kube.label_selectors import label_selector
from copyhold.policy.tenancy import NAME_LABEL

TEMPLATE = globalresourcepermittemplate.KIND
BINDER = globaltenantresource.KIND

REQUESTER_ROLE = "copyhold-permit-requester"
REVIEWER_ROLE = "copyhold-permit-reviewer"

_SERVICE_ACCOUNT = "system:serviceaccount:"
_LONGEST_MESSAGE = 256
_TERM = re.compile(r'("(?:[^"\\]|\\["\\])*") in requester\.groups|requester\.name == ("(?:[^"\\]|\\["\\])*")')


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
    max_duration: str = DEFAULT_LIMIT
    keep_for: str = "90d"
    fail_safe: bool = False
    cluster_wide: bool = False  # the namespaces are then only the place of the requests

    @property
    def places(self) -> str:
        """Where the role can be requested, as text."""
        return f"the namespaces with {self.selector}" if self.selector else ", ".join(sorted(set(self.namespaces)))

    @property
    def reach(self) -> str:
        """Where the role applies, as text."""
        return "the whole cluster" if self.cluster_wide else self.places

    @property
    def limit(self) -> str:
        """The longest access, as text."""
        return "any time" if math.isinf(self.seconds) else self.max_duration or DEFAULT_LIMIT

    @property
    def seconds(self) -> float:
        """The longest access."""
        return extended_seconds(self.max_duration or DEFAULT_LIMIT) or math.inf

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
    in_both = set(offer.requesters) & set(offer.automatic)  # named twice, so that they stay requesters if they leave --auto
    approvals: Manifest = {
        "auto": not offer.requesters,
        "requireReason": True,
        "conditions": [_is_among([*offer.eligible, *in_both])],
        "conditionMessages": [cut(f"only these may request it: {', '.join(map(str, offer.eligible))}", _LONGEST_MESSAGE)],
    }
    if offer.approvers:
        approvals["approvers"] = [_approver(each) for each in sorted(set(offer.approvers))]
    if offer.requesters and offer.automatic:
        approvals["autoIf"] = _is_among(set(offer.automatic))
    by_name = Selector((Requirement(NAME_LABEL, "In", tuple(sorted(set(offer.namespaces)))),))
    holder = Subject(SubjectKind.USER, "{{ request.username }}")
    place, binding = "the namespace of the request", _binding("permit-{{ request.name }}", offer.role, [holder])
    if offer.cluster_wide:  # no namespace has a colon, so two permits never get the same name
        name = "permit:{{ request.namespace }}:{{ request.name }}"
        place, binding = offer.reach, _binding(name, offer.role, [holder], "ClusterRoleBinding")
    spec = {
        "description": f"The ClusterRole {offer.role} in {place}",
        "impersonation": {"name": derived_name(offer.name), "namespace": ACCOUNTS_NAMESPACE},
        "namespaceSelectors": [label_selector(offer.selector or by_name)],
        "maxDuration": offer.max_duration,
        "keepFor": offer.keep_for,
        "failSafe": offer.fail_safe,
        "approvals": approvals,
        "resources": [{"targets": [binding]}],
    }
    metadata = {"name": offer.name, "annotations": {OFFER: offer.name}}
    return Parent(TEMPLATE, {"apiVersion": TEMPLATE.api_version, "kind": TEMPLATE.kind, "metadata": metadata, "spec": spec})


def offer_binder(offer: Offer) -> Parent:
    """The parent of the RoleBindings. It also serves a namespace that is created later, or again."""
    name = derived_name(offer.name)
    targets = [_binding(f"{name}-requesters", REQUESTER_ROLE, offer.eligible)]
    if offer.approvers:
        targets += [_binding(f"{name}-reviewers", REVIEWER_ROLE, offer.approvers), *_template_reader(offer)]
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


def reader_name(template: str) -> str:
    """The name of the ClusterRole with which the approvers read the template, and of its binding."""
    return f"{derived_name(template)}-reader"


def _template_reader(offer: Offer) -> list[Manifest]:
    """`permit list -A` finds the namespaces of an approver in the status of the template."""
    name = reader_name(offer.name)
    rule = {"apiGroups": [GROUP], "resources": [TEMPLATE.plural], "resourceNames": [offer.name], "verbs": ["get"]}
    role = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole", "metadata": {"name": name}, "rules": [rule]}
    return [role, _binding(name, name, offer.approvers, "ClusterRoleBinding")]


def _binding(name: str, role: str, subjects: Iterable[Subject], kind: str = "RoleBinding") -> Manifest:
    return {
        "apiVersion": f"{RBAC}/v1",
        "kind": kind,
        "metadata": {"name": name},
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": str(each.kind), "name": each.name} for each in sorted(set(subjects))],
    }


def _approver(subject: Subject) -> Manifest:
    is_account = subject.kind is SubjectKind.USER and subject.name.startswith(_SERVICE_ACCOUNT)
    return {"kind": str(SubjectKind.SERVICE_ACCOUNT if is_account else subject.kind), "name": subject.name}


def _is_among(subjects: Iterable[Subject]) -> str:
    """A CEL expression about the requester. A JSON string is also a CEL string."""
    terms = []
    for subject in sorted(subjects):
        name = json.dumps(subject.name, ensure_ascii=False)
        terms.append(f"{name} in requester.groups" if subject.kind is SubjectKind.GROUP else f"requester.name == {name}")
    return " || ".join(terms)


def subjects_in(expression: str) -> list[Subject]:
    """The subjects of a condition that the command has written. Empty for any other expression."""
    found = [
        Subject(SubjectKind.GROUP if group else SubjectKind.USER, json.loads(group or user, strict=False))
        for group, user in _TERM.findall(expression)
    ]
    return found if _is_among(found) == expression else []


def offered_role(template: Parent) -> str:
    """The name of the ClusterRole that the template of an offer grants."""
    return text_at(granting_binding(template), "roleRef", "name")


def granting_binding(template: Parent) -> Manifest:
    """The binding by which the template of an offer grants its role."""
    return next((each for each in first_group(template).get("targets") or () if "roleRef" in each), {})


def first_group(parent: Parent) -> Manifest:
    """The first entry of `spec.resources`, which the command has generated."""
    return dict((parent.object["spec"].get("resources") or [{}])[0])
