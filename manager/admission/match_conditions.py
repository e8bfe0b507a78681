"""Translates a policy into webhook match conditions, so that the API server calls the webhook only if the policy may deny.

A request that the policy allows never reaches the webhook. With `failurePolicy: Fail`, an outage therefore allows nothing extra.
It denies three more kinds of request, because match conditions can read neither the namespace nor the Tenants:

- Requests that are allowed only in a terminating namespace. The namespace controller is exempt by name, and finalizers, owner
  references and status are not protected. A namespace deletion therefore waits only if another controller must edit the content
  of a protected object before it removes its finalizer.
- New Pods in a team's namespace that has the name `copyhold-accounts`.
- Requests that match the conditions of a policy with parameters, such as a label change that may add a namespace to a Tenant.

Requires match conditions and CEL optional types (Kubernetes 1.29). Source:
https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#matching-requests-matchconditions
"""

import re
from collections.abc import Mapping

from apis.meta import Manifest
from manager.admission.policies import AdmissionPolicy

REFUSED = "refused-by-the-policy"
"""The name of the condition that is true if the policy may deny the request."""

NAMESPACE_CONTROLLER = "system:serviceaccount:kube-system:namespace-controller"

_VARIABLE = re.compile(r"\bvariables\.([A-Za-z_]\w*)")
_NAMESPACE = re.compile(r"\bnamespaceObject\b")


def conditions(policy: AdmissionPolicy) -> list[Manifest]:
    """The `matchConditions` of the webhook that replaces a policy."""
    named = dict(policy.conditions)
    if policy.params is None:
        named[REFUSED] = _refused(policy)
    if any(_NAMESPACE.search(text) for text in _texts(policy)):
        # The namespace controller deletes only objects in terminating namespaces, which match conditions cannot recognise.
        named["not-the-namespace-controller"] = (
            f"request.operation != 'DELETE' || request.userInfo.username != '{NAMESPACE_CONTROLLER}'"
        )
    return [{"name": name, "expression": expression} for name, expression in named.items()]


def _refused(policy: AdmissionPolicy) -> str:
    """A macro over a list of one value binds that value to a name. Inlining everything would repeat long expressions."""
    variables = {**policy.variables, **{name: f"{name}_" for name in policy.eager}}
    refused = " || ".join(f"!({_inline(each.expression, variables)})" for each in policy.validations)
    for name in reversed(policy.eager):
        refused = f"[{_inline(policy.variables[name], variables)}].exists({name}_, {refused})"
    return refused


def _texts(policy: AdmissionPolicy) -> list[str]:
    return [*policy.variables.values(), *(each.expression for each in policy.validations)]


def _inline(expression: str, variables: Mapping[str, str]) -> str:
    """Inline the policy's variables, and replace `namespaceObject` with null. Match conditions have neither."""
    written_out = _VARIABLE.sub(lambda found: f"({_inline(variables[found[1]], variables)})", expression)
    return _NAMESPACE.sub("dyn(null)", written_out)
