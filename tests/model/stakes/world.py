"""What the users have asked for. It predicts nothing about the controller."""

from dataclasses import dataclass, field
from typing import NamedTuple

PARENTS = ("a", "b", "c", "p", "q")
"""`a` and `b` serve each namespace of the Tenant. So does the TenantResource `c`. `p` and `q` have the scope None."""

UNSCOPED = ("p", "q")
LOCAL = "c"

NAMESPACES = ("n1", "n2", "n3", "n4")
HOME = "n1"
"""The namespace of the TenantResource."""

BOX = "box"
"""The Namespace that `p` and `q` can render. It belongs to the Tenant, and contains their other targets."""

KINDS = {
    "claim": "PersistentVolumeClaim",
    BOX: "Namespace",
    "team": "RoleBinding",
    "config": "ConfigMap",
    "app": "Deployment",
    "secret": "Secret",
    "unwatched": "PodTemplate",  # the controller may not watch this kind
}
"""The kind of a target by its name, which may end in a digit. The `app` of a parent mounts its `secret`."""

PEOPLE = {"ann": "User", "bob": "User", "ops": "Group"}
"""The subjects of a binding, apart from the ServiceAccount `robot`."""

FLOOR = 2
"""The delete budget always allows this many removals."""


def stem(name):
    """The name of a target without its digit."""
    return name.rstrip("0123456789")


class Key(NamedTuple):
    """An object. A Namespace is its own `space`."""

    space: str
    name: str

    def __str__(self):
        return f"{self.space}/{self.name}"

    @property
    def is_data(self):
        """Whether its deletion loses data."""
        return stem(self.name) in ("claim", BOX)


class Group(NamedTuple):
    """A group with one target. It renders nothing if it has the value `none`."""

    value: str
    policy: frozenset
    title: str  # the name of the group, which stays when the target is renamed
    role: str = "view"  # of a binding

    @property
    def people(self):
        """The users and groups of a binding."""
        return frozenset(self.value.split(",")) & PEOPLE.keys()


@dataclass
class Parent:
    """The spec of a parent. `groups` are by the name of their target."""

    groups: dict = field(default_factory=dict)
    namespace_label: str = "blue"
    tenant_label: str = "blue"
    dependency: str = "none"
    rollout: bool = False
    cordoned: bool = False
    deleted: bool = False

    @property
    def is_broken(self):
        """Whether a template has an error."""
        return any("broken" in group.policy for group in self.groups.values())

    @property
    def may_hide_orphans(self):
        """Whether a group with `deletion: Orphan` has an error, so that any target may belong to it."""
        return any({"broken", "orphan"} <= group.policy for group in self.groups.values())


@dataclass
class World:
    """The parents, and everything around them."""

    parents: dict = field(default_factory=dict)
    labels: dict = field(default_factory=lambda: {word: {"blue"} for word in (*NAMESPACES, BOX, "tenant")})
    members: set = field(default_factory=lambda: {*NAMESPACES, BOX})
    missing: set = field(default_factory=set)  # "source" and "tenant"
    destroyed: set = field(default_factory=set)  # the namespaces that a user has deleted
    outages: set = field(default_factory=set)  # the namespaces in which every write of a ConfigMap fails
    lags: dict = field(default_factory=dict)  # seconds, by watch
    groups_added: int = 0

    def serves(self, word, space):
        """Whether a namespace is in the scope of a parent."""
        parent = self.parents[word]
        if parent.deleted:
            return False
        if word in UNSCOPED:
            return space == BOX
        if "tenant" in self.missing or space not in self.members:
            return False
        has_tenant = HOME in self.members if word == LOCAL else parent.tenant_label in self.labels["tenant"]
        return has_tenant and parent.namespace_label in self.labels[space]

    def wanted(self, word, key):
        """The group with which a parent asks for an object, or None. A template error or a cordon does not change that."""
        group = self.parents[word].groups.get(key.name)
        if group is None or group.value == "none" or not self.serves(word, key.space):
            return None
        return None if "sourced" in group.policy and "source" in self.missing else group

    def targets(self, word):
        """The objects that a parent asks for."""
        keys = (Key(space, name) for space in (*NAMESPACES, BOX) for name in self.parents[word].groups)
        return {key for key in keys if self.wanted(word, key)}
