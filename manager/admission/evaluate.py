"""Evaluates one of Copyhold's ValidatingAdmissionPolicies as the API server would.

The namespace and the Tenants are read live. When an expression reaches an authorization check, the evaluation stops, a
SubjectAccessReview is sent, and the evaluation restarts with the result. An evaluation therefore never waits, and only the checks
that it reaches cost a request. Source: https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/
"""

from collections.abc import Sequence

from apis.meta import Manifest
from apis.problems import Blocked, Gone, Unavailable
from manager.admission import policies
from manager.apimachinery.meta.attributes import AuthDecision, RequestAttributes, User
from manager.apimachinery.policies.matching import labels
from manager.apimachinery.policies.policy import CODES, UNPROCESSABLE, Denial, Subject, compile_policy
from manager.apimachinery.policies.request import AdmissionRequest, Operation, VersionedKind, VersionedResource
from manager.apimachinery.policies.variables import questions, values
from manager.kube.interfaces import Cluster
from manager.kube.interfaces import Resource as Served
from manager.kube.permissions import review_status
from manager.kube.resources import CRDS

QUESTIONS = 32
"""The maximum number of permission checks for one admission request. The user waits for each of them."""


NAMESPACES = Served("", "v1", "Namespace", "namespaces", namespaced=False)


class NeedsAuthorization(Exception):
    """Interrupts an evaluation that needs the result of a permission check."""

    def __init__(self, asked: RequestAttributes) -> None:
        super().__init__(f"may {asked.user.name} {asked.verb} {asked.resource}?")
        self.asked = asked


class KnownPermissions:
    """The results of the permission checks that were made for one admission request."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._known: dict[tuple[str, ...], AuthDecision] = {}

    def decide(self, asked: RequestAttributes) -> AuthDecision:
        """Return the result of a check. Raises NeedsAuthorization if the check has not been made yet."""
        known = self._known.get(_key(asked))
        if known is None:
            raise NeedsAuthorization(asked)
        return known

    async def ask(self, asked: RequestAttributes) -> None:
        """Send a SubjectAccessReview and store its result. Raises API errors, and Unavailable after `QUESTIONS` checks."""
        if len(self._known) >= QUESTIONS:
            raise Unavailable(f"the request needs more than {QUESTIONS} permission checks: change fewer labels at once")
        status = await review_status(self._cluster, _spec(asked))
        self._known[_key(asked)] = AuthDecision(bool(status.get("allowed")), status.get("reason") or "")


class Reviewer:
    """Answers AdmissionReviews with one compiled policy."""

    def __init__(self, cluster: Cluster, policy: policies.AdmissionPolicy) -> None:
        self._cluster = cluster
        self._crd = policy.crd
        self._policy = compile_policy(policy.manifests()[0])

    async def review(self, request: Manifest) -> Manifest:
        """Return the `response` to a review's `request`. Raises API errors."""
        denial = await self._denial(admission_request(request))
        if denial is None:
            return {"allowed": True}
        code = CODES.get(denial.reason, UNPROCESSABLE)
        return {"allowed": False, "status": {"code": code, "reason": denial.reason, "message": denial.message}}

    async def _denial(self, request: AdmissionRequest) -> Denial | None:
        """Return the policy's first denial of the request, if any."""
        namespace = await self._cluster.get(NAMESPACES, "", request.home, metadata=True) if request.home else None
        # For the subresource of a Namespace, a namespace selector applies to the stored Namespace itself.
        selected = request.old if request.of_namespaces else namespace
        matched = self._policy.constraints.match(request, lambda _name: labels(selected or {}))
        if matched is None:
            return None
        rights = KnownPermissions(self._cluster)
        for params in await self._params():
            subject = Subject(values(request, matched, params, namespace), questions(request, rights))
            denials = await self._denials(subject, rights)
            if denials:
                return denials[0]
        return None

    async def _denials(self, subject: Subject, rights: KnownPermissions) -> list[Denial]:
        while True:
            try:
                return list(self._policy.denials(subject))
            except NeedsAuthorization as question:
                await rights.ask(question.asked)

    async def _params(self) -> Sequence[Manifest | None]:
        """Return all objects of the policy's `paramKind`, or [None] if it has no parameters."""
        named = self._policy.param_kind
        if named is None:
            return [None]
        try:
            return (await self._cluster.list(await self._cluster.resource(named["apiVersion"], named["kind"]))).items
        except Blocked, Gone:
            if await self._cluster.get(CRDS, "", self._crd, metadata=True) is not None:
                raise
            return []  # the objects were deleted with their CRD


def admission_request(request: Manifest) -> AdmissionRequest:
    """Convert the `request` of an AdmissionReview."""
    return AdmissionRequest(
        operation=Operation(request["operation"]),
        kind=VersionedKind(**request["kind"]),
        resource=_resource(request["resource"]),
        user=_user(request.get("userInfo") or {}),
        object=request.get("object"),
        old=request.get("oldObject"),
        name=request.get("name") or "",
        namespace=request.get("namespace") or "",
        subresource=request.get("subResource") or "",
        options=request.get("options") or {},
        dry_run=bool(request.get("dryRun")),
    )


def _resource(named: Manifest) -> VersionedResource:
    return VersionedResource(named["group"], named["version"], named["resource"])


def _user(info: Manifest) -> User:
    extra = {key: tuple(values or ()) for key, values in (info.get("extra") or {}).items()}
    return User(info.get("username") or "", info.get("uid") or "", tuple(info.get("groups") or ()), extra)


def _key(asked: RequestAttributes) -> tuple[str, ...]:
    return (asked.user.name, asked.verb, asked.path, asked.group, asked.resource, asked.subresource, asked.namespace, asked.name)


def _spec(asked: RequestAttributes) -> Manifest:
    user = asked.user
    extra = {key: list(values) for key, values in user.extra.items()}
    who = {"user": user.name, "uid": user.uid, "groups": list(user.groups), "extra": extra}
    if asked.path:
        return {**who, "nonResourceAttributes": {"path": asked.path, "verb": asked.verb}}
    about = {"group": asked.group, "version": asked.version, "resource": asked.resource, "subresource": asked.subresource}
    return {**who, "resourceAttributes": {**about, "verb": asked.verb, "namespace": asked.namespace, "name": asked.name}}
