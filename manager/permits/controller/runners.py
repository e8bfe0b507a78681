"""Checks that the runner (ServiceAccount) of a permit template exists, and that the controller may impersonate it.

One watch of the metadata of ServiceAccounts reports their creation and deletion. Only the permission is polled.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from math import inf
from time import monotonic

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Cluster, Event
from copyhold.manager.kube.permissions import may_impersonate
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.manager.permits.validation.template import KINDS
from copyhold.policy.account import Accounts, impersonation_denial, resolve_account
from copyhold.policy.delays import exponential
from copyhold.policy.indexes import Index
from copyhold.policy.read.denials import see_rbac

FIELD = "spec.impersonation"

FIRST_DELAY, LAST_DELAY = 2.0, 600.0
"""Seconds until an unusable runner is checked again. The delay doubles. No event reports a new permission of the controller."""

WatchAccounts = Callable[[Callable[[Event], None], Callable[[], None]], None]
"""Starts the watch, unless it runs. The first callback receives its events, and the second is called after each list."""


@dataclass(slots=True)
class _Check:
    runner: Identity
    problem: Blocked | None = None
    attempts: int = 0
    valid_until: float = -inf
    created: float = field(default_factory=monotonic)


class Runners:
    """The last check of each template's runner. `later` queues the template with this UID after some seconds."""

    def __init__(self, cluster: Cluster, accounts: Accounts, watch: WatchAccounts, later: Callable[[str, float], None]) -> None:
        self._cluster, self._accounts, self._watch, self._later = cluster, accounts, watch, later
        self._checks: dict[str, _Check] = {}
        self._templates: Index[Identity] = Index()

    def runner_of(self, template: Manifest) -> Identity:
        """The runner of a valid template. Raises Blocked if there is none, or if it is refused."""
        home, named = template["metadata"].get("namespace", ""), template["spec"].get("impersonation")
        return resolve_account(named and Identity(home or named["namespace"], named["name"]), home, self._accounts, FIELD)

    async def problem(self, template: Manifest) -> Blocked | None:
        """Why the runner of a valid template cannot be used. Raises Unavailable."""
        uid = template["metadata"]["uid"]
        try:
            runner = self.runner_of(template)
        except Blocked as problem:
            return problem
        self._watch(self._on_event, self._on_list)
        if uid not in self._checks or self._checks[uid].runner != runner:
            self._checks[uid] = _Check(runner)
            self._templates.put(uid, [runner])
        check = self._checks[uid]  # an event during the requests drops it, so that their result is not used again
        if monotonic() >= check.valid_until:
            check.problem = await self._find_problem(template, runner)
            check.valid_until = monotonic() + exponential(check.attempts, FIRST_DELAY, LAST_DELAY) if check.problem else inf
            check.attempts += 1
        if check.problem:
            self._later(uid, max(check.valid_until - monotonic(), FIRST_DELAY))
        return check.problem

    async def recheck(self, uid: str, *, older_than: float) -> None:
        """Queue a template if the controller may no longer impersonate its runner. Raises Unavailable."""
        check = self._checks.get(uid)
        if check is None or check.problem or monotonic() - check.created < older_than:
            return
        if not await may_impersonate(self._cluster, check.runner):
            self._check_again(uid)

    def forget(self, uid: str) -> None:
        """Drop the check of a template."""
        self._checks.pop(uid, None)
        self._templates.put(uid, ())

    def _on_event(self, event: Event) -> None:
        metadata = event.object["metadata"]
        for uid in tuple(self._templates.get(Identity(metadata["namespace"], metadata["name"]))):
            self._check_again(uid)

    def _on_list(self) -> None:
        """Check all runners again, because a runner that was deleted before the list causes no event."""
        for uid in tuple(self._checks):
            self._check_again(uid)

    def _check_again(self, uid: str) -> None:
        self.forget(uid)
        self._later(uid, 0.0)

    async def _find_problem(self, template: Manifest, runner: Identity) -> Blocked | None:
        title, other = f"ServiceAccount {runner.namespace}/{runner.name}", f"or name another in {FIELD}"
        remedy = f"grant it the verbs get and impersonate on that ServiceAccount (chart value `impersonation`), {other}"
        denial = Forbidden(impersonation_denial(runner, template["metadata"].get("namespace", ""), self._accounts, FIELD))
        if self._accounts.refuses(runner):
            return denial
        if not self._accounts.may_impersonate(runner) and not await may_impersonate(self._cluster, runner):
            return denial  # creating the ServiceAccount would not help
        try:
            if await self._cluster.get(SERVICE_ACCOUNTS, runner.namespace, runner.name, metadata=True) is None:
                command = see_rbac(KINDS[template["kind"]].argument(template))
                return Blocked(Reason.ACCOUNT_MISSING, f"{title} does not exist: create it, {other}{command}")
        except Forbidden:
            return Forbidden(f"the controller may not read {title}: {remedy}")
        if not await may_impersonate(self._cluster, runner):
            return denial
        return None
