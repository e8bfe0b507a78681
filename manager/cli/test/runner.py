"""Runs an example: creates its objects, runs its steps beside an in-process controller, and cleans up.

The example does not run if one of its objects exists already, unless `keep` is set. Only its own objects are reconciled, and
admission covers only its namespaces. Cleanup also runs after a failure, and reports what it could not delete.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import partial
from secrets import token_hex
from time import monotonic

from copyhold.apis.copyhold.duration import seconds
from copyhold.apis.kind import find
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Gone, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.admission.serve import Serving
from copyhold.manager.admission.webhooks import WebhookScope
from copyhold.manager.app.inprocess import InProcess, OffsetClock, Wiring, in_process, rest
from copyhold.manager.app.local_webhook import LOOPBACK, LocalWebhook, wait_for_webhook
from copyhold.manager.cli.test.checker import ExampleChecker
from copyhold.manager.cli.test.elector import ExampleElector
from copyhold.manager.cli.test.transitions import ask
from copyhold.manager.cli.uninstall.steps import managers
from copyhold.manager.client.examples.capsule import admitted, with_tenants_first
from copyhold.manager.client.examples.example import CLUSTER, Example
from copyhold.manager.client.examples.roles import restarter_roles
from copyhold.manager.client.examples.script import Expect, ScriptStep
from copyhold.manager.client.installer import install, temporary_install
from copyhold.manager.controller.cache import Cache
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.dynamic import RETRY_INTERVAL, RETRY_TIMEOUT, DynamicClient, with_retries
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.tenancy import TenantSource

AGES = timedelta(days=36500)
"""A time that is longer than the retention of any permit."""


@value_class
class StepResult:
    """The result of a step. `failure` is its error message, or empty on success. The steps after a failure are skipped."""

    title: str
    seconds: float = 0.0
    failure: str = ""
    skipped: bool = False


@value_class
class ExampleResult:
    """The results of an example's steps, including the setup and the cleanup."""

    name: str
    title: str
    steps: tuple[StepResult, ...]

    @property
    def failed(self) -> bool:
        """True when a step failed."""
        return any(step.failure for step in self.steps)

    @property
    def seconds(self) -> float:
        """The total duration."""
        return sum(step.seconds for step in self.steps)


@value_class
class StepObserver:
    """Callbacks for progress. `begins` receives the step's number (from 1), the number of steps and the title."""

    begins: Callable[[int, int, str], None] = lambda _number, _of, _title: None
    ends: Callable[[StepResult], None] = lambda _result: None


@value_class
class ExampleOptions:
    """The options for running an example. `keep` accepts existing objects, and skips the cleanup.

    The cleanup waits `leaving` seconds for the deletion of the parents, and as long again for the other objects. Deleting a
    namespace takes about six seconds, or minutes on a busy cluster.
    """

    controller: ControllerSettings = field(default_factory=ControllerSettings)
    keep: bool = False
    admission: Serving = LOOPBACK  # the address at which the API server calls the webhooks
    warn: Callable[[str], None] | None = None  # receives each warning of the API server once
    leaving: float = field(kw_only=True)

    def settings_for(self, example: Example) -> ControllerSettings:
        """The controller's settings for an example."""
        return self.controller.with_example(example.accounts, example.script.tenants).with_flags(families=example.families)


async def run(
    example: Example, endpoint: Endpoint, run_options: ExampleOptions, progress: StepObserver | None = None
) -> ExampleResult:
    """Run an example on the cluster behind `endpoint`. An error of the cluster fails the current step."""
    runner = _Runner(example, endpoint, run_options, progress or StepObserver())
    await runner.run()
    return ExampleResult(example.setup.name, example.title, tuple(runner.results))


