"""Generates and performs histories, and checks the invariants after each step."""

from dataclasses import dataclass
from random import Random

from tests.model.access import chart, manifests
from tests.model.access.invariants import INVARIANTS
from tests.model.access.site import site
from tests.model.access.steps import REQUESTERS, STEPS, TEMPLATES
from tests.model.access.world import World
from tests.model.steps import parse
from tests.support.api import eventually

PLOTS = (
    "apply deny; copy; source deny open; source web open",
    "apply items; item deny open; apply deny; item web open",
    "apply shop-editor; sweep blog-admin; apply shop-admin",
    "distribute; label blog on; label shop on; pause blog on; rotate; label shop off; rotate",
    "regenerate shop rotate; regenerate blog rotate; regenerate shop undo; regenerate shop undo",
    "offer edit; request {user} offer; offer view git; approve",
    "invite; offer edit; visit {template}; request {user} {template}; approve host; approve",
    "invite; visit guests; approve host; recreate; visit guests; approve host; outage 70",
    "request {user} {template}; approve; finalize {user}; wait 70",
    "request {user} {template}; approve; extend {user} {template}; approve; wait 70",
    "request {user} sandbox; approve; allow b; join {user}; extend {user} sandbox; approve; wait 70",
)
"""Random steps alone would seldom get as far as an Active follow-up."""

RETRIES = (2, 8, 30, 65)
"""The jumps, in seconds, after which a violation must have ended."""


@dataclass
class Failure:
    """The violations, and the history up to the step after which they were found."""

    rule: str
    history: list
    log: str


def generate(seed, plots=3, extra=12):
    """Some plots that are interleaved with each other, and with random steps."""
    random = Random(seed)
    texts = [
        each.format(user=random.choice(REQUESTERS), template=random.choice(TEMPLATES)) for each in random.sample(PLOTS, plots)
    ]
    threads = [parse(text) for text in texts]
    threads.append([((name, *map(random.choice, STEPS[name][1])),) for name in random.choices(list(STEPS), k=extra)])
    turns = [thread for thread in threads for _ in thread]
    random.shuffle(turns)
    return [thread.pop(0) for thread in turns]


def play(server, folder, history):
    """Perform a history on a new cluster. Returns a Failure or None."""
    history = [burst for burst in history if burst]
    with site(server, folder) as here:
        world, is_unlimited = World(), history[:1] == [(("unlimited",),)]
        here.upgrade(chart.unlimited() if is_unlimited else chart.limited())
        here.put(*manifests.templates())
        here.settle()
        for at, ((name, *arguments),) in list(enumerate(history))[is_unlimited:]:
            STEPS[name][0](here, world, *arguments)
            if found := _lasting(here, world):
                return Failure("\n".join(f"invariant {each}" for each in found), history[: at + 1], "\n".join(here.log))
    return None


def _lasting(here, world):
    def violations():
        return [each for invariant in INVARIANTS for each in invariant(here, world)]

    for seconds in RETRIES:
        here.settle(seconds)
        if not (found := violations()):
            return []
    if here.access.programs:  # the real authorizer may lag
        try:
            eventually(lambda: not violations(), timeout=3)
        except AssertionError:
            return found
        return []
    return found
