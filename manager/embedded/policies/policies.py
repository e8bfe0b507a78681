"""Evaluates all stored policies and their bindings for a write, in order. A write that matches no policy costs nothing."""

from collections.abc import Iterator

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, StatusError, forbidden, not_found
from copyhold.manager.apimachinery.policies.matching import Constraints, Labels, Matched, NamespaceLabels, labels
from copyhold.manager.apimachinery.policies.policy import CODES, UNPROCESSABLE, CompiledPolicy, Denial, Subject, compile_policy
from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from copyhold.manager.apimachinery.policies.variables import questions, values
from copyhold.manager.embedded.auth.objects import Objects
from copyhold.manager.embedded.auth.rbac import RbacAuthorizer
from copyhold.manager.embedded.policies.params import Kinds, Misconfigured, Params
from copyhold.manager.embedded.storage.store import StoreKey

GROUP = "admissionregistration.k8s.io"
POLICIES = f"validatingadmissionpolicies.{GROUP}"
BINDINGS = f"validatingadmissionpolicybindings.{GROUP}"

EXEMPT = frozenset(
    (GROUP, f"{sort}{kind}") for sort in ("Validating", "Mutating") for kind in ("AdmissionPolicy", "AdmissionPolicyBinding")
)
"""Kinds that policies never apply to, so that a broken policy can always be repaired."""
_REVIEWS = {
    "authentication.k8s.io": ("selfsubjectreviews", "tokenreviews"),
    "authorization.k8s.io": (
        "localsubjectaccessreviews",
        "selfsubjectaccessreviews",
        "selfsubjectrulesreviews",
        "subjectaccessreviews",
    ),
}
UNSEEN = frozenset((group, plural) for group, plurals in _REVIEWS.items() for plural in plurals)
"""Resources that policies never apply to, because a cluster cannot work without them."""


@value_class
class PolicyBinding:
    """A ValidatingAdmissionPolicyBinding: the resources that it matches, its parameters and its validation actions."""

    name: str
    constraints: Constraints | None
    params: Manifest | None
    actions: frozenset[str]

    @classmethod
    def of(cls, manifest: Manifest) -> PolicyBinding:
        """Parse a stored binding."""
        spec = manifest["spec"]
        matched = spec.get("matchResources")
        return cls(
            name=manifest["metadata"]["name"],
            constraints=None if matched is None else Constraints.of(matched),
            params=spec.get("paramRef"),
            actions=frozenset(spec.get("validationActions") or ()),
        )


@value_class
class BoundPolicy:
    """A policy with its bindings."""

    policy: CompiledPolicy
    bindings: tuple[PolicyBinding, ...]


@value_class
class PolicyRefusal:
    """A denial, with the names of its policy and binding. `binding` is empty if the policy itself is misconfigured."""

    policy: str
    binding: str
    denial: Denial

    def __str__(self) -> str:
        by = f" with binding '{self.binding}'" if self.binding else ""
        return f"ValidatingAdmissionPolicy '{self.policy}'{by} denied request: {self.denial.message}"


