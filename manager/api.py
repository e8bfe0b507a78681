"""The public Python API. Import it as `copyhold`; every other module is internal."""

from collections.abc import Iterable
from dataclasses import replace

from copyhold.apis.problems import Stale
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.library.arguments import check_condition_type, identity_of
from copyhold.manager.library.call import Call, Report
from copyhold.manager.library.connection import ConfigSource, endpoint_of
from copyhold.manager.library.errors import ConfigError, Error, Forbidden, InvalidInput, InvalidOwner, Unavailable, translated
from copyhold.manager.library.groups import Group, Policy
from copyhold.manager.library.iterators import listed
from copyhold.manager.library.objects import KubernetesObject, given_owner
from copyhold.manager.library.protection import IMPERSONATES
from copyhold.manager.library.results import Change, Item, Result, changes_of, result_of
from copyhold.manager.library.threads import CLOSED, LoopThread, check_may_block, turn
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import As

__all__ = [
    "BlockingManager",
    "Change",
    "ConfigError",
    "Connection",
    "Error",
    "Forbidden",
    "Group",
    "InvalidInput",
    "InvalidOwner",
    "Item",
    "KubernetesObject",
    "Manager",
    "Policy",
    "Result",
    "Unavailable",
    "connect",
]

ATTEMPTS = 3
"""How many times a call starts again because another client has changed the inventory or the Ready condition."""


class Manager:
    """A connection to one cluster, from `async with connect()`. Tasks of one event loop can share it."""

    def __init__(self, cluster: ApiCluster) -> None:
        self._cluster: ApiCluster | None = cluster
        self._schemas = Schemas(cluster.get_raw)

    async def plan(
        self,
        owner: KubernetesObject,
        groups: Iterable[Group],
        *,
        service_account: str | None = None,
        condition_type: str = "Ready",
    ) -> list[Change]:
        """Return the changes that `reconcile` would make. This only reads, so it cannot show rejections by the API server.

        The owner does not have to exist yet. Raises InvalidInput, InvalidOwner, Forbidden and Unavailable.
        """
        return await _plan(self._call(owner, groups, service_account, condition_type))

    async def reconcile(
        self,
        owner: KubernetesObject,
        groups: Iterable[Group],
        *,
        service_account: str | None = None,
        condition_type: str = "Ready",
    ) -> Result:
        """Apply the groups, prune the owner's other targets, and write its inventory and the condition `condition_type`.

        `owner` is a custom object with a status subresource. If it is being deleted, the call prunes all targets and removes the
        finalizer. `service_account` is a `namespace/name` to impersonate for the targets. A failed target is reported in the
        result. Raises InvalidInput, InvalidOwner, Forbidden and Unavailable, but first ends the access whose `until` has passed.
        """
        return await _reconcile(self._call(owner, groups, service_account, condition_type))

    def _call(self, owner: object, groups: Iterable[Group], service_account: str | None, condition_type: str) -> Call:
        if (cluster := self._cluster) is None:
            raise InvalidInput(CLOSED)
        call = Call(cluster, self._schemas, given_owner(owner))
        with call.deferring_errors():
            wanted = listed(groups, "groups") if isinstance(groups, Iterable) else (None,)
            call = replace(call, groups=tuple(group for group in wanted if isinstance(group, Group)))
            if len(call.groups) != len(wanted):
                raise InvalidInput('groups: pass a list of groups, such as [copyhold.Group("config", targets=[manifest])]')
        with call.deferring_errors():
            if service_account is not None and isinstance(cluster.client.endpoint.credentials, As):
                raise InvalidInput(f"service_account: {IMPERSONATES}")
            call = replace(call, identity=identity_of(service_account))
        with call.deferring_errors():
            check_condition_type(condition_type)
            call = replace(call, condition_type=condition_type)
        return call  # noqa: RET504 - the block can end before its assignment


class BlockingManager:
    """A connection to one cluster, from `with connect()`. Its methods block, and any number of threads can share it."""

    def __init__(self, manager: Manager, thread: LoopThread) -> None:
        self._manager, self._thread = manager, thread

    def plan(
        self,
        owner: KubernetesObject,
        groups: Iterable[Group],
        *,
        service_account: str | None = None,
        condition_type: str = "Ready",
    ) -> list[Change]:
        """Return the changes that `reconcile` would make: see `Manager.plan`."""
        return self._thread.run(_plan(self._manager._call(owner, groups, service_account, condition_type)))

    def reconcile(
        self,
        owner: KubernetesObject,
        groups: Iterable[Group],
        *,
        service_account: str | None = None,
        condition_type: str = "Ready",
    ) -> Result:
        """Apply the groups, and prune the owner's other targets: see `Manager.reconcile`."""
        call = self._manager._call(owner, groups, service_account, condition_type)  # a generator runs in the caller's thread
        check_may_block(call.given.ref.key)
        return self._thread.run(_reconcile(call))


class Connection:
    """The result of `connect`. `with` gives a `BlockingManager`, and `async with` gives a `Manager`. Enter it once."""

    def __init__(self, kubeconfig: ConfigSource, context: str | None) -> None:
        self._unused = [(kubeconfig, context)]  # of two threads, only one can take it

    async def __aenter__(self) -> Manager:
        return await self._open(*self._take())

    async def __aexit__(self, *_: object) -> None:
        self._manager._cluster = None
        await self._client.close()

    def __enter__(self) -> BlockingManager:
        arguments = self._take()
        self._thread = LoopThread()
        try:
            return BlockingManager(self._thread.run(self._open(*arguments)), self._thread)
        except BaseException:
            self._thread.close()
            raise

    def __exit__(self, *_: object) -> None:
        self._thread.close(self.__aexit__)

    def _take(self) -> tuple[ConfigSource, str | None]:
        try:
            return self._unused.pop()
        except IndexError:
            raise InvalidInput("this connection has been entered before: call copyhold.connect() for each block") from None

    async def _open(self, kubeconfig: ConfigSource, context: str | None) -> Manager:
        self._client = Client(await endpoint_of(kubeconfig, context))
        self._manager = Manager(ApiCluster(self._client))
        return self._manager


def connect(kubeconfig: ConfigSource = None, *, context: str | None = None) -> Connection:
    """Connect with a kubeconfig file, or with an `ApiClient` or a `Configuration` of the package `kubernetes`.

    The default is the first of `$KUBECONFIG`, the Pod's ServiceAccount and `~/.kube/config`. Entering the block raises
    ConfigError, and Unavailable if a credential plugin fails.
    """
    return Connection(kubeconfig, context)


async def _plan(call: Call) -> list[Change]:
    with translated(InvalidInput):
        return changes_of(*await call.plan())


async def _reconcile(call: Call) -> Result:
    done = Report()
    async with turn(call.given.ref.key):
        with done.noting_unrevoked(), translated(InvalidInput):
            for left in reversed(range(ATTEMPTS)):
                try:
                    await call.reconcile(done)
                    break
                except Stale:
                    if not left:
                        raise
    done.warnings += done.unrevoked
    return result_of(done)
