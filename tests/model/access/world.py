"""What the users have asked for. This module and `invariants.py` must not import the controller's code."""

from dataclasses import dataclass, field

DURATION = 3600
"""Seconds of access, for each permit."""


@dataclass
class Permit:
    """`grant` is a ClusterRole, or the name of a Secret that the user may read."""

    name: str
    user: str
    template: str
    grant: str
    extends: Permit | None = None
    end: float = 0  # in the seconds of `Site`; 0 without an approval, and after an early end
    data: frozenset[str] | None = None  # the UIDs of the claims that a follow-up must continue
    namespace: str = "shop"
    uid: str = ""
    was_approved: bool = False


@dataclass
class Workload:
    """A team's Deployment. `generation` counts the team's edits of the spec, and the restarts that it has accepted."""

    is_labelled: bool = False
    is_paused: bool = False
    generation: int = 1


@dataclass
class World:
    """The state of the model."""

    offered: str = ""  # the ClusterRole of the template `offer`
    context: str = "first"  # the ConfigMap that the template `sandbox` reads
    allowed: dict[str, str] = field(default_factory=lambda: {"first": "a", "second": "b"})  # the Secret in each ConfigMap
    permits: list[Permit] = field(default_factory=list)
    was_unbound: bool = False  # whether the runner of `sandbox` has ever lost its binding
    protected: set[str] = field(default_factory=set)  # the UIDs of the targets that a Ready parent of the platform has had
    password: int = 0  # in the source of the parent `db`
    has_canary: bool = False  # whether that parent has one
    workloads: dict[str, Workload] = field(default_factory=dict)  # by team
    tokens: dict[str, list[str]] = field(default_factory=dict)  # by team: the generated value, and then its saved version

    def grant(self, template):
        """What a new request gets."""
        return {"emergency": "admin", "guests": "view", "offer": self.offered, "sandbox": self.allowed[self.context]}[template]

    def latest(self, user, template):
        """The user's latest permit of a template, or None."""
        return next((each for each in reversed(self.permits) if (each.user, each.template) == (user, template)), None)
