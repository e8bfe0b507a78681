"""Evaluates roles, bindings and ClusterRole aggregation (https://kubernetes.io/docs/reference/access-authn-authz/rbac/)."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from hashlib import sha256
from typing import Any, Final, NamedTuple

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.selector import Requirement, Selector
from copyhold.apis.values import value_class
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.permits.permissions.grants import words

ROLES: Final = ("Role", "ClusterRole")
BINDINGS: Final = ("RoleBinding", "ClusterRoleBinding")
_ACCOUNT_USER: Final = "system:serviceaccount:"
_OPERATORS: Final = ("In", "NotIn", "Exists", "DoesNotExist")


class RoleKey(NamedTuple):
    """Identifies a role. `kind` is Role or ClusterRole, and `namespace` is empty for a ClusterRole."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


@value_class
class Role:
    """A Role or ClusterRole. `selectors` come from its `aggregationRule`. `uid` is empty for a role of the snapshot."""

    key: RoleKey
    rules: tuple[Manifest, ...] = ()
    labels: Mapping[str, str] | None = None
    selectors: tuple[Selector, ...] = ()
    uid: str = ""

    @classmethod
    def of(cls, manifest: Manifest, *, uid: str = "") -> Role:
        """Parse a manifest."""
        ref, metadata = Ref.of(manifest), manifest.get("metadata") or {}
        aggregation = _map(manifest.get("aggregationRule")).get("clusterRoleSelectors")
        return cls(
            RoleKey(ref.kind, "" if ref.kind == "ClusterRole" else ref.namespace, ref.name),
            tuple(_maps(manifest.get("rules"))),
            _map(metadata.get("labels")),
            tuple(selector for each in _maps(aggregation) if (selector := _selector(each)) is not None),
            uid,
        )

    def takes(self, other: Role) -> bool:
        """Whether this ClusterRole aggregates the other one."""
        return (
            self.key.kind == other.key.kind == "ClusterRole"
            and other.key != self.key
            and any(selector.matches(other.labels or {}) for selector in self.selectors)
        )


@value_class
class Binding:
    """A RoleBinding (with a namespace) or ClusterRoleBinding. `subjects` are written as in grants: `User/alice`."""

    namespace: str
    name: str
    role: RoleKey
    subjects: tuple[str, ...]

    @classmethod
    def of(cls, manifest: Manifest) -> Binding:
        """Parse a manifest."""
        ref, reference = Ref.of(manifest), _map(manifest.get("roleRef"))
        namespace = "" if ref.kind == "ClusterRoleBinding" else ref.namespace
        kind = str(reference.get("kind", ""))
        role = RoleKey(kind, "" if kind == "ClusterRole" else namespace, str(reference.get("name", "")))
        subjects = {subject(each, namespace) for each in _maps(manifest.get("subjects"))}
        return cls(namespace, ref.name, role, tuple(sorted(subjects)))

    def __str__(self) -> str:
        return f"RoleBinding {self.namespace}/{self.name}" if self.namespace else f"ClusterRoleBinding {self.name}"


def subject(manifest: Mapping[str, Any], namespace: str) -> str:
    """Format a subject as `User/alice`, `Group/sre` or `ServiceAccount/ns/name`.

    The user name of a ServiceAccount is formatted as that ServiceAccount.
    """
    kind, name = str(manifest.get("kind", "")), str(manifest.get("name", ""))
    if kind == "ServiceAccount":
        return account(str(manifest.get("namespace") or namespace), name)
    home, colon, own = name.removeprefix(_ACCOUNT_USER).partition(":")
    if kind == "User" and colon and name.startswith(_ACCOUNT_USER):
        return account(home, own)
    return f"{kind}/{name}"


def account(namespace: str, name: str) -> str:
    """Format a ServiceAccount as a subject."""
    return f"ServiceAccount/{namespace}/{name}"


def laid_over(target: Manifest, live: Manifest | None) -> Manifest:
    """Return the target as it would be after the apply.

    `rules`, `aggregationRule`, `roleRef` and `subjects` are each replaced as a whole. Omitted fields and labels keep their live
    values.
    """
    if live is None:
        return target
    stated = {name: value for name, value in target.items() if value is not None}
    labels = {**_map(live["metadata"].get("labels")), **_map((target.get("metadata") or {}).get("labels"))}
    return {**live, **stated, "metadata": {**(target.get("metadata") or {}), "labels": labels}}


def rules_of(key: RoleKey, known: Mapping[RoleKey, Role]) -> tuple[Manifest, ...]:
    """The distinct rules of a known role and of all known roles that it aggregates, sorted by their JSON."""
    rules = (rule for role in _with_aggregated(known[key], known.values()) for rule in role.rules)
    return tuple(rule for _, rule in sorted({canonical(_normalize_rule(rule)): rule for rule in rules}.items()))


def takers(key: RoleKey, known: Mapping[RoleKey, Role]) -> frozenset[RoleKey]:
    """The known ClusterRoles that aggregate this one, directly or indirectly."""
    aggregated = [role for role in known.values() if role.selectors and role.key != key]
    return frozenset(role.key for role in aggregated if any(one.key == key for one in _with_aggregated(role, known.values())))


def role_status(key: RoleKey, known: Mapping[RoleKey, Role]) -> Manifest:
    """The row of `status.roles`. It has no UID and no digest if the role is unknown.

    The digest does not depend on the order of the rules.
    """
    row: Manifest = {"kind": key.kind, "namespace": key.namespace, "name": key.name, "uid": "", "rulesDigest": ""}
    if key in known:
        rules = [_normalize_rule(rule) for rule in rules_of(key, known)]
        row |= {"uid": known[key].uid, "rulesDigest": f"sha256:{sha256(canonical(rules)).hexdigest()}"}
    return {name: value for name, value in row.items() if value or name in ("kind", "name")}


def _with_aggregated(role: Role, known: Collection[Role]) -> Iterator[Role]:
    """Yield a role and each role that it aggregates, directly or indirectly, once."""
    waiting, found = [role], {role.key}
    while waiting:
        one = waiting.pop()
        yield one
        taken = [other for other in known if other.key not in found and one.takes(other)] if one.selectors else []
        found.update(other.key for other in taken)
        waiting += taken


def _normalize_rule(rule: Manifest) -> Manifest:
    return {name: words(value) if isinstance(value, list) else value for name, value in rule.items() if value}


def _selector(manifest: Manifest) -> Selector | None:
    """The selector, or None if the API server would refuse it."""
    expressions = [
        Requirement(str(each.get("key", "")), str(each.get("operator", "")), tuple(words(each.get("values"))))
        for each in _maps(manifest.get("matchExpressions"))
    ]
    if any(each.operator not in _OPERATORS for each in expressions):
        return None
    return Selector.of(_map(manifest.get("matchLabels")), expressions)


def _map(value: Any) -> Manifest:
    return value if isinstance(value, dict) else {}


def _maps(value: Any) -> Iterable[Manifest]:
    # The API server refuses anything but a list of maps, so other values grant nothing.
    return [each for each in value if isinstance(each, dict)] if isinstance(value, list) else []
