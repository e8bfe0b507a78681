"""The histories of an object that a parent and other clients write, and that permits override.

| Step | Meaning |
| --- | --- |
| `start whole`, `start fields`, `start open` | a parent protects the object (the default), its own fields, or nothing |
| `start open merge`, `start none` | the parent shares its first field with Helm; there is no parent |
| `start none deployment` | the object is a Deployment instead of a quota |
| `set pods 12`, `helm pods 4`, `kubectl pods 6` | the parent, Helm or kubectl writes a field; `none` drops it |
| `kubectl pods 6 down`, `kubectl pods 6 wipe` | the controller is down meanwhile; kubectl then clears managedFields too |
| `helm` | Helm applies its unchanged values again |
| `scale 0`, `autoscale 5` | a write through `scale`; after each step, an autoscaler enforces this maximum |
| `rollout`, `undo` | `kubectl rollout restart`, `kubectl rollout undo` |
| `grant pods`, `grant pods open` | a permit overrides a field; `open` is `protect: false` |
| `share pods` | a tenant applies the permit's value too |
| `extend`, `pass` | a follow-up of each permit begins; their predecessors end |
| `end pods`, `lapse` | a reviewer ends a permit; the time of all permits passes |
| `toggle cordoned`, `toggle force` | a setting of the parent |
| `delete`, `orphan` | the parent is deleted, without or with `--cascade=orphan` |
| `toggle busy` | while permits end, a client writes the object before each request of the controller |
| `toggle lost` | the binding of the permits' ServiceAccount is deleted, or created again |
| `restart` | the controller restarts |
"""

from dataclasses import dataclass, field
from random import Random

from tests.model.exceptions.kinds import DEPLOYMENT, QUOTA, Kind

FORCED = "50"
CLIENTS = {"helm": ("3", "4"), "kubectl": ("6", "7")}
"""The values of each client. Kubernetes would keep no trace of an update that sets the permit's value."""

STARTS = ("whole", "none", "fields", "open merge", "none", "fields merge", "open")


@dataclass
class World:
    """`applied` is the last spec that the parent has sent. `permits` tells for each field whether its permit protects."""

    kind: Kind = QUOTA
    parent: str = "none"
    merges: bool = False
    exists: bool = True
    rendered: dict = field(default_factory=dict)
    applied: dict = field(default_factory=dict)
    permits: dict = field(default_factory=dict)
    shared: str = ""
    maximum: str = ""
    overlapping: bool = False
    wiped: bool = False
    is_uncertain: bool = False
    cordoned: bool = False
    force: bool = False
    busy: bool = False
    lost: bool = False

    def perform(self, verb, name="", value="", *words):
        match verb:
            case "start":
                self.kind = DEPLOYMENT if "deployment" in (value, *words) else QUOTA
                self.parent, self.merges = name, value == "merge"
                self.rendered = {} if name == "none" else {self.kind.fields[0]: "10"}
            case "set":
                self.rendered = with_value(self.rendered, name, value)
            case "delete" | "orphan":
                self.is_uncertain = verb == "orphan" or self.parent_protects
                self.parent, self.rendered, self.exists = "none", {}, self.merges or verb == "orphan"
            case "toggle":
                setattr(self, name, not getattr(self, name))
            case "grant":
                self.permits[name] = value != "open"
            case "end" | "lapse":
                self.permits = {key: protects for key, protects in self.permits.items() if verb == "end" and key != name}
        self.shared = name if verb == "share" else self.shared if self.shared in self.permits else ""
        self.maximum = name if verb == "autoscale" else self.maximum
        self.wiped = self.wiped or "wipe" in words
        self.overlapping = bool(self.permits) and verb != "pass" and (self.overlapping or verb == "extend")
        if not self.cordoned:
            self.applied = self.rendered

    @property
    def parent_protects(self):
        return self.parent in ("whole", "fields")

    @property
    def of_parent(self):
        """The fields that the parent edits. A conflict blocks all its fields on the twin, so it has only one if one can occur."""
        return self.kind.fields[: 2 if self.parent_protects and not self.merges else 1]

    @property
    def is_writable(self):
        """A permit without permissions cannot repair its value. A shared value is the twin's, but not the one from before."""
        return self.exists and not self.lost and not self.shared

    @property
    def is_scalable(self):
        """A cordoned parent does not undo a write through `scale` on the twin."""
        return self.kind is DEPLOYMENT and self.is_writable and not (self.cordoned and self.parent_protects)

    @property
    def is_protected(self):
        """A permit with `force` protects an object that a parent protects, even with `protect: false`."""
        return bool(self.permits) and (self.parent_protects or any(self.permits.values()))


