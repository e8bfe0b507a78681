"""Decides whether RBAC lets a user request or approve the permits of one template.

RBAC cannot limit a permission to one template, so the bindings of an offer would also open all other templates in their
namespace. They therefore count only for the offer's own template.

For a request, a binding or a role that is a target of any permit does not count either. Otherwise a permit for the role `edit`,
which allows requesting permits, could renew itself forever, and two permits could renew each other.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from copyhold.apis.copyhold import globaltenantresource
from copyhold.apis.copyhold.resourcepermit import KIND, TemplateKind
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.values import value_class
from copyhold.policy.permits.permissions.grants import ALL, words
from copyhold.policy.permits.permissions.roles import Binding, Role, rules_of, subject
from copyhold.policy.ssa.origin import origins
from copyhold.policy.ssa.permit_marks import permit_marks

_BINDER = f"{globaltenantresource.KIND.kind}//"


class Permission(NamedTuple):
    """A verb on a permit, or on one of its subresources."""

    verb: str
    subresource: str = ""


REQUEST = Permission("create")
APPROVE = Permission("patch", "status")


@value_class
class Standing:
    """The bindings of one user in one namespace, and their roles. `roles` include all ClusterRoles.

    `offers` has the template of each offer, by the name of its GlobalTenantResource.
    """

    bindings: Sequence[Manifest]
    roles: Sequence[Manifest]
    offers: Mapping[str, str]

    def other_offers(self, template: Manifest) -> list[str]:
        """The user's offers, except that of the template with this `kind` and `name`."""
        return sorted({name for binding in self.bindings for name in self._other_offers(binding, template)})

    def may_request(self, template: Manifest, name: str) -> bool:
        """Whether the user may create the permit of this name from the template."""
        bindings = [binding for binding in self.bindings if not _is_temporary(binding)]
        roles = [role for role in self.roles if not _is_temporary(role)]
        return Standing(bindings, roles, self.offers).allows(REQUEST, template, name)

    def requestable(self, templates: Sequence[Manifest]) -> list[Manifest]:
        """The templates that the user may request. A tenant can create many, so all that are not offered share one check."""
        offered = {(TemplateKind.GLOBAL, name) for name in self.offers.values()}
        allowed = {(kind, name): self.may_request({"kind": kind, "name": name}, "") for kind, name in offered}
        others = self.may_request({"kind": TemplateKind.LOCAL, "name": ""}, "")
        return [template for template in templates if allowed.get((template["kind"], template["metadata"]["name"]), others)]

    def may_approve(self, template: Manifest, name: str) -> bool:
        """Whether the user may write the status of the permit of this name, in either way."""
        return any(self.allows(APPROVE._replace(verb=verb), template, name) for verb in ("patch", "update"))

    def allows(self, permission: Permission, template: Manifest, name: str) -> bool:
        """Whether the user has a permission on the permit of this name, without the bindings of other offers."""
        # The stored rules of an aggregated role may come from a role that does not count, so only those of its parts are read.
        roles = map(Role.of, self.roles)
        known = {role.key: Role(role.key, (), role.labels, role.selectors) if role.selectors else role for role in roles}
        bound = {Binding.of(binding).role for binding in self.bindings if not self._other_offers(binding, template)}
        return any(_allows(rule, permission, name) for key in bound & known.keys() for rule in rules_of(key, known))

    def _other_offers(self, binding: Manifest, template: Manifest) -> set[str]:
        offered = {self.offers[binder] for binder in binders_of(binding) if binder in self.offers}
        return set() if template["kind"] == TemplateKind.GLOBAL and template["name"] in offered else offered


def bindings_of(user: Manifest, bindings: Iterable[Manifest]) -> list[Manifest]:
    """The RoleBindings and ClusterRoleBindings that name a user, or one of the user's groups."""
    names = {subject({"kind": "User", "name": user["name"]}, ""), *(f"Group/{group}" for group in user.get("groups") or ())}
    return [binding for binding in bindings if not names.isdisjoint(Binding.of(binding).subjects)]


def binders_of(binding: Manifest) -> Iterator[str]:
    """The names of the GlobalTenantResources that have created a binding."""
    key = Ref.of(binding).key
    for origin in origins(binding["metadata"]):
        if origin.created and origin.is_about(key) and origin.title.startswith(_BINDER):
            yield origin.title.removeprefix(_BINDER)


def refusal(permit: Manifest, offers: Sequence[str]) -> str:
    """The message for a requester who may not request. `offers` are the requester's `other_offers`."""
    name, namespace = permit["spec"]["requester"]["name"], permit["metadata"]["namespace"]
    fault = f"may not request permits in namespace {namespace}, and access that a permit grants does not count"
    if offers:
        fault = f"may request only {_templates(offers)} in namespace {namespace}, not {permit['spec']['template']['name']}"
    return f'subject "{name}" {fault}: ask an administrator for a binding to the ClusterRole copyhold-permit-requester'


def approval_refusal(permit: Manifest, reviewer: Manifest, offers: Sequence[str]) -> str:
    """The message for a reviewer who has the reviewer role only from these offers."""
    template, namespace = permit["spec"]["template"]["name"], permit["metadata"]["namespace"]
    return (
        f'subject "{reviewer["name"]}" may approve only {_templates(offers)} in namespace {namespace}, not {template}: '
        "ask another reviewer, or ask an administrator for a binding to the ClusterRole copyhold-permit-reviewer"
    )


def _templates(names: Sequence[str]) -> str:
    return f"the offered template{'s' if len(names) > 1 else ''} {', '.join(names)}"


def _is_temporary(manifest: Manifest) -> bool:
    return any(permit_marks(Ref.of(manifest).key, manifest["metadata"]))


def _allows(rule: Manifest, permission: Permission, name: str) -> bool:
    part = permission.subresource
    resources = {f"{KIND.plural}/{part}", f"{ALL}/{part}"} if part else {KIND.plural}
    wanted = {"verbs": {permission.verb}, "apiGroups": {KIND.group}, "resources": resources}
    names = words(rule.get("resourceNames"))
    is_covered = all(not values.union({ALL}).isdisjoint(words(rule.get(field))) for field, values in wanted.items())
    return is_covered and (not names or name in names)