@dataclass
class _Runner:
    example: Example
    endpoint: Endpoint
    run_options: ExampleOptions
    progress: StepObserver
    results: list[StepResult] = field(default_factory=list)
    made: dict[Key, Ref] = field(default_factory=dict)
    stack: AsyncExitStack = field(default_factory=AsyncExitStack)
    clock: OffsetClock = field(default_factory=OffsetClock)

    async def run(self) -> None:
        async with self.stack:
            try:
                await self._step("set up the cluster, the controller and the parents", self._set_up)
                for number, step in enumerate(self.example.script.steps):
                    await self._next(title(self.example, number), number, step)
            finally:  # also clean up after Ctrl-C
                if not self.run_options.keep:
                    await self._end()

    async def _next(self, title: str, number: int, step: ScriptStep) -> None:
        if any(result.failure for result in self.results):
            self.results.append(StepResult(title, skipped=True))
        else:
            await self._step(title, lambda: self._run_step(number, step))

    async def _end(self) -> None:
        if self.made:
            await self._step("clean up the parents and the other objects", self._clean_up)
        await self._step("remove the CRDs and policies that the test installed", self.stack.aclose)

    async def _step(self, title: str, work: Callable[[], Awaitable[str | None]]) -> None:
        self.progress.begins(len(self.results) + 1, len(self.example.script.steps) + 3, title)
        started = monotonic()
        try:
            failure = await work() or ""
        except Problem as problem:
            failure = str(problem)
        result = StepResult(title, monotonic() - started, failure)
        self.results.append(result)
        self.progress.ends(result)

    # The setup.

    async def _set_up(self) -> None:
        client = Client(self.endpoint)
        self.stack.push_async_callback(client.close, 1.0)
        self.cluster = ApiCluster(client, warn=self.run_options.warn)
        self.client = DynamicClient(self.cluster)
        settings = self.run_options.settings_for(self.example)
        self.capsule = settings.tenants is TenantSource.CAPSULE
        namespace, allowed = settings.namespace, settings.accounts.nameable
        if self.run_options.keep:
            await install(self.cluster, namespace=namespace, allowed=allowed, families=self.example.families)
        else:
            kinds = temporary_install(self.cluster, namespace=namespace, allowed=allowed, families=self.example.families)
            await self.stack.enter_async_context(kinds)
            await self._check_cluster_unused()
        elector = ExampleElector(self.example.makes())
        webhook = await self._webhook() if self.example.admitted else None
        charts = Charts.of(settings)
        self.stack.push_async_callback(charts.close)
        wiring = Wiring(self.endpoint, settings, elector, clock=self.clock, webhook=webhook, charts=charts)
        self.manager: InProcess = await self.stack.enter_async_context(
            in_process(wiring, begun=lambda cache: _set_cache(elector, cache))
        )
        self.checker = ExampleChecker(self.client, self.example.makes())
        needed = [*self.example.setup.roles, *(restarter_roles(namespace) if self.example.restarts else ())]
        if self.example.saves_versions:
            needed.append({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
        for manifest in needed:
            if not await self._exists(Ref.of(manifest)):
                await self._put(manifest)
        setup = await with_tenants_first(self.client, self.example.setup) if self.capsule else self.example.setup
        for manifest in setup.cluster:
            await self._put(manifest)
        if webhook is not None:
            await wait_for_webhook(self.client, self.example.namespaces[0])
        for manifest in self.example.setup.parents:
            await self._put(manifest)

    async def _webhook(self) -> LocalWebhook:
        """Admission for only the example's namespaces. Its keys are in a temporary namespace, unless `keep` is set."""
        if not self.example.namespaces:
            why = f"{self.example.setup.folder}: an example with permits or strict Templates must create its namespaces"
            raise Invalid(Reason.INVALID, f"{why}: add them to {CLUSTER}/")
        name = f"copyhold-test-{token_hex(4)}"
        home = self.run_options.controller.namespace if self.run_options.keep else name
        webhook = LocalWebhook(home, self.run_options.admission, WebhookScope(name, self.example.namespaces))
        for manifest in webhook.home:
            await self._put(manifest)
        return webhook

    async def _check_cluster_unused(self) -> None:
        """Raise Invalid if an object of the example already exists, or if another controller runs on the cluster."""
        others = await managers(self.cluster, self.run_options.controller.namespace, datetime.now(UTC))
        if others:
            remedy = "stop it, or choose another cluster"
            raise Invalid(Reason.INVALID, f"a Copyhold controller is running on this cluster ({', '.join(others)}): {remedy}")
        if ACCOUNTS_NAMESPACE in self.example.namespaces:
            why = f"{self.example.setup.folder} declares Namespace {ACCOUNTS_NAMESPACE}, and the test would delete it"
            raise Invalid(Reason.INVALID, f"{why}: remove it from the files, because the test creates it if it is missing")
        for ref in self.example.makes():
            with suppress(Blocked):  # a kind that is not served has no objects
                if await self.client.read(ref) is not None:
                    why = f"{ref} already exists on this cluster, and the test would delete it"
                    remedy = "delete it, or choose another cluster, or use the existing objects with --keep"
                    raise Invalid(Reason.INVALID, f"{why}: {remedy}")

    async def _put(self, manifest: Manifest) -> None:
        await with_retries(lambda: self._apply(manifest, self.client))

    async def _apply(self, manifest: Manifest, client: DynamicClient, *, manager: str = "", force: bool = False) -> None:
        self.made.setdefault(Ref.of(manifest).key, Ref.of(manifest))
        await client.apply(await self._with_tenant_owner(manifest), manager=manager, force=force)

    async def _edit(self, patch: Manifest, client: DynamicClient, manager: str) -> None:
        await client.edit(await self._with_tenant_owner(patch), manager=manager)

    async def _with_tenant_owner(self, manifest: Manifest) -> Manifest:
        return await admitted(self.client, manifest) if self.capsule else manifest

    # The steps.

    async def _run_step(self, number: int, step: ScriptStep) -> str | None:
        if step.expect is not None:
            return await self._expect(step.expect)
        if step.advance is not None:
            self.manager.advance(seconds(step.advance))
            await rest(self.manager)
            return None
        for attempt in self._requests(number, step):
            failure = await (with_retries(attempt) if step.refused is None else self._expect_refusal(attempt, step.refused))
            if failure:
                return failure
        return None

    def _requests(self, number: int, step: ScriptStep) -> Sequence[Callable[[], Awaitable[object]]]:
        """The requests of a step that writes."""
        client = self.client if step.person is None else self.client.of(step.person.user, step.person.groups)
        if step.transition is not None:
            phase, wanted = step.transition
            return [lambda: ask(client, phase, wanted, self.clock(), manager=step.manager)]
        if step.edit is not None:
            return [partial(self._edit, step.edit, client, step.manager)]
        if step.delete:
            return [lambda ref=place.ref: client.delete(ref) for place in step.delete]
        how = partial(self._apply, client=client, manager=step.manager, force=step.force)
        return [partial(how, one) for one in self.example.applied[number]]

    async def _expect_refusal(self, attempt: Callable[[], Awaitable[object]], text: str) -> str:
        """Return a failure unless the server refuses the request with this text. Another refusal is retried for a short time."""
        deadline = monotonic() + RETRY_TIMEOUT
        while True:
            try:
                await attempt()
            except Problem as problem:
                if text in str(problem):
                    return ""
                if monotonic() > deadline:
                    return f"the request was refused with a different message:\n- {text}\n+ {problem}"
            else:
                return f"the request succeeded, but should have been refused with: {text}"
            await asyncio.sleep(RETRY_INTERVAL)

    async def _expect(self, expect: Expect) -> str:
        def clock() -> float:
            """A clock that stops during long renders, whose duration depends on the machine."""
            return monotonic() - self.manager.scheduler.renderer.long_seconds

        deadline = clock() + seconds(expect.within)
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds(expect.within)):
                await rest(self.manager)
        while True:
            failures = await self.checker.failures(expect)
            if not failures:
                return ""
            if clock() > deadline:
                return "\n".join([*failures, f"(after {expect.within})"])
            await asyncio.sleep(RETRY_INTERVAL)

    # The cleanup.

    async def _clean_up(self) -> str:
        """Delete the parents while the controller runs, then the other objects. Deleting a namespace also deletes its objects."""
        self.clock.passed += AGES  # end the retention of permits, which also delays their deletion
        parents = [ref for ref in self.made.values() if _is_parent(ref)]
        left = await self._delete_and_wait(reversed(parents))
        spaces = {ref.name for ref in self.made.values() if (ref.group, ref.kind) == ("", "Namespace")}
        others = [ref for ref in self.made.values() if not _is_parent(ref) and ref.namespace not in spaces]
        left += await self._delete_and_wait(reversed(others))
        if not left:
            return ""
        names = ", ".join(map(str, left))
        return f"not deleted: {names}: check their status and finalizers, or run `copyhold uninstall`"

    async def _delete_and_wait(self, refs: Iterable[Ref]) -> list[Ref]:
        """Delete these objects and wait for their deletion. Returns those that still exist."""
        left = list(refs)
        for ref in left:
            with suppress(Gone, Blocked):
                await self.client.delete(ref)
        deadline = monotonic() + self.run_options.leaving
        while left and monotonic() < deadline:
            left = [ref for ref in left if await self._exists(ref)]
            if left:
                await asyncio.sleep(RETRY_INTERVAL)
        return left

    async def _exists(self, ref: Ref) -> bool:
        try:
            return await self.client.read(ref) is not None
        except Gone, Blocked:
            return False


def _set_cache(elector: ExampleElector, cache: Cache) -> None:
    elector.cache = cache


def _is_parent(ref: Ref) -> bool:
    kind = find(ref.group, ref.kind)
    return kind is not None and kind.is_parent


def title(example: Example, number: int) -> str:
    """The title of a step, or else a description of its action."""
    step = example.script.steps[number]
    if step.title:
        return step.title
    if step.apply:
        return f"apply {_names(Ref.of(one) for one in example.applied[number])}"
    if step.edit is not None:
        return f"edit {Ref.of(step.edit)}"
    if step.delete:
        return f"delete {_names(place.ref for place in step.delete)}"
    if step.transition is not None:
        return f"{step.verbs[0]} {step.transition[1].ref}"
    return f"let {step.advance} pass" if step.advance is not None else f"expectation of step {number + 1}"


def _names(refs: Iterable[Ref]) -> str:
    return ", ".join(map(str, refs))
