"""Authorizes requests by the stored Roles, ClusterRoles and bindings, and reloads them when they change."""

from collections.abc import Iterator

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.attributes import ACCOUNT_PREFIX, MASTERS, AuthDecision, RequestAttributes, User
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.common.lru import LruCache
from copyhold.manager.embedded.auth.objects import Objects
from copyhold.manager.embedded.auth.refusal import refusal
from copyhold.manager.embedded.auth.rule import RbacRule
from copyhold.manager.embedded.storage.store import StoreKey

GROUP = "rbac.authorization.k8s.io"
ROLES = f"roles.{GROUP}"
CLUSTER_ROLES = f"clusterroles.{GROUP}"
ROLE_BINDINGS = f"rolebindings.{GROUP}"
CLUSTER_ROLE_BINDINGS = f"clusterrolebindings.{GROUP}"
RESOURCES = (ROLES, CLUSTER_ROLES, ROLE_BINDINGS, CLUSTER_ROLE_BINDINGS)

KEPT = 20_000
"""The maximum number of cached decisions. The cache is cleared when a role or binding changes."""


@value_class
class GrantedRule:
    """A rule that applies to a user. `source` describes the binding that grants it."""

    rule: RbacRule
    source: str


@value_class
class _SubjectBinding:
    """A binding, indexed by one of its subjects. If several subjects match a user, the first one is reported."""

    position: int
    subject: int
    reference: Manifest
    source: str


_Bindings = dict[tuple[str, str], list[_SubjectBinding]]
"""The bindings of a namespace, or of the cluster, by subject: ("User" or "Group", name)."""


class RbacAuthorizer:
    """RBAC authorization from stored objects.

    A decision always reflects the current objects. Members of `system:masters` have all permissions.
    If several bindings allow a request, the reason names the first by name. The real server names any of them.
    """

    def __init__(self, objects: Objects) -> None:
        self._objects = objects
        self._stamp: tuple[int, ...] = ()
        self._answers: LruCache[tuple[object, ...], tuple[list[GrantedRule], str]] = LruCache(KEPT)
        self._bindings: dict[str, tuple[int, _Bindings]] = {}
        self._rules: dict[StoreKey, tuple[str, tuple[RbacRule, ...]]] = {}

    def decide(self, asked: RequestAttributes) -> AuthDecision:
        """Decide whether the request is allowed. The reason for a denial names the bound roles that do not exist."""
        if MASTERS in asked.user.groups:
            return AuthDecision(True)
        grants, trouble = self._matching_grants(asked)
        for grant in grants:
            if not grant.rule.names or asked.path or asked.name in grant.rule.names:
                return AuthDecision(True, f"RBAC: allowed by {grant.source}")
        return AuthDecision(False, trouble)

    def require(self, asked: RequestAttributes) -> None:
        """Raise 403 unless the request is allowed."""
        decision = self.decide(asked)
        if not decision.allowed:
            raise refusal(asked, decision.reason)

    def rules(self, user: User, namespace: str) -> tuple[tuple[RbacRule, ...], str]:
        """Return a user's rules in a namespace ("" for cluster scope), and a message about roles that could not be resolved."""
        found, errors = self._resolve(user, namespace)
        return tuple(grant.rule for grant in found), _join_errors(errors)

    def rules_of(self, reference: Manifest, namespace: str) -> tuple[RbacRule, ...]:
        """Return the rules of the role that a binding refers to. `namespace` is "" for a ClusterRoleBinding. Raises 404."""
        kind, name = reference.get("kind", ""), reference.get("name", "")
        if kind == "ClusterRole":
            return self._role(StoreKey(CLUSTER_ROLES, "", name), "clusterrole")
        if kind == "Role":
            return self._role(StoreKey(ROLES, namespace, name), "role")
        raise StatusError(500, "", f"unsupported role reference kind: {quote(kind)}")

    def _matching_grants(self, asked: RequestAttributes) -> tuple[list[GrantedRule], str]:
        stamp = tuple(map(self._objects.touched, RESOURCES))
        if stamp != self._stamp:
            self._answers, self._stamp = LruCache(KEPT), stamp
        user = asked.user
        # The key omits the object's name, so requests for many objects share one entry.
        question = (
            user.name,
            user.groups,
            asked.verb,
            asked.group,
            asked.resource,
            asked.subresource,
            asked.namespace,
            asked.path,
        )
        known = self._answers.get(question)
        if known is None:
            found, errors = self._resolve(user, asked.namespace)
            # The real server starts the reason for a denial with the name of the authorizer.
            trouble = f"rbac: RBAC: {_join_errors(errors)}" if errors else ""
            known = self._answers.put(question, ([grant for grant in found if grant.rule.concerns(asked)], trouble))
        return known

    def _resolve(self, user: User, namespace: str) -> tuple[list[GrantedRule], list[str]]:
        found: list[GrantedRule] = []
        errors: list[str] = []
        for place in ("", namespace) if namespace else ("",):
            for bound in _bindings_of(self._bindings_in(place), user):
                try:
                    rules = self.rules_of(bound.reference, place)
                except StatusError as error:
                    errors.append(error.message)
                    continue
                found.extend(GrantedRule(rule, bound.source) for rule in rules)
        return found, errors

    def _bindings_in(self, namespace: str) -> _Bindings:
        resource = ROLE_BINDINGS if namespace else CLUSTER_ROLE_BINDINGS
        stamp = self._objects.touched(resource)
        known = self._bindings.get(namespace)
        if known is None or known[0] != stamp:
            known = stamp, _by_subject(self._objects.manifests(resource, namespace), namespace)
            self._bindings[namespace] = known
        return known[1]

    def _role(self, key: StoreKey, kind: str) -> tuple[RbacRule, ...]:
        role = self._objects.read(key)
        if role is None:
            raise StatusError(404, "NotFound", f"{kind}.{GROUP} {quote(key.name)} not found")
        version = f"{role['metadata'].get('uid')} {role['metadata'].get('resourceVersion')}"
        known = self._rules.get(key)
        if known is None or known[0] != version:
            known = version, tuple(map(RbacRule.of, role.get("rules") or ()))
            if len(self._rules) > KEPT:
                self._rules.clear()
            self._rules[key] = known
        return known[1]


