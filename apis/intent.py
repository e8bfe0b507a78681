"""The Intent: the common form into which every kind of parent is converted for the planner."""

from collections.abc import Mapping
from dataclasses import field
from enum import StrEnum
from typing import NamedTuple

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.selector import Selector
from copyhold.apis.values import value_class


class Family(StrEnum):
    """The API groups that the controller can serve. The value is the argument of `--family`."""

    NATIVE = "native"
    V1 = "stakater-v1"
    LEGACY = "stakater-legacy"
    V2 = "stakater-v2"


class Creation(StrEnum):
    """What happens to an unmanaged object with a target's name. `Merge` adopts it, and `TakeOver` treats it as created."""

    OWNER = "Owner"
    MERGE = "Merge"
    TAKE_OVER = "TakeOver"


class Deletion(StrEnum):
    """What happens to a target that is no longer wanted."""

    REMOVE = "Remove"
    ORPHAN = "Orphan"


class Protection(StrEnum):
    """What `protect` covers: the whole object, or only the fields that Copyhold applies."""

    OBJECT = "Object"
    FIELDS = "Fields"


class Pace(StrEnum):
    """Whether the changes of a group wait for the waves of `spec.rollout`."""

    WAVES = "Waves"
    IMMEDIATE = "Immediate"


class Engine(StrEnum):
    """The template engine for the strings of a group. `none` renders nothing, and `gotemplate` applies only to `template`."""

    JINJA = "jinja"
    NONE = "none"
    GOTEMPLATE = "gotemplate"


class OnMissingKey(StrEnum):
    """What a Go template does with a key that a map does not have. The values are those of Go's option `missingkey`."""

    ZERO = "zero"
    ERROR = "error"
    INVALID = "invalid"


class ScopeKind(StrEnum):
    """The units for which a parent's groups are rendered."""

    NAMESPACE = "Namespace"  # each namespace of each selected tenant
    TENANT = "Tenant"  # once per selected tenant
    ALL_NAMESPACES = "AllNamespaces"  # each namespace that matches, tenant or not
    NONE = "None"  # once


@value_class
class Policy:
    """How the targets of one group are applied and pruned."""

    creation: Creation = Creation.OWNER
    protect: bool = True
    force: bool = False
    deletion: Deletion = Deletion.REMOVE
    condition: str | None = None
    protection: Protection = Protection.OBJECT
    merge_lists: tuple[str, ...] = ()  # paths such as `.imagePullSecrets`
    recreate: bool = False
    wait: bool = False  # also True if there is a `ready_expr`
    ready_expr: str | None = None
    rollout: Pace = Pace.WAVES
    until: str = ""  # when the targets of a library's group are pruned, in RFC 3339
    confirm_deletion: bool = False
    restart: bool = False
    disposable: bool = False

    @property
    def kept(self) -> Policy:
        """The policy as the inventory stores it: without the fields that matter only to an apply."""
        plain = self.condition is None and self.protection is Protection.OBJECT and not self.merge_lists and not self.recreate
        if plain and not self.wait and not self.restart:
            return self
        return Policy(
            self.creation,
            self.protect,
            self.force,
            self.deletion,
            rollout=self.rollout,
            until=self.until,
            confirm_deletion=self.confirm_deletion,
            disposable=self.disposable,
        )


@value_class
class Query:
    """Selects existing objects by name or by labels. Its strings are templates over `tenant`, `namespace` and `parent`.

    An empty `namespace` means the unit's namespace. For the copies of a TenantResource, it means the parent's namespace.
    """

    index: str
    api_version: str
    kind: str
    namespace: str = ""
    name: str = ""
    selector: Selector | None = None
    optional: bool = True
    copy_name: str = ""  # the name of the copy, if it is not that of the source
    keys: tuple[str, ...] = ()  # the data keys that a copy gets; empty means all
    where: str = ""  # a CEL filter over `item`
    status: bool = False  # the objects include their status
    rename_keys: tuple[tuple[str, str], ...] = ()  # the data keys of the source, and their names in a copy

    @property
    def selects_all(self) -> bool:
        """Whether it reads all objects of its kind, before `where`."""
        return not (self.name or (self.selector and self.selector.requirements))


