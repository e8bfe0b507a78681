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

_Explainer = Callable[[Denial], Forbidden]
"""Words a denial according to what is missing: a permission, the ServiceAccount, or its namespace."""


class Denials:
    """Explains the denials of one plan. It reads each ServiceAccount once, and only after a denial."""

    def __init__(self) -> None:
        self._explainers: dict[Identity, _Explainer] = {}
        self._denied_before_rbac: dict[tuple[object, ...], bool] = {}
        self._reading = asyncio.Lock()

    async def explain(self, reader: ClusterReader, problem: Problem, argument: str = "") -> Problem:
        """Add the cause and the remedy to an RBAC denial. Any other problem is returned unchanged.

        `argument` names the parent on a command line, for the `copyhold rbac` command that the remedy suggests.
        """
        denial = denial_in(problem)
        if denial is None:
            return problem
        return await self._explain_denial(reader, replace(denial, argument=argument))

    async def explain_write(self, reader: Cluster, problem: Problem, decision: Decision, owner: Owner) -> Problem:
        """Like `explain`, for the write of a target, which may be a role or a binding."""
        denial = denial_in(problem)
        if denial is None:
            return missing_role(problem, decision, owner) or problem
        if denial.explained_verb and await self._is_denied_before_rbac(reader, denial, decision):
            return denial.despite_rbac()
        return await self._explain_denial(reader, for_target(denial, decision, owner))

    async def _is_denied_before_rbac(self, cluster: Cluster, denial: Denial, decision: Decision) -> bool:
        """Whether another authorizer denies the write before RBAC is asked, so that no role can allow it."""
        key = decision.key
        action = {
            "verb": denial.explained_verb,
            "group": key.group,
            "resource": decision.source.resource,
            "namespace": key.namespace,
        }
        question = (denial.account, *action.values())
        if question not in self._denied_before_rbac:
            self._denied_before_rbac[question] = await _review_says_denied(cluster, denial.account, action)
        return self._denied_before_rbac[question]

    async def _explain_denial(self, reader: ClusterReader, denial: Denial) -> Forbidden:
        async with self._reading:
            if denial.account not in self._explainers:
                self._explainers[denial.account] = await _find_explainer(reader, denial.account)
        return self._explainers[denial.account](denial)


async def _review_says_denied(cluster: Cluster, account: Identity, action: Manifest) -> bool:
    """Whether an access review denies the action explicitly, which is more than not allowing it."""
    try:
        return bool((await review_for(cluster, account, action)).get("denied"))
    except Problem as problem:  # the user of a command may not be allowed to ask
        logger().debug("cannot review a denial", message=str(problem))
        return False


async def _find_explainer(reader: ClusterReader, account: Identity) -> _Explainer:
    """Look up the ServiceAccount and its namespace, and choose the explanation for its denials."""
    explainer: _Explainer = Denial.without_permission
    try:
        if await reader.get(SERVICE_ACCOUNTS, account.namespace, account.name, metadata=True) is not None:
            return explainer
        explainer = _without_account([])
        if await reader.get(NAMESPACES, "", account.namespace, metadata=True) is None:
            return Denial.without_namespace
        others = await reader.list(SERVICE_ACCOUNTS, account.namespace, metadata=True)
        return _without_account([item["metadata"]["name"] for item in others.items])
    except Problem as problem:  # report the denial with the cause that is known so far
        logger().debug("ServiceAccount not read", account=account.user, message=str(problem))
        return explainer


def _without_account(others: list[str]) -> _Explainer:
    """The explanation for a missing ServiceAccount. `others` are the ServiceAccounts that its namespace has."""
    return lambda denial: denial.without_account(others)
