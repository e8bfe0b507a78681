"""Compares the speed of Copyhold's CEL engine with cel-python and cel-expr-python. Each evaluation gets a new object.

The time includes the conversion of the object. cel-python and cel-expr-python convert it first, and Copyhold does not.
"""

import importlib
import json
import logging
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from time import process_time
from types import ModuleType
from typing import Any

from copyhold.policy import cel

ROUNDS = 5
SECONDS = 0.1
"""The duration of one round of one engine. The best round is reported."""

NOW = datetime(2026, 3, 1, 12, tzinfo=UTC)
ROTATED = "keys.example.org/rotated-at"
CONTAINERS = [
    {
        "name": f"c{number}",
        "image": f"registry.example.org/team/app-{number}:1.{number}.0",
        "resources": {"limits": {"memory": "256Mi", "cpu": "500m"}, "requests": {"memory": "128Mi"}},
        "ports": [{"containerPort": 8080 + number, "protocol": "TCP"}],
    }
    for number in range(5)
]
APPROVALS = [
    {"user": {"name": f"user-{number}", "groups": ["staff", "security"]}, "decision": "Approved", "at": "2026-03-01T11:00:00Z"}
    for number in range(6)
]


@dataclass(frozen=True, slots=True)
class Case:
    """A condition, and the object that it is evaluated on."""

    name: str
    text: str
    object: Any

    def fresh(self, count: int) -> list[Any]:
        """New copies of the object, so that no engine can use a cached result."""
        text = json.dumps(self.object)
        return [json.loads(text) for _ in range(count)]


SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "key", "namespace": "shop", "labels": {"a": "b"}, "annotations": {ROTATED: "2026-03-01T11:00:00Z"}},
    "data": {"key": "AAECAwQFBgc="},
}
CASES = (
    Case("object == null", "object == null", SECRET),
    Case(
        "rotated-at (seed)",
        f"object == null || !has(object.metadata.annotations) || !('{ROTATED}' in object.metadata.annotations) || "
        f"now >= timestamp(object.metadata.annotations['{ROTATED}']) + duration('5m')",
        SECRET,
    ),
    Case(
        "all containers",
        "object.spec.template.spec.containers.all(c, c.image.startsWith('registry.example.org/') && has(c.resources.limits))",
        {"kind": "Deployment", "spec": {"replicas": 3, "template": {"spec": {"containers": CONTAINERS}}}},
    ),
    Case(
        "filter approvals",
        "object.status.approvals.filter(a, a.decision == 'Approved' && a.user.name != object.spec.requester).size() >= 2",
        {"kind": "ResourcePermit", "spec": {"requester": "user-0"}, "status": {"approvals": APPROVALS}},
    ),
)

Evaluate = Callable[[Any], Any]


@dataclass(frozen=True, slots=True)
class Engine:
    """A CEL implementation.

    `compile` returns a function that evaluates the expression on one object. `goal` is Copyhold's minimum speedup over this
    engine.
    """

    name: str
    compile: Callable[[str], Evaluate]
    goal: float


def _copyhold(text: str) -> Evaluate:
    program = cel.compile(text, {"object": "dyn", "now": "timestamp"})
    return lambda value: program.evaluate({"object": value, "now": NOW})


def _cel_python(module: ModuleType) -> Callable[[str], Evaluate]:
    logging.getLogger("celpy").setLevel(logging.CRITICAL)

    def compile(text: str) -> Evaluate:
        environment = module.Environment()
        program = environment.program(environment.compile(text))
        now = module.celtypes.TimestampType(NOW)
        return lambda value: program.evaluate({"object": module.json_to_cel(value), "now": now})

    return compile


def _cel_expr_python(module: ModuleType) -> Callable[[str], Evaluate]:
    kinds = module.Type

    def compile(text: str) -> Evaluate:
        environment = module.NewEnv(variables={"object": kinds.DYN, "now": kinds.TIMESTAMP})
        program = environment.compile(text)
        return lambda value: program.eval(data={"object": value, "now": NOW}).plain_value()

    return compile


OTHERS = (("cel-python", "celpy", _cel_python, 100.0), ("cel-expr-python", "cel_expr_python.cel", _cel_expr_python, 2.0))
"""The name, the module and the adapter of each other engine, and Copyhold's minimum speedup over it."""


def engines() -> Iterator[Engine]:
    """Copyhold's engine, and then the other engines that are installed."""
    yield Engine("ours", _copyhold, 1.0)
    for name, module, adapted, goal in OTHERS:
        try:
            yield Engine(name, adapted(importlib.import_module(module)), goal)
        except ImportError:  # cel-expr-python has no wheel for Python 3.15
            continue


def rate(evaluate: Evaluate, case: Case, seconds: float) -> float:
    """The evaluations per CPU second in one round. CPU time does not include other processes on the machine."""
    (first,) = case.fresh(1)
    begun = process_time()
    evaluate(first)
    once = max(process_time() - begun, 1e-7)
    objects = case.fresh(max(3, min(20_000, int(seconds / once))))
    begun = process_time()
    for value in objects:
        evaluate(value)
    return len(objects) / (process_time() - begun)


def compare(case: Case, known: Sequence[Engine], rounds: int = ROUNDS, seconds: float = SECONDS) -> list[float]:
    """The best rate of each engine, from alternating rounds. Raises AssertionError if their results differ."""
    programs = [engine.compile(case.text) for engine in known]
    answers = {engine.name: bool(program(case.fresh(1)[0])) for engine, program in zip(known, programs, strict=True)}
    assert len(set(answers.values())) == 1, answers
    best = [0.0] * len(programs)
    for _ in range(rounds):
        best = [max(sofar, rate(program, case, seconds)) for sofar, program in zip(best, programs, strict=True)]
    return best


def measure(say: Callable[[str], None]) -> None:
    """Measure all cases, and print a table of the evaluations per second and of Copyhold's speedup."""
    known = list(engines())
    say("evaluations per CPU second, each on a new object; x is Copyhold's speedup, and its goal is next to the name")
    titles = [engine.name if engine.goal == 1 else f"{engine.name} ({engine.goal:.0f}x)" for engine in known]
    say(f"{'condition':<20}" + "".join(f"{title:>26}" for title in titles))
    for case in CASES:
        ours, *others = compare(case, known)
        shown = [f"{found:>14,.0f} {f'{ours / found:,.1f}x':>11}" for found in others]
        say(f"{case.name:<20}{ours:>26,.0f}" + "".join(shown))
    for name, module, _, _ in OTHERS:
        if name not in {engine.name for engine in known}:
            say(f"{name} is not installed here ({module}): run `make setup` with Python 3.14")
