"""Finds out whether RBAC denied a request for a missing permission or a missing ServiceAccount. Both get the same 403."""

import asyncio
from collections.abc import Callable
from dataclasses import replace

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Problem
from copyhold.manager.common.logs import logger
from copyhold.manager.kube.interfaces import Cluster, ClusterReader
from copyhold.manager.kube.permissions import review_for
from copyhold.manager.kube.resources import NAMESPACES, SERVICE_ACCOUNTS
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.read.denials import Denial, denial_in
from copyhold.policy.write.binding_denials import for_target, missing_role

_Verdict = Callable[[Denial], Forbidden]


class Denials:
    """Explains the denials of one plan. It reads each ServiceAccount once, and only after a denial."""

    def __init__(self) -> None:
        self._verdicts: dict[Identity, _Verdict] = {}
        self._overruled: dict[tuple[object, ...], bool] = {}
        self._reading = asyncio.Lock()

    async def explain(self, reader: ClusterReader, problem: Problem, argument: str = "") -> Problem:
        """The problem with its cause and remedy if it is an RBAC denial. `argument` is `Parent.argument`."""
        denial = denial_in(problem)
        return problem if denial is None else await self._explained(reader, replace(denial, argument=argument))

    async def explain_write(self, reader: Cluster, problem: Problem, decision: Decision, owner: Owner) -> Problem:
        """Like `explain`, for the write of a target, which may be a role or a binding."""
        denial = denial_in(problem)
        if denial is None:
            return missing_role(problem, decision, owner) or problem
        if denial.explained_verb and await self._overrules_rbac(reader, denial, decision):
            return denial.despite_rbac()
        return await self._explained(reader, for_target(denial, decision, owner))

    async def _overrules_rbac(self, cluster: Cluster, denial: Denial, decision: Decision) -> bool:
        key = decision.key
        action = {
            "verb": denial.explained_verb,
            "group": key.group,
            "resource": decision.source.resource,
            "namespace": key.namespace,
        }
        question = (denial.account, *action.values())
        if question not in self._overruled:
            self._overruled[question] = await _is_denied(cluster, denial.account, action)
        return self._overruled[question]

    async def _explained(self, reader: ClusterReader, denial: Denial) -> Forbidden:
        async with self._reading:
            if denial.account not in self._verdicts:
                self._verdicts[denial.account] = await _verdict(reader, denial.account)
        return self._verdicts[denial.account](denial)


async def _is_denied(cluster: Cluster, account: Identity, action: Manifest) -> bool:
    try:
        return bool((await review_for(cluster, account, action)).get("denied"))
    except Problem as problem:  # the user of a command may not be allowed to ask
        logger().debug("cannot review a denial", message=str(problem))
        return False


async def _verdict(reader: ClusterReader, account: Identity) -> _Verdict:
    verdict: _Verdict = Denial.without_permission
    try:
        if await reader.get(SERVICE_ACCOUNTS, account.namespace, account.name, metadata=True) is not None:
            return verdict
        verdict = _without_account([])
        if await reader.get(NAMESPACES, "", account.namespace, metadata=True) is None:
            return Denial.without_namespace
        others = await reader.list(SERVICE_ACCOUNTS, account.namespace, metadata=True)
        return _without_account([item["metadata"]["name"] for item in others.items])
    except Problem as problem:  # report the denial with the cause that is known so far
        logger().debug("ServiceAccount not read", account=account.user, message=str(problem))
        return verdict


def _without_account(others: list[str]) -> _Verdict:
    return lambda denial: denial.without_account(others)