def with_value(values, name, value):
    return {key: each for key, each in (values | {name: value}).items() if each != "none"}


def _parent_steps(world, name, random):
    """The twin cannot tell what returns after managedFields were cleared, or after a shared value has lost its protection."""
    if world.parent == "none" or world.wiped:
        return []
    steps = [("toggle", "cordoned"), ("toggle", "force")]
    if name in world.of_parent:
        steps += [("set", name, random.choice(("10", "12", FORCED, "none")))] * 5
    if world.permits and not (world.cordoned or world.shared):
        steps += [("orphan",), ("delete",)] + [("delete",)] * world.merges
    return steps


def _client_steps(world, name, random):
    """A permit keeps a deleted parent's protection until its next reconcile, and an orphan may have no managedFields."""
    steps = []
    if world.is_uncertain:
        return steps
    if world.is_writable:
        client = random.choice(tuple(CLIENTS))
        # Without managedFields, an apply cannot drop a field.
        value = random.choice(CLIENTS[client] + ("none",) * (not world.wiped))
        steps += [(client, name, value)] * 4 + [(client, name, value, "down"), ("helm",), ("helm",)]
        # After that, the first writer decides a conflict of a merging parent, with or without a permit.
        steps += [("kubectl", name, random.choice(CLIENTS["kubectl"]), "wipe")] * (name in world.permits and not world.merges)
    if world.is_scalable:
        steps += [("scale", random.choice(("0", "3", "10")))] * 3 + [("autoscale", "5"), ("rollout",), ("rollout",)]
        steps += [("undo",)] * (1 if world.permits else 4)
    if name in world.permits and world.is_writable and not world.wiped and world.applied.get(name) != FORCED:
        steps += [("share", name)] * 3
    return steps


def _permit_steps(world, name):
    steps = []
    if name in world.permits:
        steps += [("end", name)] * 3 * (world.shared in ("", name))
    elif world.is_writable and not world.overlapping:
        steps += [("grant", name), ("grant", name, "open"), ("grant", name, "open")] * (2 if world.permits else 6)
    if world.permits:
        steps += [("lapse",), ("toggle", "lost")]
        steps += [("pass",)] * 3 if world.overlapping else [("extend",)] * 2 * (world.exists and not world.lost)
    elif world.lost:
        steps += [("toggle", "lost")] * 8
    return steps


def generate(seed, length=14):
    """A history with one step in each burst. Any 14 seeds in a row combine each start with each kind."""
    random, world = Random(seed), World()
    steps = [("start", *STARTS[seed % 7].split(), *["deployment"] * (seed // 7 % 2))]
    world.perform(*steps[0])
    first, second, third = world.kind.fields
    steps += [("helm", first if world.parent == "none" else third, "3"), ("kubectl", second, "6")][: 2 - world.parent_protects]
    while len(steps) < length and world.exists:
        name = random.choice((first, first, second, third, *world.permits, *world.permits))
        choices = _parent_steps(world, name, random) + _client_steps(world, name, random) + _permit_steps(world, name)
        step = random.choice([("restart",), ("toggle", "busy"), *choices])
        if step != ("extend",) or steps.count(step) < 2:  # each one shifts the clock against the periods by a minute
            world.perform(*step)
            steps.append(step)
    if not world.permits and not world.lost:
        steps.append(("grant", random.choice(world.kind.fields)))
    obstacle = ("", "busy", "lost")[seed % 3]
    if obstacle and not getattr(world, obstacle):
        steps.append(("toggle", obstacle))
    return [(step,) for step in steps]
