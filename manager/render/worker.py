"""The worker process: reads batches from stdin and writes the results to stdout. It uses no credentials, files or network.

    request   {"op": "render", "now", "groups": [...], "objects": [...], "jobs": [{"group", "variables", "copies", "gotext"}]}
              {"op": "gotemplates", "now", "long", "objects", "jobs": [{"name", "text", "data", "secret", "group", ...}]}
              {"op": "substitute" | "charts", "templates": [...], "jobs": [{"template", "values"}]}
              {"op": "check" | "queries" | "where" | "conditions" | "readiness" | "goparse" | "manifests" | "mappings", ...}
              {"op": "prepare", "what"}
    answer    {"answers": [...], "worn": bool}; an answer is a value or {"problem": [class, reason, message, remedy]}

Jobs refer to "objects" by number. "lists" has the numbers of those objects that are themselves lists of numbers.

An operation yields a `Task` for each item. Any exception in a task, or in encoding its result, becomes the answer for that item.
A full frame has fewer answers than the request has items, and the pool sends the remaining items again.

During a long render (`"long": true`), the worker regularly sends `wire.PAUSED`. It then answers other requests until it receives
`wire.RESUME`.

To save memory, a worker never imports the models of `apis` (12 MB), and loads CEL (4 MB) and Go templates (9 MB) on first use.
"""

import json
import resource
import sys
import traceback
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from datetime import datetime
from functools import cache, partial
from time import monotonic
from typing import Any, BinaryIO, NamedTuple

import orjson

from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.common.confine import allow_cpu, confine_self, resident_memory
from copyhold.manager.render import substitute as substitution
from copyhold.manager.render import wire
from copyhold.manager.render.group import BatchVariables, CompiledGroup, check_group, compile_group, query_text, render_job
from copyhold.manager.render.template_warnings import Warnings
from copyhold.manager.render.tree import Run, Tree
from copyhold.policy.substitution import Values

TURN = 0.25
"""Seconds after which a batch of Go templates is answered in part, so that other requests can run."""


class Task(NamedTuple):
    """The work for one item of a request. `place` and `reason` describe an error that the work does not explain itself."""

    work: Callable[[], Any]
    place: str = ""
    reason: Reason = Reason.RENDER_FAILED


