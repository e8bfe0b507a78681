"""An exception in a job fails only that job, and a worker that stops is charged only to the job that stopped it."""

import random
from collections.abc import AsyncIterator
from typing import Any

import orjson
import pytest

from copyhold.apis.intent import Group, Query
from copyhold.apis.problems import Invalid, Problem
from copyhold.manager.render import worker
from copyhold.manager.render.dispatch import Dispatcher
from copyhold.manager.render.documents import GoJob, Job
from copyhold.manager.render.functions import FILTERS
from copyhold.manager.render.jinja import VALUES
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.process import Ended, Overran
from tests.support.manager.render_pool import LIMITS, NOW, config, data
from tests.support.rendering import Forwarder

VARIABLES = {"namespace": {"metadata": {"name": "dev"}}, "context": {"all": [config(a="hunter2")]}}
TEXT = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x}\ndata:\n  a: "
LAZY = "[{'name': 'a'}] | selectattr('team', 'eq', 'x')"


@pytest.fixture
async def lasting() -> AsyncIterator[Renderer]:
    """A renderer whose workers must not stop."""
    stopped: list[str] = []
    renderer = Renderer(limits=LIMITS, dispatcher=Forwarder(LIMITS), restarted=stopped.append)
    yield renderer
    await renderer.close()
    assert stopped == []


def job(**fields: Any) -> Job:
    return Job(Group("g", **fields), VARIABLES, place="g")


def in_target(expression: str) -> Job:
    return job(targets=(config(a="{{ " + expression + " }}"),))


def in_text(expression: str) -> Job:
    return job(template=TEXT + "{{ " + expression + " }}")


@pytest.mark.parametrize(
    ("faulty", "message"),
    [
        (in_target(LAZY), "g.targets[0].data.a, line 1: `team` is not defined"),
        (in_target(f"{{'a': [{LAZY}]}}"), "g.targets[0].data.a, line 1: `team` is not defined"),
        (in_target(f"{LAZY} | tojson"), "g.targets[0].data.a, line 1: `team` is not defined"),
        (in_text(f"{LAZY} | tojson"), "g.template, line 5: `team` is not defined"),
        (in_target("[{}] | map(attribute='team')"), "g.targets[0].data.a, line 1: `team` is not defined"),
        (in_target("[1] | map('nope')"), "g.targets[0].data.a, line 1: there is no filter `nope`"),
        (in_target("5 | select"), "g.targets[0].data.a, line 1: an operator, filter or function cannot be used"),
        (in_target("9" * 5000), "g.targets[0].data.a: Jinja2 syntax error: the template engine cannot compile"),
        (job(labels={"{{ ('f' * 5000) | int(base=16) }}": "x"}), "g.additionalMetadata.labels[{{"),
        (in_target(r"'\ud83d'"), "g.targets[0].data.a: the text has half of a surrogate pair"),
        (in_text("'%c' % 55357"), "g.template: the text has half of a surrogate pair"),
    ],
)
async def test_a_mistake_is_reported_at_its_place(lasting: Renderer, faulty: Job, message: str) -> None:
    failed, healthy = await lasting.render([faulty, in_target("1")], NOW)
    assert str(failed).startswith(message)
    assert data(healthy) == 1


async def test_an_escaped_emoji_is_one_character(lasting: Renderer) -> None:
    answers = await lasting.render([place(r"'\ud83d\ude00'") for place in (in_target, in_text)], NOW)
    assert [data(answer) for answer in answers] == ["\N{GRINNING FACE}"] * 2


async def test_the_error_of_a_go_template_may_quote_invalid_utf8(lasting: Renderer) -> None:
    (answer,) = await lasting.gotemplates([GoJob("t", r'{{ fail "bad \xff" }}', {}, secret=False)], NOW)
    assert "error calling fail: bad " in str(answer)


def _fail(*_arguments: object) -> None:
    raise KeyError("hunter2")


