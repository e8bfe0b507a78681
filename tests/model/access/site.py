"""A new cluster with Copyhold, two teams and two permit templates. Its controller's delays pass by jumps of the clock."""

import asyncio
from contextlib import AsyncExitStack, ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from time import monotonic
from unittest.mock import patch

from click.testing import CliRunner

from copyhold.manager.admission.sync import manifests as admission_policies
from copyhold.manager.app.local_webhook import LocalWebhook, serve_webhook
from copyhold.manager.app.publisher import Publisher, settings_of
from copyhold.manager.cli.commands import main
from copyhold.manager.controller.queue import Queue
from copyhold.policy.settings import FLAGS, ControllerSettings
from tests.model.access import manifests
from tests.model.settling import Watches
from tests.support.admission import judging
from tests.support.api import Api, eventually, ref
from tests.support.controller import RunningController
from tests.support.controller_rbac import ACCOUNT, NAMESPACE
from tests.support.embedded import EmbeddedServer, beside
from tests.support.policies import ALLOWED, canary, obeyed
from tests.support.process import install
from tests.support.rbac import in_force
from tests.support.rendering import Shared
from tests.support.rotation import install_restarter
from tests.support.stage import VERSION
from tests.support.timeouts import scaled

ADMINISTRATOR = "administrator"


class AllWatches(Watches):
    """Follows the watches of all kinds that a history changes."""

    kinds = Watches.kinds | manifests.KINDS


class Replica(RunningController):
    """A controller that also serves the webhook with its own clock, and publishes its settings."""

    async def _main(self):
        async with AsyncExitStack() as self._stack:
            await super()._main()

    async def _permits(self, cluster):
        await Publisher(cluster, NAMESPACE, settings_of(self.options)).attempt()
        webhook = serve_webhook(LocalWebhook(NAMESPACE), cluster, Shared(), self.clock, accounts=self.options.accounts)
        return replace(await self._stack.enter_async_context(webhook), keep_for=self.options.permit_keep_for)


class Site:
    """`api` is the administrator's client. `groups` has the groups that users have joined."""

    def __init__(self, access, api, folder):
        self.access, self.api, self.folder = access, api, folder
        self.groups, self.queues, self.log = {}, [], []
        install(api)
        install_restarter(api)
        self.put(*canary(), *admission_policies(manager_namespace=NAMESPACE, allowed=[ALLOWED]))
        obeyed(api)
        self.put(*manifests.teams())
        token = access.account_token(NAMESPACE, ACCOUNT, seconds=86400)
        self.replica = Replica(replace(access, tokens={"admin": token}), "", wrap=lambda cluster: AllWatches(cluster, ""))

    def upgrade(self, values):
        """Apply the objects of `chart.py`, and start the controller with its arguments."""
        self.replica.stop()
        self.queues.clear()
        self.values = values
        self.put(*values["objects"])
        command, *words = values["args"]
        given = main.get_command(None, command).make_context(command, words).params
        self.replica.options = ControllerSettings(restart_delay=0.0).with_flags(
            **{name: given[name] for name in FLAGS if given.get(name)}
        )
        controller = self.replica.start().controller
        controller.ctx = replace(controller.ctx, clock=replace(controller.ctx.clock, monotonic=self.monotonic))
        judging(self.api, "shop")
        probe = ref(VERSION, "ResourcePermit", "probe", "shop") | {
            "spec": {"template": {"kind": manifests.TEMPLATE, "name": "x"}}
        }
        eventually(lambda: self.api.create(probe, dryRun="All").expect(422))

    # Requests.

    def put(self, *objects):
        """Apply objects as a GitOps tool does."""
        in_force(self.api, *(self.api.apply(each, manager="git", force=True).expect(200, 201).body for each in objects))

    def as_(self, user):
        """The client of a user."""
        return self.api if user == ADMINISTRATOR else self.api.as_user(user, groups=self.groups.get(user, ()))

    def run(self, user, command, given=None):
        """Run a command, which may refuse or fail, and return its result."""
        identity = {} if user == ADMINISTRATOR else {"as_user": user, "groups": self.groups.get(user, ())}
        kubeconfig = self.access.kubeconfig(self.folder / user, **identity)
        result = CliRunner().invoke(main, [*command.split(), "--kubeconfig", str(kubeconfig)], given, catch_exceptions=False)
        self.log.append(f"$ copyhold {command}\n{result.output}")
        assert result.exit_code != 2, result.output
        return result

    def read(self, manifest):
        """An object, or None."""
        reply = self.api.get(manifest).expect(200, 404)
        return reply.body if reply.status == 200 else None

    def list(self, api_version, kind, namespace=None, **query):
        """The objects of a kind."""
        items = self.api.list(api_version, kind, namespace, **query).expect(200).body["items"]
        return [each | {"apiVersion": api_version, "kind": kind} for each in items]

    # Time.

    def seconds(self):
        """The sum of the jumps."""
        return self.replica.clock.passed.total_seconds()

    def monotonic(self):
        """A monotonic clock with these jumps."""
        return monotonic() + self.seconds()

    def queue(self, *arguments, **options):
        """A work queue whose timers follow the jumps."""
        self.queues.append(Queue(*arguments, **options))
        return self.queues[-1]

    def settle(self, *jumps):
        """Wait until the controller is idle, and again after each jump of so many seconds."""
        self.replica.call(self._rest)
        for seconds in jumps:
            self.replica.call(partial(self._jump, seconds))

    async def _jump(self, seconds, controller):
        self.replica.clock.forward(seconds=seconds)
        now = asyncio.get_running_loop().time()
        for queue in self.queues:
            timers = dict(queue._timers)
            queue.stop()
            for (key, unit), timer in timers.items():
                if (left := timer.due - now - seconds) > 0:
                    queue.later(key, unit, left)
                else:
                    queue.add(key, None if unit is None else [unit])
        await self._rest(controller)

    async def _rest(self, controller):
        informers, sent = controller.informers, self.replica.sent

        def is_busy():
            listing = not all(stream.synced.is_set() for stream in informers._streams.values())
            return listing or informers._flush_timer or any(len(queue) or queue.running for queue in self.queues)

        async with asyncio.timeout(scaled(30)):
            while True:
                streams, mark = dict(informers._streams), len(sent)
                current = not is_busy() and await controller.cluster.current(stream.task for stream in streams.values())
                if current and not is_busy() and streams == informers._streams and not any(each.writes for each in sent[mark:]):
                    return
                await asyncio.sleep(0.003)


@contextmanager
def site(server, folder):
    """A site on a new server of the same kind as `server`. Its controller starts with the first `upgrade`."""
    with ExitStack() as stack:
        access = stack.enter_context(beside(server) if server.programs else EmbeddedServer(plain=True)).access
        made = Site(access, stack.enter_context(Api(access.plain or access.url, access.ca, access.token)), folder)
        for module in ("controller.controller", "controller.status_loop", "permits.controller.template_checks"):
            stack.enter_context(patch(f"copyhold.manager.{module}.Queue", made.queue))
        for module in ("runners", "template_checks"):
            stack.enter_context(patch(f"copyhold.manager.permits.controller.{module}.monotonic", made.monotonic))
        stack.callback(made.replica.stop)
        yield made
