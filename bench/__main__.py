"""`python -m bench` starts a control plane and prints measurements. Compare the ratios: the times depend on the machine."""

import argparse
import asyncio
import shutil
import sys
from functools import partial
from pathlib import Path

import uvloop

from bench import commands, comparison, console, items, neighbours, shared_console, status
from bench.expressions import measure as measure_expressions
from bench.gotemplates import measure as measure_gotemplates
from bench.loads import LOADS
from bench.permits import measure as measure_permits
from bench.servers import compare
from bench.stand import Stand
from bench.templates import measure as measure_templates
from tests.realserver.assets import find
from tests.realserver.server import RealServer
from tests.support.embedded import EmbeddedServer


def main() -> int:
    """Run the selected benchmark, and return the exit code."""
    parser = argparse.ArgumentParser(prog="python -m bench", description=__doc__)
    parts = "the measurements of the controller. " + "; ".join(f"{name}: {text}" for name, text in comparison.PARTS.items())
    parser.add_argument("--only", nargs="+", choices=comparison.PARTS, default=comparison.PARTS, metavar="PART", help=parts)
    parser.add_argument("--against", nargs="+", default=(), metavar="COMMIT", help="commits that alternate with the working tree")
    parser.add_argument("--rounds", type=int, help="measurements of each version; 3 with --against, otherwise 1")
    parser.add_argument("--slice", type=float, default=0.5, help="seconds for which one version runs before the next one does")
    parser.add_argument("--size", type=int, default=1000, help="namespaces of the wide parent and of cluster-day")
    parser.add_argument("--parents", type=int, default=30, help="parents of cluster-day")
    parser.add_argument("--instances", type=int, default=100, help="instances of a chart in cluster-day")
    parser.add_argument("--short-lived", type=int, default=100, help="namespaces that cluster-day creates and deletes")
    parser.add_argument("--replicator", type=_program, metavar="FILE", help="the binary of kubernetes-replicator, as a peer")
    parser.add_argument("--namespaces", type=int, default=2000, help="namespaces of the largest parent")
    parser.add_argument("--targets", type=int, default=10, help="targets per namespace of the wide and the small parents")
    parser.add_argument("--idle", type=float, default=60.0, help="duration of the idle measurement, in seconds")
    parser.add_argument("--large", type=int, default=50, help="targets per namespace of the largest parent; 0 skips it")
    parser.add_argument("--objects", type=int, default=10_000, help="objects in the comparison of servers")
    parser.add_argument("--servers", action="store_true", help="only compare the embedded and the real API server")
    parser.add_argument("--cel", action="store_true", help="only compare Copyhold's CEL engine with other engines")
    parser.add_argument("--permits", action="store_true", help="only measure how fast expired permits are revoked")
    parser.add_argument("--templates", action="store_true", help="only measure a Template in 300 namespaces")
    parser.add_argument("--gotemplate", action="store_true", help="only measure a Go template with 900,000 iterations")
    parser.add_argument("--console", action="store_true", help="only measure the console's page of 10,000 targets")
    parser.add_argument("--status", action="store_true", help="only measure `copyhold status` and the overview of 500 parents")
    parser.add_argument("--commands", action="store_true", help="only measure the commands, and the plan of the wide parent")
    parser.add_argument("--shared-console", action="store_true", help="only measure a console with 50 signed-in users")
    parser.add_argument("--neighbours", nargs="*", choices=LOADS, help="only measure a tenant beside these loads, or beside all")
    parser.add_argument("--items", action="store_true", help="only measure one changed item of forEach among 500 and 5,000")
    parser.add_argument("--churn", type=int, metavar="COUNT", help="only measure the memory after many short-lived namespaces")
    arguments = parser.parse_args()
    if arguments.size < 20 or arguments.targets < 1 or (arguments.rounds is not None and arguments.rounds < 1):
        parser.error("--size must be at least 20, and --targets and --rounds at least 1")
    if arguments.parents < 2 or arguments.short_lived < 1 or arguments.instances < 0:
        parser.error("--parents must be at least 2, --short-lived at least 1, and --instances at least 0")
    if not 0.05 <= arguments.slice <= 2:
        parser.error("--slice must be between 0.05 and 2 seconds. A controller that is stopped for longer can lose its Leases.")
    return _run(arguments)


def _program(text: str) -> Path:
    path = Path(text).resolve()
    if not shutil.which(path):
        raise argparse.ArgumentTypeError(f"{path} is not an executable file")
    return path


def _run(arguments: argparse.Namespace) -> int:
    if arguments.neighbours is not None:
        with _runner() as runner:
            runner.run(neighbours.measure(arguments.neighbours or LOADS, _say))
        return 0
    if arguments.churn:
        with _runner() as runner:
            runner.run(neighbours.measure_churn(arguments.churn, _say))
        return 0
    if arguments.shared_console:
        with _runner() as runner:
            runner.run(shared_console.measure(_say))
        return 0
    on_real_server = {
        items.measure: arguments.items,
        console.measure: arguments.console,
        status.measure: arguments.status,
        partial(commands.measure, arguments): arguments.commands,
    }
    if measure := next(filter(on_real_server.get, on_real_server), None):
        with RealServer(find()) as real, _runner() as runner:
            runner.run(measure(Stand(real.access), _say))
        return 0
    if arguments.gotemplate:
        measure_gotemplates(_say)
        return 0
    if arguments.templates:
        with RealServer(find()) as templated, _runner() as runner:
            runner.run(measure_templates(Stand(templated.access), _say))
        return 0
    if arguments.permits:
        with EmbeddedServer() as embedded, RealServer(find()) as real, _runner() as runner:
            for name, server in {"embedded": embedded.access, "real": real.access}.items():
                runner.run(measure_permits(Stand(server), name, _say))
        return 0
    if arguments.cel:
        measure_expressions(_say)
        return 0
    if arguments.servers:
        with EmbeddedServer() as embedded, RealServer(find()) as real, _runner() as runner:
            servers = {"embedded": (embedded.access, embedded.pids), "real": (real.access, real.pids)}
            runner.run(compare(servers, arguments.objects, _say))
        return 0
    with _runner() as runner:
        runner.run(comparison.compare(arguments))
    return 0


def _runner() -> asyncio.Runner:
    return asyncio.Runner(loop_factory=uvloop.new_event_loop)


def _say(line: str) -> None:
    print(line, flush=True)


if __name__ == "__main__":
    sys.exit(main())
