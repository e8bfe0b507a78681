"""What every kind is lowered to: one Intent, which the planner understands. Data only."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum

from apis.meta import Manifest, Ref
from apis.selector import Selector


class Family(StrEnum):
    """The families of APIs that are front ends of one manager; the value is the word of `--family`."""

    NATIVE = "native"
    V1 = "stakater-v1"
    LEGACY = "stakater-legacy"
    V2 = "stakater-v2"


class Creation(StrEnum):
    """May a target be there already? `Owner`: absent or ours. `Merge`: adopt what is there."""

    OWNER = "Owner"
    MERGE = "Merge"


class Deletion(StrEnum):
    """What happens to a target that is no longer wanted."""

    REMOVE = "Remove"
    ORPHAN = "Orphan"


class ScopeKind(StrEnum):
    """Over what a parent iterates: the unit that its groups are rendered for."""

    NAMESPACE = "Namespace"  # each namespace of each selected tenant
    TENANT = "Tenant"  # once per selected tenant
    ALL_NAMESPACES = "AllNamespaces"  # each namespace that matches, tenant or not
    NONE = "None"  # once


@dataclass(frozen=True, slots=True)
class Policy:
    """How the targets of one group are written and taken back (seed 003, "Resource policy")."""

    creation: Creation = Creation.OWNER
    protect: bool = True
    force: bool = False
    deletion: Deletion = Deletion.REMOVE
    condition: str | None = None

    @property
    def kept(self) -> "Policy":
        """The policy as memory keeps it: without its condition."""
        return self if self.condition is None else replace(self, condition=None)


@dataclass(frozen=True, slots=True)
class Query:
    """Existing objects to read: one by name, or many by selector. Strings are templates over `tenant`, `namespace` and `parent`.

    `namespace` empty means the namespace that is iterated over (for a TenantResource's copies: its own).
    """

    index: str
    api_version: str
    kind: str
    namespace: str = ""
    name: str = ""
    selector: Selector | None = None
    optional: bool = True


@dataclass(frozen=True, slots=True)
class KeyRef:
    """One key of a Secret or a ConfigMap; `namespace` empty means that of who names it."""

    kind: str
    name: str
    key: str
    namespace: str = ""


@dataclass(frozen=True, slots=True)
class ObjectRef:
    """Something in one object (`name`), or in the list of all (without a name): `json_path` starts with a dot, without braces."""

    api_version: str
    kind: str
    json_path: str
    name: str = ""
    namespace: str = ""


@dataclass(frozen=True, slots=True)
class ParameterValue:
    """What an instance gives for one parameter of its template: a value, or where it is read and what stands in for a failure."""

    name: str
    value: str | None = None
    source: KeyRef | ObjectRef | None = None
    default: str | None = None


@dataclass(frozen=True, slots=True)
class Instance:
    """A Template to be rendered, and what is given for its parameters.

    `sync`: rendered again whenever template or sources change; without it each unit keeps what it was first given. Of v2 the
    Template decides that. `elsewhere`: a manifest may name another namespace than the unit's.
    """

    template: Ref
    parameters: tuple[ParameterValue, ...] = ()
    sync: bool = False
    elsewhere: bool = False


@dataclass(frozen=True, slots=True)
class WriteOptions:
    """How one target is written where that is not plain server-side apply (design, "Words that the front ends need").

    `retain`: a field that is no longer rendered stays, and null removes it. `take`: what is adopted counts as created, and is
    removed with the rest. `owner`: the controller owner reference of what we
    create, `yields`: the (apiVersion, kind, name) of a controller that gives way to it. `ignore`: dot paths that keep their live
    value after the first apply. `repair` False: drift is left alone, only absence or another payload is written. `salt`: what
    counts as another payload although the manifest is the same. `secret`: what it holds may come from a Secret, so that the
    server's words about it are not repeated.
    """

    retain: bool = False
    take: bool = False
    owner: Manifest | None = None
    yields: tuple[str, str, str] | None = None
    ignore: tuple[str, ...] = ()
    repair: bool = True
    salt: str = ""
    secret: bool = False
    keep: tuple[str, ...] = field(default=(), compare=False)


@dataclass(frozen=True, slots=True)
class Group:
    """One entry of `spec.resources`: sources that are rendered, and the policy for what comes out."""

    name: str
    policy: Policy = field(default_factory=Policy)
    namespace_selector: Selector | None = None
    context: tuple[Query, ...] = ()
    targets: tuple[Manifest, ...] = ()
    template: str = ""
    copies: tuple[Query, ...] = ()
    labels: Mapping[str, str] = field(default_factory=dict)
    annotations: Mapping[str, str] = field(default_factory=dict)
    rendered: tuple[Manifest, ...] = ()  # taken as they are: they were rendered, and reviewed, before
    instance: Instance | None = None  # a Template instead of sources of its own

    @property
    def reads_secrets(self) -> bool:
        """May what it renders hold the content of a Secret? Then no answer about it is repeated word for word."""
        return any((query.api_version, query.kind) == ("v1", "Secret") for query in (*self.context, *self.copies))


@dataclass(frozen=True, slots=True)
class Scope:
    """Which units a parent has. `home` is the namespace of a TenantResource: its tenant is the tenant of that namespace.

    `namespaces` narrows AllNamespaces to those that it matches, and there a `home` is the one unit, whatever it is called.
    """

    kind: ScopeKind
    tenants: Selector | None = None
    home: str = ""
    namespaces: Selector | None = None


@dataclass(frozen=True, slots=True)
class Identity:
    """A ServiceAccount to act as."""

    namespace: str
    name: str

    @property
    def user(self) -> str:
        """The user name that RBAC knows."""
        return f"system:serviceaccount:{self.namespace}:{self.name}"


@dataclass(frozen=True, slots=True)
class Gate:
    """When temporary access is given: `phase` is what the parent's status says, `until` its end (RFC 3339; "" for none)."""

    phase: str
    until: str = ""


@dataclass(frozen=True, slots=True)
class Intent:
    """What one parent wants. `identity` None means the configured default; `resync` is in seconds, 0 means never.

    With a `gate` it wants it only while that is open (`policy.plan.gate`).
    """

    groups: tuple[Group, ...]
    scope: Scope
    identity: Identity | None = None
    depends_on: tuple[str, ...] = ()
    resync: float = 600.0
    cordoned: bool = False
    gate: Gate | None = None
    family: Family = Family.NATIVE

    @property
    def instance(self) -> Instance | None:
        """The Template that it is an instance of; None for what has sources of its own."""
        return next((group.instance for group in self.groups if group.instance is not None), None)
