"""Builds the manifests of one ValidatingAdmissionPolicy and its binding."""

from collections.abc import Mapping, Sequence
from dataclasses import field

from copyhold.apis.meta import GROUP, PARENT_EXTRA, PROTECTED, RESTRICTED, Manifest
from copyhold.apis.values import value_class

API_VERSION = "admissionregistration.k8s.io/v1"
POLICY = "ValidatingAdmissionPolicy"
BINDING = "ValidatingAdmissionPolicyBinding"
MUTATING = "MutatingWebhookConfiguration"
VALIDATING = "ValidatingWebhookConfiguration"

NAMESPACE_NAME = "kubernetes.io/metadata.name"

LABELS = {"app.kubernetes.io/managed-by": "copyhold"}
SELECTOR = ",".join(f"{key}={value}" for key, value in LABELS.items())
"""Selects all of Copyhold's policies, bindings and webhook configurations, including those of older versions."""

SYSTEM = ("system:apiserver", "system:kube-controller-manager", "system:kube-scheduler")
SYSTEM_ACCOUNTS = "system:serviceaccount:kube-system:"
NOT_SYSTEM = f"!(request.userInfo.username in {list(SYSTEM)} || request.userInfo.username.startsWith('{SYSTEM_ACCOUNTS}'))"
"""CEL: the user is not a Kubernetes controller, the scheduler or the API server.

The API server writes its bootstrap roles at startup, and does not become ready while admission denies that.
"""

IS_MANAGER = f"(has(request.userInfo.extra) && '{PARENT_EXTRA}' in request.userInfo.extra)"
"""CEL: the request has the impersonation extra that only the controller may send."""

IS_RESTRICTED = f"({IS_MANAGER} && '{RESTRICTED}' in request.userInfo.extra['{PARENT_EXTRA}'])"
"""CEL: the controller sends the request for a local parent, which must not change what the platform protects."""

NOT_A_PERMIT = f"request.kind.kind != 'ResourcePermit' || request.kind.group != '{GROUP}'"
"""CEL: the object is no ResourcePermit. No parent may lock a permit, because its users could then not end it."""

MAY_WRITE_RECORDS = f"authorizer.group('{GROUP}').resource('records').check('update').allowed()"
"""CEL: the user may write inventories, cluster-wide, and can therefore assign any object to any parent."""

MAY_DELETE_RECORDS = f"authorizer.group('{GROUP}').resource('records').check('delete').allowed()"
"""CEL: the user may delete any permit, and is not bound by the protection of a local parent."""


def labelled(thing: str, label: str = PROTECTED) -> str:
    """CEL: `thing` has this label. `thing` is `object` or `oldObject`."""
    return f"('{label}' in {thing}.metadata.?labels.orValue({{}}))"


@value_class
class ResourceRule:
    """The requests that a policy matches. A resource is `plural` or `plural/subresource`, and either part may be `*`."""

    groups: tuple[str, ...]
    resources: tuple[str, ...]
    operations: tuple[str, ...]

    def manifest(self) -> Manifest:
        """One `NamedRuleWithOperations`."""
        return {
            "apiGroups": list(self.groups),
            "apiVersions": ["*"],
            "operations": list(self.operations),
            "resources": list(self.resources),
            "scope": "*",
        }


@value_class
class Validation:
    """A rule and its error message. `explain` is a CEL expression for the message. If it fails, `message` is used."""

    expression: str
    message: str
    explain: str

    def manifest(self) -> Manifest:
        """One `Validation`. Without a reason the status would be 422, as if the object were malformed."""
        return {
            "expression": self.expression,
            "message": self.message,
            "messageExpression": self.explain,
            "reason": "Forbidden",
        }


@value_class
class AdmissionPolicy:
    """A policy with its binding of the same name.

    - `conditions` are the match conditions. The API server evaluates every match condition, even after a false one, so the
       manifest joins them with `&&`. Put a cheap condition that exempts many requests first.
    - `variables` are evaluated at most once, when they are first used.
    - `label` limits the policy to objects that have that label before or after the request.
    - `namespace` limits the policy to that Namespace and the objects in it.
    - `params` is an apiVersion and a kind. The policy is evaluated for each object of that kind. For a namespaced kind, these
       are the objects in the request's namespace.
    - `crd` is set if the policy matches objects that are not Copyhold's. It must not outlive that CRD or the controller.
    """

    name: str
    rules: tuple[ResourceRule, ...]
    validations: tuple[Validation, ...]
    conditions: Mapping[str, str] = field(default_factory=dict)
    variables: Mapping[str, str] = field(default_factory=dict)
    label: str = ""
    namespace: str = ""
    params: tuple[str, str] | None = None
    crd: str = ""

    def manifests(self) -> tuple[Manifest, Manifest]:
        """The policy and its binding. The server's defaults are spelled out, so that the stored spec equals this one."""
        return self._policy(), self._binding()

    def _policy(self) -> Manifest:
        spec: Manifest = {
            "failurePolicy": "Fail",
            "matchConstraints": {
                "matchPolicy": "Equivalent",
                "namespaceSelector": namespace_selector([self.namespace] if self.namespace else ()),
                "objectSelector": {"matchExpressions": [{"key": self.label, "operator": "Exists"}]} if self.label else {},
                "resourceRules": [rule.manifest() for rule in self.rules],
            },
            "validations": [validation.manifest() for validation in self.validations],
        }
        if self.conditions:
            spec["matchConditions"] = _expressions({"applies": " && ".join(f"({each})" for each in self.conditions.values())})
        if self.variables:
            spec["variables"] = _expressions(self.variables)
        if self.params:
            api_version, kind = self.params
            spec["paramKind"] = {"apiVersion": api_version, "kind": kind}
        return _object(POLICY, self.name, spec)

    def _binding(self) -> Manifest:
        spec: Manifest = {"policyName": self.name, "validationActions": ["Deny"]}
        if self.params:
            spec["paramRef"] = {"selector": {}, "parameterNotFoundAction": "Allow"}
        return _object(BINDING, self.name, spec)


def namespace_selector(names: Sequence[str]) -> Manifest:
    """A `namespaceSelector` for these namespaces, or for all if there are no names."""
    return {"matchExpressions": [{"key": NAMESPACE_NAME, "operator": "In", "values": list(names)}]} if names else {}


def _expressions(named: Mapping[str, str]) -> list[Manifest]:
    return [{"name": name, "expression": expression} for name, expression in named.items()]


def _object(kind: str, name: str, spec: Manifest) -> Manifest:
    return {"apiVersion": API_VERSION, "kind": kind, "metadata": {"name": name, "labels": dict(LABELS)}, "spec": spec}
