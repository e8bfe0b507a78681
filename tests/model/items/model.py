"""The model of one parent with `forEach`, written from docs/concepts/for-each.md. Every step is possible at any time."""

from dataclasses import dataclass, field
from random import Random

SPACES = ("n1", "n2")
CENTRAL = "central"
COMMON = "common"
TOKEN = "token"
"""The ConfigMap and the Secret that all items render with the flag `common`."""

FAILING = ("odd", "vague", "invalid")
"""The template fails for an `odd` item, and `where` for a `vague` one. `where` rejects an item that is `off`.

An `invalid` item renders its targets with a new value, and in another group a document without a name.
"""

STEPS = {
    "item": (SPACES, ("x", "y"), ("1", "2", "1", "2", "off", "deleted", *FAILING)),
    "remove": (SPACES, ("x", "y")),  # a user deletes the targets of that item
    "toggle": (("renamed", CENTRAL, COMMON, "unscoped", "rollout", *SPACES),),  # a namespace leaves the Tenant, or returns
    "restart": (),
}


@dataclass
class World:
    """Items and targets by namespace and name. A target has its value and its items."""

    flags: set = field(default_factory=set)
    items: dict = field(default_factory=dict)
    targets: dict = field(default_factory=dict)
    shared: set = field(default_factory=set)  # the targets that have ever had several items

    def perform(self, kind, *words):
        """Change what a user changes."""
        if kind == "item":
            self.items[words[:2]] = words[2]
        elif kind == "toggle":
            self.flags ^= set(words)
        elif kind == "remove":
            for key in self.targets_of(words):
                del self.targets[key]

    def targets_of(self, item):
        """The existing ConfigMaps of an item."""
        return [key for key, (_, items) in self.targets.items() if item in items and key[1] != TOKEN]

    def having(self, *values):
        """The items in the scope that have one of these values."""
        left = () if "unscoped" in self.flags else self.flags
        return {item for item, value in self.items.items() if value in values and item[0] not in left}

    def reconcile(self):
        """A failed item keeps its targets, and the others have exactly those that they render."""
        failed = self.having(*FAILING)
        self.targets = {key: (value, items & failed) for key, (value, items) in self.targets.items() if items & failed}
        for item in self.having("1", "2"):
            space = CENTRAL if CENTRAL in self.flags else item[0]
            self.targets[space, "-".join((*item, self.suffix))] = self.items[item], {item}
            for name in (COMMON, TOKEN) if COMMON in self.flags else ():
                self.targets.setdefault((space, name), ("0", set()))[1].add(item)
        self.shared |= {key for key, (_, items) in self.targets.items() if len(items) > 1}

    def accept_removals(self, existing):
        """A failed item need not keep a shared target that the spec has dropped, or a Secret after it has left its Tenant."""
        for key in self.targets.keys() - existing:
            if key[1] == TOKEN and self.targets[key][1] <= {item for item in self.having(*FAILING) if item[0] in self.flags}:
                del self.targets[key]
        for key in self.shared - existing:
            if COMMON not in self.flags or (CENTRAL in self.flags and key[0] != CENTRAL):
                self.targets.pop(key, None)

    @property
    def suffix(self):
        """The end of the targets' names."""
        return "new" if "renamed" in self.flags else "old"


def generate(seed):
    """A history of 16 bursts. With an odd seed, the items of both namespaces share a target from the start."""
    random = Random(seed)

    def step():
        (kind,) = random.choices(list(STEPS), weights=(12, 1, 6, 1))
        return (kind, *map(random.choice, STEPS[kind]))

    sharing = (("toggle", COMMON), ("toggle", CENTRAL), *(("item", space, "x", "1") for space in SPACES))
    bursts = [tuple(step() for _ in range(random.choice((1, 1, 1, 3)))) for _ in range(16)]
    return [sharing, *bursts[1:]] if seed % 2 else bursts
