"""Translates a policy into webhook match conditions, so that the API server calls the webhook only if the policy may deny.

A request that the policy allows never reaches the webhook. With `failurePolicy: Fail`, an outage therefore allows nothing extra.
It denies two more kinds of request, because match conditions can read neither the namespace nor the Tenants:

- Requests that are allowed only in a terminating namespace. The namespace controller is exempt by name, and finalizers, owner
  references and status are not protected. A namespace deletion therefore waits only if another controller must edit the content
  of a protected object before it removes its finalizer.
- Requests that match the conditions of a policy with parameters, such as a label change that may add a namespace to a Tenant.

Requires match conditions and CEL optional types (Kubernetes 1.29). Source:
https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#matching-requests-matchconditions
"""

import re
from collections.abc import Mapping

from apis.meta import Manifest
from manager.admission.policies import AdmissionPolicy

REFUSED = "refused-by-the-policy"
"""The name of the condition that holds when a policy has something against a request."""

NAMESPACE_CONTROLLER = "system:serviceaccount:kube-system:namespace-controller"

_VARIABLE = re.compile(r"\bvariables\.([A-Za-z_]\w*)")
_NAMESPACE = re.compile(r"\bnamespaceObject\b")


def conditions(policy: AdmissionPolicy) -> list[Manifest]:
    """The `matchConditions` of the webhook that stands for a policy."""
    named = dict(policy.conditions)
    if policy.params is None:
        named[REFUSED] = " || ".join(f"!({_whole(each.expression, policy.variables)})" for each in policy.validations)
    if any(_NAMESPACE.search(text) for text in _texts(policy)):
        # It deletes nothing but what is in a terminating namespace: the one thing that conditions cannot see.
        named["not-the-namespace-controller"] = (
            f"request.operation != 'DELETE' || request.userInfo.username != '{NAMESPACE_CONTROLLER}'"
        )
    return [{"name": name, "expression": expression} for name, expression in named.items()]


def _texts(policy: AdmissionPolicy) -> list[str]:
    return [*policy.variables.values(), *(each.expression for each in policy.validations)]


def _whole(expression: str, variables: Mapping[str, str]) -> str:
    """An expression without a policy's variables, which conditions do not have, and of an object in no namespace."""
    written_out = _VARIABLE.sub(lambda found: f"({_whole(variables[found[1]], variables)})", expression)
    return _NAMESPACE.sub("dyn(null)", written_out)