def _by_subject(bindings: Iterator[Manifest], namespace: str) -> _Bindings:
    found: _Bindings = {}
    for position, binding in enumerate(bindings):
        for index, subject in enumerate(binding.get("subjects") or ()):
            who = _subject_key(subject, namespace)
            if who is not None:
                bound = _SubjectBinding(position, index, binding["roleRef"], _source(binding, subject, namespace))
                found.setdefault(who, []).append(bound)
    return found


def _subject_key(subject: Manifest, namespace: str) -> tuple[str, str] | None:
    kind, name = subject.get("kind", ""), subject.get("name", "")
    if kind in ("User", "Group"):
        return kind, name
    home = subject.get("namespace") or namespace
    # In a ClusterRoleBinding there is no namespace to fall back to.
    return ("User", f"{ACCOUNT_PREFIX}{home}:{name}") if kind == "ServiceAccount" and home else None


def _bindings_of(bindings: _Bindings, user: User) -> list[_SubjectBinding]:
    """Return the bindings of the user and the user's groups, in order and without duplicates."""
    first: dict[int, _SubjectBinding] = {}
    for who in (("User", user.name), *(("Group", group) for group in user.groups)):
        for bound in bindings.get(who, ()):
            known = first.get(bound.position)
            if known is None or bound.subject < known.subject:
                first[bound.position] = bound
    return [first[position] for position in sorted(first)]


def _source(binding: Manifest, subject: Manifest, namespace: str) -> str:
    name = binding["metadata"]["name"]
    reference = binding["roleRef"]
    kind, title = ("RoleBinding", f"{name}/{namespace}") if namespace else ("ClusterRoleBinding", name)
    who = subject.get("name", "")
    if subject.get("kind") == "ServiceAccount":
        who = f"{who}/{subject.get('namespace') or namespace}"
    role = f"{reference.get('kind', '')} {quote(reference.get('name', ''))}"
    return f"{kind} {quote(title)} of {role} to {subject.get('kind', '')} {quote(who)}"


def _join_errors(errors: list[str]) -> str:
    """Join errors as the real server does, without duplicates."""
    once = list(dict.fromkeys(errors))
    return once[0] if len(once) == 1 else f"[{', '.join(once)}]" if once else ""
