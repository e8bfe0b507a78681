"""Reports in the status of each permit template whether it is valid and has a usable runner, and where it can be used."""

import asyncio
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Forbidden, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.status_loop import StatusLoop
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.permits.controller.runners import FIELD, Runners, WatchAccounts
from copyhold.manager.permits.controller.template_checks import TemplateChecks
from copyhold.manager.permits.validation.template import EVERYWHERE, GLOBAL, KINDS, Check, judge, selects, warnings
from copyhold.policy.account import Accounts, exposure, named_account
from copyhold.policy.accounts_namespace import taken_refusal
from copyhold.policy.kube.conditions import condition
from copyhold.policy.kube.timestamps import format_time

REVALIDATE_DELAY = 600.0
"""Seconds until a template that is not Ready is validated again, because the cause may be only a slow worker."""

LOCAL_CAVEAT = (
    "this template does not restrict users with the role edit or admin in its namespace, who can impersonate its ServiceAccount: "
    "to require their approval, use a GlobalResourcePermitTemplate with a ServiceAccount in another namespace"
)


class PermitTemplateLoop(StatusLoop[str]):
    """Keeps the status of permit templates up to date. The key is the template's UID."""

    failure = "template status not written"

    def __init__(
        self,
        cluster: Cluster,
        cache: Cache,
        elector: Elector,
        now: Callable[[], datetime],
        check: Check,
        ready: Callable[[Manifest, bool | None], None] = lambda _template, _ready: None,
        *,
        accounts: Accounts | None = None,
        watch_accounts: WatchAccounts = lambda _changed, _listed: None,
    ) -> None:
        """`check` validates templates and conditions. `ready` receives each result, and None for a deleted template.

        Without `accounts`, only the spec is checked.
        """
        super().__init__(cluster, cache, elector, now)
        self._check, self._ready, self._accounts = check, ready, accounts
        self._runners = accounts and Runners(cluster, accounts, watch_accounts, self.later)
        self._checks = self._runners and TemplateChecks(cluster, cache, elector, now, self._runners, self.changed)
        self._reported: dict[str, Manifest] = {}  # the templates that were passed to `ready`
        self._sound: dict[str, int] = {}  # the generation that passed validation

    async def run(self) -> None:
        """Write statuses and run the periodic checks, until cancelled."""
        async with asyncio.TaskGroup() as tasks:
            if self._checks:
                tasks.create_task(self._checks.run())
            await super().run()

    def moved(self) -> None:
        """Queue the global templates, because namespaces, their labels or their Tenants have changed."""
        for uid, template in self._cache.permit_templates.items():
            if template["kind"] == GLOBAL:
                self.changed(uid)

    def role_changed(self, role: Key, owner: Key | None) -> None:
        """Handle an event of a role or a binding. Only a generated one has an `owner`."""
        if self._checks:
            self._checks.role_changed(role, owner)

    def _get(self, key: str) -> Manifest | None:
        """A template of another replica counts as deleted. Its old metric would otherwise hide that replica's result."""
        return self._cache.permit_templates.get(key) if self._elector.holds(key) else None

    def _title(self, key: str) -> str:
        template = self._get(key)
        return KINDS[template["kind"]].title(template) if template else key

    async def _settle(self, key: str, manifest: Manifest) -> None:
        problem = await self._validate(key, manifest) or await self._runner_problem(manifest)
        found = dict(self._checks.track(manifest) if self._checks and problem is None else {})
        if denial := found.get(Reason.FORBIDDEN):
            problem = Forbidden(f"{KINDS[manifest['kind']].title(manifest)}: {FIELD}: {denial}")
        self._reported[key] = manifest
        self._ready(manifest, problem is None)
        if exposed := exposure(Parent(KINDS[manifest["kind"]], manifest), self._cache.tenancy.owner, self._accounts):
            found[Reason.ACCOUNT_EXPOSED] = exposed
        status = template_status(manifest, problem, self._cache.namespaces, format_time(self._now()), found)
        await self._write_status(KINDS[manifest["kind"]], manifest, status)

    async def _validate(self, uid: str, template: Manifest) -> Invalid | None:
        """Return the template's error, if any. A valid generation is validated only once. Raises Unavailable."""
        generation = template["metadata"].get("generation", 0)
        if self._sound.get(uid) == generation:
            return None
        try:
            await judge(template, self._check)
        except Invalid as problem:
            self.later(uid, REVALIDATE_DELAY)
            return problem
        self._sound[uid] = generation
        return None

    async def _runner_problem(self, template: Manifest) -> Blocked | None:
        subject = Parent(KINDS[template["kind"]], template)
        problem = await self._runners.problem(template) if self._runners else None
        problem = problem or taken_refusal(named_account(subject), self._cache.namespaces)
        return problem and Blocked(problem.reason, f"{subject.kind.title(template)}: {FIELD}: {problem}")

    def _forget(self, key: str) -> None:
        if self._runners:
            self._runners.forget(key)
        if self._checks:
            self._checks.untrack(key)
        self._sound.pop(key, None)
        if (deleted := self._reported.pop(key, None)) is not None:
            self._ready(deleted, None)


def template_status(
    template: Manifest,
    problem: Invalid | Blocked | None,
    namespaces: Mapping[str, Manifest],
    now: str,
    found: Mapping[str, str] | None = None,
) -> Manifest:
    """Build the status of a template. `problem` concerns its spec (Invalid) or its runner (Blocked), or is None.

    While a global template is not Ready, its list of namespaces is empty, so that no namespace can use it.
    `found` has the warnings of `TemplateChecks`, by the type of their condition.
    """
    ready = "True" if problem is None else "False"
    before = {each["type"]: each for each in (template.get("status") or {}).get("conditions") or ()}
    found = dict(sorted((found or {}).items()))
    generation = template["metadata"].get("generation", 0)
    failure = Reason.IMPERSONATION_FAILED if isinstance(problem, Blocked) else Reason.FAILED
    reason = Reason.SUCCEEDED if problem is None else failure
    caveats = [] if template["kind"] == GLOBAL else [LOCAL_CAVEAT]
    message = "; ".join(["reconciled", *found.values(), *warnings(template), *caveats]) if problem is None else str(problem)
    conditions = [condition(before.get("Ready"), "Ready", ready, reason, message, generation=generation, now=now)]
    for type_, warning in found.items():
        conditions.append(condition(before.get(type_), str(type_), "True", type_, warning, generation=generation, now=now))
    status: dict[str, Any] = {"observedGeneration": generation, "conditions": conditions}
    if template["kind"] == GLOBAL:
        status["namespaces"] = [] if problem else where(template, namespaces)
    return status


def where(template: Manifest, namespaces: Mapping[str, Manifest]) -> list[str]:
    """Return the sorted names of the namespaces that a valid global template selects, or only `*` if it has no selectors."""
    if template["spec"].get("namespaceSelectors") is None:
        return [EVERYWHERE]
    selected = selects(template)
    return sorted(name for name, namespace in namespaces.items() if selected(namespace))
