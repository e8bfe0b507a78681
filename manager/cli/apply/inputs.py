"""Opens the cluster and reads the files in the same way as `copyhold plan`."""

from asyncio import CancelledError
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager

import structlog

from copyhold.apis.kind import EVERY, Parent, kinds
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.options import Options
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.cli.plan.sources import PlanSources, open_planner, read_objects, with_custom_namespaces
from copyhold.manager.cli.rbac.roles import takes
from copyhold.manager.cli.shared.connection import connect
from copyhold.manager.cli.shared.outage import server_time, warn_of_outage
from copyhold.manager.cli.shared.terminal import say
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.kube.config import context_namespace


class _WithCluster(PlanSources):
    @property
    def offline(self) -> bool:
        return False


def _sources(options: Options, paths: tuple[str, ...] = ()) -> PlanSources:
    return _WithCluster(paths=paths, files_namespace=options.namespace, kubeconfig=options.kubeconfig, context=options.context)


def read_files(paths: tuple[str, ...], options: Options) -> list[Found]:
    """The objects of the files. Those of known kinds have their namespace. Raises Invalid."""
    return read_objects(_sources(options, paths), needs_parent=True)


async def in_namespaces(session: Session, found: list[Found], options: Options) -> list[Found]:
    """The objects of `read_files`, with the namespace of each custom resource. Raises Invalid."""
    return await with_custom_namespaces(found, _sources(options), session.cluster, strict=True)


def namespace_of(options: Options) -> str:
    """The namespace of -n, or else that of the context."""
    return options.namespace or context_namespace(options.kubeconfig, options.context)


@asynccontextmanager
async def open_session(options: Options) -> AsyncIterator[Session]:
    """A session for the kubeconfig's cluster. It first warns if the controller is down."""
    now = server_time()
    async with connect(options.kubeconfig, options.context, heard=now.heard) as cluster:
        await warn_of_outage(cluster, now)
        with _without_log():
            async with open_planner(_sources(options), lambda _text: None) as planner:
                yield Session(cluster, planner)


@contextmanager
def _without_log() -> Iterator[None]:
    """Discard the log of the planner, which is the controller's code. A program that has configured its log keeps it."""
    if structlog.is_configured():
        yield
        return
    structlog.configure(logger_factory=structlog.ReturnLoggerFactory())
    try:
        yield
    finally:
        structlog.reset_defaults()


@contextmanager
def repeat_advice() -> Iterator[None]:
    """Tell the user how to continue after an error between two writes."""
    try:
        yield
    except Problem as problem:
        problem.add_note("the change may be incomplete: run the command again to continue")
        raise
    except CancelledError:  # Ctrl-C
        say("copyhold: the controller continues with what is written: run the command again to complete the change")
        raise


async def named_parent(session: Session, text: str, options: Options) -> Parent:
    """The parent that an argument names. It may be deleted already, and still have roles."""
    word, *names = text.split("/")
    served = {(resource.group, resource.kind) for resource in await session.cluster.served()}
    found = []
    for kind in kinds(EVERY):
        has_form = all(names) and 1 <= len(names) <= 1 + kind.namespaced
        is_available = (kind.group, kind.kind) in served and not kind.traits.temporary
        if has_form and kind.is_called(word) and is_available:
            namespace = names[0] if len(names) > 1 else namespace_of(options)
            found.append(Parent.named(kind, namespace, names[-1]))
    found = [parent for parent in found if takes(parent.object)]
    if not found:
        remedy = "write KIND/NAME, as in gtr/baseline; `kubectl get gtr` also lists the parents of copies"
        raise Invalid(Reason.INVALID, f"{text} names no parent or permit template: {remedy}")
    if len(found) > 1:
        choices = " or ".join(parent.kind.crd_name for parent in found)
        raise Invalid(Reason.INVALID, f"{text}: several API groups have this kind: write {choices}")
    return found[0]