@pytest.mark.parametrize(("work", "cause"), [(_fail, "KeyError"), (lambda *_arguments: [object()], "TypeError")])
def test_an_unexpected_error_is_named_without_its_text(monkeypatch: pytest.MonkeyPatch, work: Any, cause: str) -> None:
    monkeypatch.setattr(worker, "render_job", work)
    group = {"path": "g", "targets": [], "template": "", "labels": {}, "annotations": {}, "clocked": False}
    request = {"op": "render", "now": "", "groups": [group], "objects": [], "jobs": [{"group": 0}] * 2}
    first, second = orjson.loads(worker.answer(orjson.dumps(request), LIMITS))["answers"]
    assert first == second
    assert first["problem"][2].startswith(f"g: Copyhold failed with an internal error ({cause})")
    assert "hunter2" not in str(first)


async def _render_beside(stop: Exception, names: list[str]) -> list[Any]:
    """One group for these namespaces. A request for the namespace `guilty` stops its worker."""

    class Stopping(Forwarder):
        async def ask(self, frame: bytes, needs: str) -> list[Any]:
            if b"guilty" in frame:
                raise stop
            return await super().ask(frame, needs)

    dispatcher: Dispatcher = Stopping(LIMITS)
    group = Group("g", targets=(config(a="{{ namespace }}"),))
    return await Renderer(limits=LIMITS, dispatcher=dispatcher).render([Job(group, {"namespace": name}) for name in names], NOW)


async def test_the_other_jobs_of_a_worker_that_died_are_run_again() -> None:
    answers = await _render_beside(Ended(), ["a", *["guilty"] * 10, "b", "c"])
    assert [data(answer) for answer in answers if not isinstance(answer, Problem)] == ["a", "b", "c"]
    assert "the render worker stopped twice" in str(answers[1])


async def test_a_job_that_is_skipped_after_timeouts_says_so() -> None:
    answers = await _render_beside(Overran(5), ["guilty", "guilty", "a"])
    assert ["skipped" in str(answer) for answer in answers] == [False, False, True]


ATOMS = (
    *("0", "-1", "3", "1.5", "1e308", "2 ** 70", "true", "none", "nope", "''", "'a'", "'name'", "'%c'", "'eq'", "'int'", "55357"),
    *(r"'\ud83d'", r"'\ud83d\ude00'", r"'\x00'", "'a: [1'", "'{\"a\": 1}'", "'a'.encode()", "range(3)", "dict", "cycler(1)"),
    *("[]", "[1, 'a']", "[{'name': 'a'}, {}]", "{}", "{1: 2}", "namespace", "namespace.metadata", "context.all", "state(a=1)"),
)
FORMS = ("[{}, {}]", "({}, {})", "{{'k': {}}}", "{{{}: {}}}", "{}[{}]", "{}[{}:]", "{}.items()", "{}.name", "{}({})", "-{}")
OPERATORS = ("+", "-", "*", "/", "//", "%", "**", "~", "<", "in", "and", "or", "if")
TESTS = sorted(filter(str.isidentifier, VALUES.tests))


def expression(draw: random.Random, depth: int) -> str:
    """An expression with valid syntax, whose types are arbitrary."""
    if depth == 0:
        return draw.choice(ATOMS)
    left, right = (f"({expression(draw, below)})" for below in (depth - 1, draw.randrange(depth)))
    arguments = ", ".join(draw.choices(ATOMS, k=draw.choice((0, 0, 1, 2))))
    filtered = f"{left} | {draw.choice(sorted(FILTERS))}({arguments})"
    tested = f"{left} is {draw.choice(TESTS)}({arguments})"
    combined = f"{left} {draw.choice(OPERATORS)} {right}"
    return draw.choice((filtered, filtered, filtered, tested, combined, draw.choice(FORMS).format(left, right)))


@pytest.mark.e2e
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(1, 10))])
async def test_no_generated_expression_ends_a_worker(lasting: Renderer, seed: int) -> None:
    draw = random.Random(seed)
    expressions = [expression(draw, draw.randint(1, 3)) for _ in range(300)]
    jobs = [place(each) for each in expressions for place in (in_target, in_text)]
    queries = [(Query("a", "v1", "Secret", name="{{ " + each + " }}"), VARIABLES) for each in expressions]

    answers = [*await lasting.render(jobs, NOW), *await lasting.queries(queries)]
    failures = [str(answer) for answer in answers if isinstance(answer, Invalid)]
    assert 0 < len(failures) < len(answers)
    assert [text for text in failures if not text.startswith(("g.targets[0]", "g.template", ".name")) or "hunter2" in text] == []