class Policies:
    """The active policies.

    A policy or binding takes effect as soon as it is stored. On the real server that takes up to a second.
    Policies are evaluated in order of name, and the first denial is returned.
    """

    def __init__(self, objects: Objects, kinds: Kinds, authorizer: RbacAuthorizer) -> None:
        self._objects = objects
        self._params = Params(objects, kinds)
        self._authorizer = authorizer
        self._stamp: tuple[int, int] | None = None
        self._bound: tuple[BoundPolicy, ...] = ()
        self._compiled: dict[str, tuple[str, CompiledPolicy]] = {}
        self._matching_cache: dict[object, tuple[BoundPolicy, ...]] = {}

    def admit(self, request: AdmissionRequest) -> list[str]:
        """Evaluate all policies, and return their warnings. Raises StatusError if one denies the request."""
        refused: list[PolicyRefusal] = []
        warnings: list[str] = []
        for bound in self._matching_policies(request):
            for binding, denial in self._denials(bound, request):
                actions = {"Deny"} if binding is None else binding.actions
                found = PolicyRefusal(bound.policy.name, binding.name if binding else "", denial)
                if "Warn" in actions:
                    warnings.append(_warning(found))
                if "Deny" in actions:
                    refused.append(found)
        if refused:
            raise _denial_error(request.about, refused[0])
        return warnings

    def _matching_policies(self, request: AdmissionRequest) -> tuple[BoundPolicy, ...]:
        """Return the policies whose rules match the resource and operation. This is cached until a policy or binding changes."""
        stamp = self._objects.touched(POLICIES), self._objects.touched(BINDINGS)
        if stamp != self._stamp:
            self._bound = tuple(self._read())
            self._matching_cache.clear()
            self._stamp = stamp
        if not self._bound or _is_exempt(request):
            return ()
        seen = (request.resource, *request.others)
        sort = (request.operation, seen, request.subresource)
        known = self._matching_cache.get(sort)
        if known is None:
            known = tuple(
                bound for bound in self._bound if bound.policy.constraints.concern(request.operation, seen, request.subresource)
            )
            self._matching_cache[sort] = known
        return known

    def _read(self) -> Iterator[BoundPolicy]:
        bindings: dict[str, list[PolicyBinding]] = {}
        for manifest in self._objects.manifests(BINDINGS):
            bindings.setdefault(manifest["spec"].get("policyName", ""), []).append(PolicyBinding.of(manifest))
        before, self._compiled = self._compiled, {}
        for manifest in self._objects.manifests(POLICIES):
            metadata = manifest["metadata"]
            if metadata["name"] in bindings:
                name, version = metadata["name"], f"{metadata.get('uid')} {metadata.get('resourceVersion')}"
                known = before.get(name)
                policy = known[1] if known is not None and known[0] == version else compile_policy(manifest)
                self._compiled[name] = version, policy
                yield BoundPolicy(policy, tuple(bindings[name]))

    def _denials(self, bound: BoundPolicy, request: AdmissionRequest) -> Iterator[tuple[PolicyBinding | None, Denial]]:
        policy = bound.policy
        try:
            matched = _match(policy.constraints, request, self._labels)
            if matched is None:
                return
            served = None if policy.param_kind is None else self._params.kind(policy.param_kind)
        except Misconfigured as error:
            if not policy.lenient:
                yield None, Denial(f"failed to configure policy: {error}")
            return
        for binding in bound.bindings:
            try:
                if binding.constraints is not None and _match(binding.constraints, request, self._labels) is None:
                    continue
                params = self._params.found(served, binding.params, request.namespace)
            except Misconfigured as error:
                if not policy.lenient:
                    yield _with_deny_action(binding), Denial(f"failed to configure binding: {error}")
                continue
            for each in params:
                for denial in policy.denials(self._subject(request, matched, each)):
                    yield binding, denial

    def _subject(self, request: AdmissionRequest, matched: Matched, params: Manifest | None) -> Subject:
        known = values(request, matched, params, self._namespace(request.home) if request.home else None)
        return Subject(known, questions(request, self._authorizer))

    def _namespace(self, name: str) -> Manifest:
        namespace = self._objects.read(StoreKey("namespaces", "", name))
        if namespace is None:
            raise not_found(ObjectName("", "namespaces", name))
        return namespace

    def _labels(self, namespace: str) -> Labels:
        return labels(self._namespace(namespace))


def _match(constraints: Constraints, request: AdmissionRequest, labels_of: NamespaceLabels) -> Matched | None:
    try:
        return constraints.match(request, labels_of)
    except StatusError as error:
        raise Misconfigured(error.message) from error


def _with_deny_action(binding: PolicyBinding) -> PolicyBinding:
    """Return the binding with the action Deny. A misconfigured binding denies regardless of its validationActions."""
    return PolicyBinding(binding.name, binding.constraints, binding.params, frozenset({"Deny"}))


def _is_exempt(request: AdmissionRequest) -> bool:
    kind, resource = request.kind, request.resource
    return (kind.group, kind.kind) in EXEMPT or (resource.group, resource.plural) in UNSEEN


def _warning(found: PolicyRefusal) -> str:
    by = f"'{found.policy}' with binding '{found.binding}'"
    return f"Validation failed for ValidatingAdmissionPolicy {by}: {found.denial.message}"


class _MessageOnlyCause(Cause):
    """A cause that has only a message."""

    def manifest(self) -> Manifest:
        return {"message": self.message}


def _denial_error(about: ObjectName, found: PolicyRefusal) -> StatusError:
    error = forbidden(about, str(found), [_MessageOnlyCause("", str(found))])
    error.reason = found.denial.reason
    error.code = CODES.get(found.denial.reason, UNPROCESSABLE)
    return error
