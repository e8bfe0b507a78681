"""The histories of a quota that a parent and other clients write, and that permits override.

| Step | Meaning |
| --- | --- |
| `start whole`, `start fields`, `start none` | a parent protects the quota (the default) or its fields; there is no parent |
| `set pods 12`, `helm pods 4`, `kubectl pods 6` | the parent, Helm or kubectl writes a limit; `none` drops it |
| `grant pods`, `grant pods open` | a permit overrides a limit; `open` is `protect: false` |
| `share pods` | a tenant applies the permit's value too |
| `extend`, `pass` | a follow-up of each permit begins; their predecessors end |
| `end pods`, `lapse` | a reviewer ends a permit; the time of all permits passes |
| `toggle cordoned`, `toggle force` | a setting of the parent |
| `toggle busy` | while permits end, a client writes the quota before each request of the controller |
| `toggle lost` | the binding of the permits' ServiceAccount is deleted, or created again |
| `restart` | the controller restarts |
"""

from dataclasses import dataclass, field
from random import Random

FIELDS = ("pods", "services", "secrets")
FORCED = "50"
CLIENTS = {"helm": ("3", "4"), "kubectl": ("6", "7")}
"""The values of each client. Kubernetes would keep no trace of an update that sets the permit's value."""


@dataclass
class World:
    """`applied` is the last spec that the parent has applied. `permits` tells for each limit whether its permit protects."""

    parent: str = "whole"
    rendered: dict = field(default_factory=lambda: {"pods": "10"})
    applied: dict = field(default_factory=lambda: {"pods": "10"})
    permits: dict = field(default_factory=dict)
    overlapping: bool = False
    cordoned: bool = False
    force: bool = False
    busy: bool = False
    lost: bool = False

    def perform(self, kind, name="", value=""):
        if kind == "start":
            self.parent = name
        elif kind == "set":
            self.rendered = with_limit(self.rendered, name, value)
        elif kind == "toggle":
            setattr(self, name, not getattr(self, name))
        elif kind == "grant":
            self.permits[name] = value != "open"
        elif kind == "end":
            del self.permits[name]
        elif kind == "lapse":
            self.permits = {}
        self.overlapping = bool(self.permits) and kind != "pass" and (self.overlapping or kind == "extend")
        if not self.cordoned:
            self.applied = self.rendered

    @property
    def overridden(self):
        return set(self.permits)

    @property
    def of_parent(self):
        """The limits that only the parent writes. A conflict with a client is the subject of the main model."""
        return () if self.parent == "none" else FIELDS[:2]

    def may_keep(self, name):
        """Whether a tenant could have set this overridden limit by itself."""
        return self.parent != "whole" and not any(self.permits.values()) and name not in self.of_parent


def with_limit(limits, name, value):
    return {key: limit for key, limit in (limits | {name: value}).items() if limit != "none"}


def _choices(world, random):
    """The possible steps for a random limit, each repeated by its weight."""
    name, client = random.choice(FIELDS), random.choice(tuple(CLIENTS))
    steps = [("restart",), ("toggle", "busy")]
    if world.of_parent:
        steps += [("toggle", "cordoned"), ("toggle", "force")]
    if name in world.of_parent:
        steps += [("set", name, random.choice(("10", "12", FORCED, "none")))] * 4
    elif not world.lost:  # a permit without permissions cannot repair its value
        steps += [(client, name, random.choice((*CLIENTS[client], "none")))] * 6
    if name in world.permits:
        steps += [("end", name)] * 3
        is_defended = world.parent == "whole" or world.permits[name] or name in world.applied or world.may_keep(name)
        steps += [("share", name)] * 3 * (is_defended and world.applied.get(name) != FORCED)
    elif not (world.lost or world.overlapping):
        steps += [("grant", name), ("grant", name, "open")] * 3
    if world.permits:
        steps += [("lapse",), ("toggle", "lost")]
        steps += [("pass",)] * 3 if world.overlapping else [("extend",)] * 2 * (not world.lost)
    elif world.lost:
        steps += [("toggle", "lost")] * 8
    return steps


def generate(seed, length=12):
    """A history with one step in each burst. Any 15 seeds in a row combine each start with each obstacle to the last end."""
    random, world = Random(seed), World()
    parent = ("whole", "fields", "none", "none", "fields")[seed % 5]
    first = {"whole": [], "fields": [(random.choice(tuple(CLIENTS)), "secrets", "5")]}
    steps = [("start", parent), *first.get(parent, [("helm", "pods", "5"), ("kubectl", "services", "5")])]
    world.perform(*steps[0])
    while len(steps) < length:
        step = random.choice(_choices(world, random))
        if step != ("extend",) or steps.count(step) < 2:  # each one shifts the clock against the periods by a minute
            world.perform(*step)
            steps.append(step)
    if not world.permits and not world.lost:
        steps.append(("grant", random.choice(FIELDS)))
    obstacle = ("", "busy", "lost")[seed % 3]
    if obstacle and not getattr(world, obstacle):
        steps.append(("toggle", obstacle))
    return [(step,) for step in steps]
