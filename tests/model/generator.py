"""Draws histories from plots and random steps. A seed gives the same histories in every process."""

from contextlib import suppress
from inspect import signature
from random import Random

from tests.model.outcome import outcome
from tests.model.plots import PLOTS, situations
from tests.model.steps import POLICIES, RESTARTS, STEPS, parse
from tests.model.world import ADDED, COPY, IMMUTABLE, NAMESPACES, PARENTS, PLATFORM, REFUSED, TENANTS, WIDE, Unclear, World, need

BURSTS = 18
"""A history with this many bursts gets no further plot."""

WEIGHTS = {"add": 4, "drop": 3, "rename": 3, "set": 2, "policy": 2, "join": 3, "uncordon": 2, "up": 3, "rehash": 0.3}
WEIGHTS |= {"move": 2, "collide": 3}
"""How often a kind is drawn. The default is 1."""

ATTEMPTS = 8
"""How often the arguments of a plot or a burst are drawn before it is given up."""

PLAIN = ("x", "y", "z", "w")


def generate(seed, *, noise):
    """Histories that together have every plot once, with `noise` random bursts after each.

    Each burst has one right result.
    """
    random, histories = Random(seed), []
    plots = random.sample(PLOTS, len(PLOTS))
    for _ in PLOTS:  # a plot that does not fit into this history waits for the next one
        world, history = World(), []
        for plot in list(plots):
            if len(history) < BURSTS and (played := _first(_plot, random, world, plot)):
                plots.remove(plot)
                world, history = played[0], history + played[1]
                length = len(history) + noise
                while len(history) < length:
                    if played := _first(_burst, random, world, _kinds(random)):
                        world, history = played[0], history + played[1]
        histories += [history] if history else []
    assert not plots, f"these plots do not reach their situations: {plots}"
    return histories


def quick():
    """The histories of `make e2e`."""
    return generate(0, noise=1)


def _first(draw, random, world, what):
    """Draw bursts until they fit into this world. Returns the world after them and the bursts, or None."""
    for _ in range(ATTEMPTS):
        with suppress(Unclear):
            (bursts, goals), after = draw(random, world, what), world
            for burst in bursts:
                before, after = after, outcome(after, burst)
                goals -= situations(before, after)
            need(not goals)
            return after, bursts
    return None


def _plot(random, world, plot):
    (p, q), (x, y), (*goals, text) = random.sample(PARENTS, 2), random.sample(PLAIN, 2), plot
    (g, h), n = random.sample(PLATFORM, 2), random.choice(NAMESPACES[1:])
    return parse(text.format(p=p, q=q, g=g, h=h, x=x, y=y, n=n, policy=_any_policy(random))), set(goals)


def _kinds(random):
    known = [*(kind for kind in STEPS if kind not in RESTARTS), *COMPOSED]
    return random.choices(known, [WEIGHTS.get(kind, 1) for kind in known], k=random.choice((1, 2, 2, 3)))


def _burst(random, world, kinds):
    steps = [
        step for kind in kinds for step in (COMPOSED[kind](random, world) if kind in COMPOSED else [_step(random, world, kind)])
    ]
    if world.claims and random.random() < 0.15:
        restart = random.choice(sorted(RESTARTS))
        steps.insert(random.randrange(len(steps)) + (restart == "restart"), (restart,))
    return [tuple(steps)], set()


def _move(random, world):
    """A `drop` and an `add`, in either order, with any value."""
    need(world.targets)
    (parent, name), target = random.choice(sorted(world.targets.items()))
    heir = random.choice([other for other in PARENTS if other != parent])
    value = random.choice((target.value, target.value, "2", WIDE))
    return random.sample([("drop", parent, name), ("add", heir, name, value, _policy(target.policy))], 2)


def _collide(random, world):
    """The tenant adds a target that the platform has, or the platform one that the tenant has."""
    need(world.targets)
    (parent, name), target = random.choice(sorted(world.targets.items()))
    other, further = (random.choice(PLATFORM), "1") if parent == TENANTS else (TENANTS, ADDED)
    return [("add", other, name, random.choice((target.value, further, "2")), _any_policy(random))]


COMPOSED = {"move": _move, "collide": _collide}
"""The kinds that are no steps themselves, but draw their steps from an existing target."""


def _policy(words):
    return ",".join(sorted(words)) or "default"


def _any_policy(random):
    words = {word for word in POLICIES if random.random() < {"merge": 0.4, "protect": 0.25}.get(word, 0.15)}
    return _policy(words - {"protect"} if "fields" in words else words)


def _step(random, world, kind):
    parent = random.choice([*PARENTS, *(parent for parent, flags in sorted(world.parents.items()) if flags)])
    unmanaged = [key[1] for key in sorted(world.objects) if not world.holders(key)]
    space, live = random.choice(sorted(world.objects) or [("n1", "x")])
    choices = {
        "parent": [parent],
        "target": sorted(world.spec(parent)) or PLAIN,
        "name": (*PLAIN, *PLAIN, COPY, COPY, IMMUTABLE, *unmanaged[:3] * 2),
        "plain": PLAIN,
        "value": ("1", "1", "1", "1", "1", "2", "2", WIDE, REFUSED, *([ADDED] if parent == TENANTS else [])),
        "policy": [_any_policy(random)],
        "digest": "123",
        "switch": ("on", "on", "off"),
        "member": NAMESPACES[1:],
        "content": ("1", "2", "none"),
        "space": NAMESPACES if kind == "create" else [space],
        "live": [live],
    }
    return kind, *(random.choice(choices[name]) for name in list(signature(STEPS[kind]).parameters)[1:])