def render(request: Tree, limits: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per job: its documents and its warnings."""
    inputs = BatchVariables(request["objects"], request["now"])

    @cache
    def compiled(index: int) -> CompiledGroup | Problem:
        try:
            return compile_group(request["groups"][index])
        except Problem as problem:
            return problem

    def work(job: Tree) -> Tree | Problem:
        plan = compiled(job["group"])
        if isinstance(plan, Problem):
            return plan
        warnings = Warnings()
        documents = render_job(plan, job, inputs, limits, warnings)
        return {"documents": documents, "warnings": list(warnings.found), "varies": plan.varies}

    return (Task(partial(work, job), request["groups"][job["group"]]["path"]) for job in request["jobs"])


def queries(request: Tree, limits: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per query: its strings, rendered."""
    inputs = BatchVariables(request["objects"], request["now"])

    def work(item: Tree) -> list[str]:
        run = Run(inputs.variables(item["variables"], clocked=False, marked=False), limits.document)
        return [query_text(run, *part) for part in item["texts"]]

    return (Task(partial(work, item)) for item in request["queries"])


def conditions(request: Tree, _: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per (text, object): true or false."""
    from copyhold.policy.cel.conditions import holds, is_ready

    evaluate = is_ready if request["op"] == "readiness" else holds
    now = datetime.fromisoformat(request["now"])
    for source, index in request["items"]:
        live = None if index is None else request["objects"][index]
        yield Task(partial(evaluate, source, live, now), reason=Reason.CONDITION_FAILED)


def where(request: Tree, _: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per (text, variables): true or false."""
    from copyhold.policy.read.where import selects

    inputs = BatchVariables(request["objects"], "")
    for source, wanted in request["items"]:
        yield Task(partial(selects, source, inputs.values(wanted)))


def check(request: Tree, _: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per group: its problems as [reason, message]."""

    def work(group: Tree) -> list[tuple[Reason, str]]:
        problems = check_group(group)
        if group.get("gotemplate"):
            from copyhold.manager.render import gogroup

            problems += gogroup.check(group)
        return [(problem.reason, wire.encodable(problem.message)) for problem in problems]

    return (Task(partial(work, group)) for group in request["groups"])


def gotemplates(request: Tree, limits: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per job (`gotexts.supervised`)."""
    from copyhold.manager.render import gogroup, gotexts

    now = datetime.fromisoformat(request["now"])
    pause = partial(_pause, limits) if request.get("long") else None
    started = monotonic()
    for job in request["jobs"]:
        executor = None
        if job.get("group"):
            shared, executor = request["objects"], gogroup.execute
            job = job | {"text": shared[job["text"]], "data": {name: shared[number] for name, number in job["data"].items()}}
        yield Task(partial(gotexts.supervised, job, now, limits, pause, executor), job["name"])
        if monotonic() - started > TURN:
            return


def goparse(request: Tree, _: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per (name, text): null, or the syntax error."""
    from copyhold.manager.render import gotexts

    def work(name: str, source: str) -> None:
        gotexts.PARSED.template(name, source)

    return (Task(partial(work, name, source), name) for name, source in request["items"])


def manifests(request: Tree, limits: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per text: its documents."""
    from copyhold.manager.render import gotexts

    for source, lines, inputs in request["texts"]:
        yield Task(partial(gotexts.read, source, request["title"], limits.with_inputs(inputs), lines), request["title"])


def substitute(request: Tree, limits: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per job: the documents of its manifests."""
    for job in request["jobs"]:
        yield Task(partial(substitution.manifests, request["templates"][job["template"]], Values(**job["values"]), limits))


def charts(request: Tree, limits: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per job: the texts of its chart."""
    for job in request["jobs"]:
        yield Task(partial(substitution.chart, request["templates"][job["template"]], Values(**job["values"]), limits))


def mappings(request: Tree, limits: wire.WorkerLimits) -> Iterator[Task]:
    """One answer per text: null, or the reason why it is not valid as the values of a chart."""
    from copyhold.manager.render import gotexts

    for source in request["texts"]:
        yield Task(partial(gotexts.check_mapping, source, request["title"], limits), request["title"])


def prepare(request: Tree, _: wire.WorkerLimits) -> Iterator[Task]:
    """Load the engine for CEL or for Go templates, so that loading does not count toward the time limit of a batch."""
    if request["what"] == wire.CEL:
        from copyhold.policy import cel

        cel.compile("''.matches('')", {})  # also loads RE2
    else:
        from copyhold.manager.render import gogroup, gotexts  # noqa: F401 - gogroup is imported only to load it

        gotexts.PARSED.template("", "")
    return iter(())


OPERATIONS: dict[str, Callable[[Tree, wire.WorkerLimits], Iterator[Task]]] = {
    "render": render,
    "queries": queries,
    "where": where,
    "conditions": conditions,
    "readiness": conditions,
    "check": check,
    "gotemplates": gotemplates,
    "goparse": goparse,
    "manifests": manifests,
    "mappings": mappings,
    "substitute": substitute,
    "charts": charts,
    "prepare": prepare,
}


def _attempt(task: Task) -> bytes:
    """The encoded result of a task, or of the problem that it raised."""
    reason = Reason.RENDER_FAILED
    try:
        return _encode(task.work())
    except Problem as problem:
        return _encode(problem)
    except RecursionError:
        message = "nested too deeply to be rendered"
    except MemoryError:
        message = "the template needs more memory than a render worker has: simplify it, or reduce its inputs"
    except Exception as error:
        reason = task.reason
        cause = type(error).__name__  # its text may quote a Secret
        message = f"Copyhold failed with an internal error ({cause}): report this as a bug, with the template or expression"
    return _encode(Invalid(reason, f"{task.place}: {message}" if task.place else message))


def _encode(result: Any) -> bytes:
    if isinstance(result, Problem):
        kind = Blocked if isinstance(result, Blocked) else Invalid
        result = {"problem": [kind.__name__, result.reason, *map(wire.encodable, (result.message, result.remedy))]}
    return orjson.dumps(result)


@dataclass(slots=True)
class Answers:
    """Collects the encoded answers to one request, until a frame is full."""

    limits: wire.WorkerLimits
    written: list[bytes] = field(default_factory=list)
    size: int = 0

    def add(self, piece: bytes) -> None:
        """Add one encoded answer."""
        self.size += len(piece)
        self.written.append(piece)

    def frame(self) -> bytes:
        """The whole answer."""
        worn = b"true" if resident_memory() > self.limits.resident else b"false"
        return b'{"answers":[' + b",".join(self.written) + b'],"worn":' + worn + b"}"


def answer(request: bytes, limits: wire.WorkerLimits) -> bytes:
    """One request's answer."""
    # orjson reserves twelve times the size of its input, which would exceed the worker's address space.
    decoded = orjson.loads(request) if len(request) <= limits.frame else json.loads(request)
    for number in decoded.get("lists", ()):
        members = decoded["objects"][number]
        members[:] = [decoded["objects"][member] for member in members]
    answers = Answers(limits)
    for task in OPERATIONS[decoded["op"]](decoded, limits):
        answers.add(_attempt(task))
        if answers.size > limits.answer:
            break
    return answers.frame()


def main() -> None:
    """Serve until stdin ends."""
    limits = wire.WorkerLimits(**orjson.loads(sys.argv[1]))
    confine(limits, int(sys.argv[2]))
    _serve(b"{}", limits)  # signal readiness; the parent process then starts its timeouts


def _serve(first: bytes, limits: wire.WorkerLimits) -> None:
    """Send a frame, and answer requests until one resumes a long render. Exits when stdin ends."""
    source, sink = sys.stdin.buffer, sys.stdout.buffer
    _send(sink, first)
    while header := source.read(wire.HEADER):
        request = source.read(int.from_bytes(header, "big"))
        allow_cpu(limits.cpu)
        if request == wire.RESUME:
            return
        _send(sink, answer(request, limits))
    sys.exit()


def _pause(limits: wire.WorkerLimits) -> None:
    """Answer other requests in the middle of a long render. They can recurse as deeply as they could without it."""
    depth = sys.getrecursionlimit()
    sys.setrecursionlimit(depth + sum(1 for _ in traceback.walk_stack(None)))
    try:
        _serve(wire.PAUSED, limits)
    except Exception as error:
        raise SystemExit(1) from error  # otherwise the long render would fail, and its answer would go to the other request
    finally:
        sys.setrecursionlimit(depth)


def confine(limits: wire.WorkerLimits, parent: int) -> None:
    """Limit this process to what rendering needs."""
    sys.setrecursionlimit(1500)
    forbidden = dict.fromkeys((resource.RLIMIT_CORE, resource.RLIMIT_FSIZE, resource.RLIMIT_NPROC), 0)
    confine_self({**forbidden, resource.RLIMIT_NOFILE: 16, resource.RLIMIT_AS: limits.memory}, parent)


def _send(sink: BinaryIO, frame: bytes) -> None:
    sink.write(wire.length(len(frame)) + frame)
    sink.flush()


if __name__ == "__main__":
    main()
