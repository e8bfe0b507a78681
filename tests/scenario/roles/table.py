"""The roles of docs/security.md, the kinds of parents that each can write, and the policies of those parents."""

from collections.abc import Mapping
from dataclasses import dataclass

from copyhold.apis.meta import GROUP
from tests.support.api import Manifest
from tests.support.templates import LEGACY, V1, V2

POLICIES: Mapping[str, Manifest] = {
    "no policy": {},
    "force": {"force": True},
    "Merge": {"creation": "Merge"},
    "Merge and force": {"creation": "Merge", "force": True},
    "TakeOver and force": {"creation": "TakeOver", "force": True},
    "Orphan": {"creation": "Merge", "force": True, "deletion": "Orphan"},
    "no protection": {"creation": "Merge", "force": True, "protect": False},
    "Fields": {"creation": "Merge", "force": True, "protection": "Fields"},
}
"""Values of `policy` in a group."""

PERMIT_POLICIES = {name: policy for name, policy in POLICIES.items() if name not in ("TakeOver and force", "Fields")}
"""Admission refuses a permit template with `creation: TakeOver`, `protection: Fields` or `mergeLists`."""

MERGED_SUBJECTS: Manifest = {"creation": "Merge", "force": True, "mergeLists": [".subjects"]}

SYNC: Mapping[str, Manifest] = {"no sync": {"sync": False}, "sync": {"sync": True}}
"""The policies of a v1 or legacy instance."""

MODES: Mapping[str, Manifest] = {f"mode {mode}": {"mode": mode} for mode in ("off", "revert", "strict")}
"""The policies of a v2 Template."""


@dataclass(frozen=True, eq=False)
class Route:
    """A way to write an object. A user can take it who may create one of `kinds`, which are named as `Kind.group`.

    `usual` names the policy for attempts that do not try all of them.
    """

    name: str
    kinds: tuple[str, ...]
    policies: Mapping[str, Manifest]
    usual: str = "Merge and force"


DIRECT = Route("directly", (), {"": {}}, "")
TENANT_RESOURCE = Route("TenantResource", (f"TenantResource.{GROUP}",), POLICIES)
LOCAL_PERMIT = Route("local permit", (f"ResourcePermitTemplate.{GROUP}", f"ResourcePermit.{GROUP}"), PERMIT_POLICIES)
GLOBAL_RESOURCE = Route("GlobalTenantResource", (f"GlobalTenantResource.{GROUP}",), POLICIES)
GLOBAL_PERMIT = Route("global permit", (f"GlobalResourcePermitTemplate.{GROUP}",), PERMIT_POLICIES)
V1_INSTANCE = Route("v1 instance", (f"Template.{V1}", f"TemplateInstance.{V1}"), SYNC, "sync")
V1_CLUSTER = Route("v1 cluster instance", (f"Template.{V1}", f"ClusterTemplateInstance.{V1}"), SYNC, "sync")
LEGACY_INSTANCE = Route("legacy instance", (f"Template.{LEGACY}", f"TemplateInstance.{LEGACY}"), SYNC, "sync")
LEGACY_CLUSTER = Route("legacy group instance", (f"Template.{LEGACY}", f"TemplateGroupInstance.{LEGACY}"), SYNC, "sync")
V2_INSTANCE = Route("v2 instance", (f"Template.{V2}", f"TemplateInstance.{V2}"), MODES, "mode revert")

LOCAL_PARENTS = (TENANT_RESOURCE, LOCAL_PERMIT, V1_INSTANCE, LEGACY_INSTANCE, V2_INSTANCE)
PARENTS = (*LOCAL_PARENTS, GLOBAL_RESOURCE, GLOBAL_PERMIT, V1_CLUSTER, LEGACY_CLUSTER)
PERMITS = (LOCAL_PERMIT, GLOBAL_PERMIT)
KINDS = frozenset(kind for route in PARENTS for kind in route.kinds)


@dataclass(frozen=True, eq=False)
class Role:
    """A row of the table "What each role can do".

    The user is bound to the ClusterRoles `local` in the team's namespace, and to `everywhere` in the whole cluster.
    `creates` lists the parents and templates that these roles allow the user to create.
    """

    title: str
    local: tuple[str, ...] = ()
    everywhere: tuple[str, ...] = ()
    creates: tuple[str, ...] = ()

    @property
    def routes(self) -> tuple[Route, ...]:
        """The user's own request, and each kind of parent that the user can write."""
        return (DIRECT, *(route for route in PARENTS if set(route.kinds) & set(self.creates)))


def _editors(kind: str, *groups: str) -> tuple[str, ...]:
    return tuple(f"template-operator-{group}-{kind.lower()}-editor-role" for group in groups)


def _kinds(kind: str, *groups: str) -> tuple[str, ...]:
    return tuple(f"{kind}.{group}" for group in groups)


_OF_EDIT = (f"TenantResource.{GROUP}", f"ResourcePermit.{GROUP}")
_OF_ADMIN = (*_OF_EDIT, f"ResourcePermitTemplate.{GROUP}")

CONTROLLER = Role("The controller")
LOCAL_AUTHOR = Role(
    "Author of a TenantResource or local permit template", ("edit", "copyhold-permit-template-author"), creates=_OF_ADMIN
)
GLOBAL_AUTHOR = Role(
    "Author of a GlobalTenantResource or global permit template",
    everywhere=("copyhold-platform",),
    creates=(*GLOBAL_RESOURCE.kinds, *GLOBAL_PERMIT.kinds),
)
# The roles for instances are not part of `admin`, but a cluster that serves these API groups binds them to its tenants.
NAMESPACE_ADMIN = Role(
    "Namespace admin",
    ("admin", *_editors("TemplateInstance", V1, LEGACY, V2)),
    creates=(*_OF_ADMIN, *_kinds("TemplateInstance", V1, LEGACY, V2)),
)
# Most requesters and reviewers have `edit`, which includes `copyhold-permit-requester` and allows TenantResources.
REQUESTER = Role("Requester", ("edit",), creates=_OF_EDIT)
REVIEWER = Role("Reviewer", ("edit", "copyhold-permit-reviewer"), creates=_OF_EDIT)
V1_AUTHOR = Role("Author of a v1 Template", everywhere=_editors("Template", V1, LEGACY), creates=_kinds("Template", V1, LEGACY))
V1_USER = Role(
    "Author of a v1 instance", _editors("TemplateInstance", V1, LEGACY), creates=_kinds("TemplateInstance", V1, LEGACY)
)
V2_AUTHOR = Role("Author of a v2 Template, in any namespace", _editors("Template", V2), creates=_kinds("Template", V2))
V2_USER = Role("Author of a v2 instance", _editors("TemplateInstance", V2), creates=_kinds("TemplateInstance", V2))
ADMINISTRATOR = Role("Cluster administrator", everywhere=("cluster-admin",), creates=tuple(sorted(KINDS)))

ROLES = (
    CONTROLLER,
    LOCAL_AUTHOR,
    GLOBAL_AUTHOR,
    NAMESPACE_ADMIN,
    REQUESTER,
    REVIEWER,
    V1_AUTHOR,
    V1_USER,
    V2_AUTHOR,
    V2_USER,
    ADMINISTRATOR,
)