@value_class
class KeyRef:
    """One key of a Secret or ConfigMap. An empty `namespace` means that of the referring object."""

    kind: str
    name: str
    key: str
    namespace: str = ""


@value_class
class ObjectRef:
    """A value in one object, or in the list of all objects if `name` is empty. `json_path` starts with a dot."""

    api_version: str
    kind: str
    json_path: str
    name: str = ""
    namespace: str = ""
    namespaces: Selector | None = None  # list the objects in the namespaces that match


@value_class
class ParameterValue:
    """An instance's value for one parameter: a literal, or a source and a default for when reading it fails."""

    name: str
    value: str | None = None
    source: KeyRef | ObjectRef | None = None
    default: str | None = None


@value_class
class Instance:
    """A Template to render, and the values of its parameters."""

    template: Ref
    parameters: tuple[ParameterValue, ...] = ()
    sync: bool = False  # render again when the Template or a source changes; in v2, the Template decides this
    elsewhere: bool = False  # a manifest may name a namespace other than the unit's
    reader: str = ""  # the ServiceAccount of the instance's namespace that reads the parameters; "" for the shared one


@value_class
class WriteOptions:
    """How a target is written if plain server-side apply is not enough. Template Operator's APIs use these options."""

    retain: bool = False  # keep a field that is no longer rendered, except a data key; null removes it
    take: bool = False  # treat an adopted object as created, so that pruning deletes it
    owner: Manifest | None = None  # the controller owner reference for created objects
    yields: tuple[str, str, str] | None = None  # apiVersion, kind and name of a controller that `owner` may replace
    ignore: tuple[str, ...] = ()  # dot paths that keep their live value after the first apply
    repair: bool = True  # if False, drift is ignored; only a missing object or a new payload is written
    salt: str = ""  # changing it causes an apply, even if the manifest is unchanged
    secret: bool = False  # the content may come from a Secret, so the API server's messages are redacted
    keep: tuple[str, ...] = field(default=(), compare=False)  # key prefixes and finalizers that `ignore` cannot change
    once: bool = field(default=False, compare=False)  # the instance freezes after this apply
    # Set while a v1 instance is unedited since an upgrade. Its dropped keys stay, and a null removes none of these strings.
    kept_values: frozenset[str] | None = field(default=None, compare=False)
    generated: bool = field(default=False, compare=False)  # it has generated values, which a restore may bring back
    varies: bool = field(default=False, compare=False)  # its group reads the time or random values, so each rendering may differ
    crd_file: bool = False  # a CRD from a chart's `crds/` folder: it is never deleted, and only its creator updates it
    stays: bool = False  # it outlives its instance, so it has `deletion: Orphan` and no reference to `owner`


@value_class
class NameFilter:
    """Selects names by glob patterns. An empty `include` selects every name, and `exclude` takes precedence."""

    include: tuple[str, ...] = ()
    exclude: tuple[str, ...] = ()


@value_class
class Group:
    """One entry of `spec.resources`: the sources to render, and the policy for the resulting targets."""

    name: str
    policy: Policy = field(default_factory=Policy)
    namespace_selector: Selector | None = None
    context: tuple[Query, ...] = ()
    targets: tuple[Manifest, ...] = ()
    template: str = ""
    copies: tuple[Query, ...] = ()
    labels: Mapping[str, str] = field(default_factory=dict)
    annotations: Mapping[str, str] = field(default_factory=dict)
    rendered: tuple[Manifest, ...] = ()  # manifests that were rendered and reviewed earlier
    instance: Instance | None = None  # a Template instead of the sources above
    engine: Engine = Engine.JINJA
    namespace_names: NameFilter | None = None
    place: str = ""  # its path in messages, if that is not its position in `spec.resources`
    missing_key: OnMissingKey = OnMissingKey.ZERO  # only for Engine.GOTEMPLATE
    for_each: Query | None = None  # the group is rendered once for each of its objects

    @property
    def queries(self) -> dict[str, Query]:
        """All its queries, by their field path in the group."""
        found = {f"context.resources[{at}]": query for at, query in enumerate(self.context)}
        found |= {f"namespacedItems[{at}]": query for at, query in enumerate(self.copies)}
        return found if self.for_each is None else found | {"forEach": self.for_each}

    @property
    def reads_secrets(self) -> bool:
        """Whether its targets may contain data from a Secret. Error messages about them are then redacted."""
        queries = filter(None, (*self.context, *self.copies, self.for_each))
        return any((query.api_version, query.kind) == ("v1", "Secret") for query in queries)


class GroupRef(NamedTuple):
    """Refers to one group of a parent. `policy.render.groups` builds it."""

    path: str  # in the current spec, such as "spec.resources[0]"
    id: str = ""  # independent of the group's position and policy, so that a record can store it
    basis: str = ""  # `Record.basis`, once the sources have been read for a unit


NO_GROUP = GroupRef("")


@value_class
class Scope:
    """Selects the units of a parent. `home` is the namespace of a TenantResource, which determines its tenant.

    For AllNamespaces, `namespaces` narrows the selection, and a `home` is the only unit.
    """

    kind: ScopeKind
    tenants: Selector | None = None
    home: str = ""
    namespaces: Selector | None = None


@value_class
class Identity:
    """A ServiceAccount to impersonate."""

    namespace: str
    name: str

    @property
    def user(self) -> str:
        """Its user name in RBAC."""
        return f"system:serviceaccount:{self.namespace}:{self.name}"

    @property
    def groups(self) -> tuple[str, str]:
        """Its groups in RBAC, except the group of all authenticated users."""
        return "system:serviceaccounts", f"system:serviceaccounts:{self.namespace}"


CALLER = Identity("", "")
"""No ServiceAccount: the Python library uses its caller's credentials."""


@value_class
class Gate:
    """The state of temporary access: the phase in the status, and the end time in RFC 3339 ("" for none)."""

    phase: str
    until: str = ""


@value_class
class Stage:
    """The units that get a change after those of the earlier stages."""

    name: str
    selector: Selector | None  # None: all units that no earlier stage selects
    batch_size: int | str | None = None  # a percentage refers to the stage's units; None: that of the rollout
    manual: bool = False  # its first wave waits for a promotion


@value_class
class Rollout:
    """How a change reaches the units in waves. Durations are in seconds."""

    canary: Selector | None
    batch_size: int | str  # a number of units, or a percentage such as "10%"
    interval: float
    timeout: float
    max_failures: int
    stages: tuple[Stage, ...] = ()
    revert: Pace = Pace.WAVES


@value_class
class Intent:
    """The desired state of one parent."""

    groups: tuple[Group, ...]
    scope: Scope
    identity: Identity | None = None  # None: the configured default
    depends_on: tuple[str, ...] = ()
    resync: float = 600.0  # seconds; 0 disables the resync
    cordoned: bool = False
    gate: Gate | None = None  # targets are wanted only while the gate is open (`policy.render.permit_gate`)
    family: Family = Family.NATIVE
    rollout: Rollout | None = None
    # A cluster-scoped instance cannot name namespaces. These say which `kube-*` namespaces of its scope it serves.
    listed_namespaces: frozenset[str] = frozenset()  # the keys of `status.deployedNamespaces`, which it keeps serving
    adds_system_namespaces: bool = False  # whether it also serves the others

    @property
    def instance(self) -> Instance | None:
        """The Template that it instantiates, or None if it has its own sources."""
        return next((group.instance for group in self.groups if group.instance is not None), None)
