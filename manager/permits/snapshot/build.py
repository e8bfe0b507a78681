"""Builds the snapshot that reviewers see: resolves the ServiceAccount, reads the context, renders, dry-runs and lists the grants.

Nothing is written here. The caller stores the Secret values (`secrets.py`) and then writes the status.

- `Stuck`: the template, parameters, ServiceAccount, context, rendering, secrecy check or size is wrong. The permit stays Created.
- `Prepared.failure`: a dry run failed. The permit becomes Failed in stage Preflight, and the snapshot is kept for a retry.
- `Unavailable`: the API server did not respond. The permit is reconciled again.
"""

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime

from apis.copyhold.resourcepermit import KIND
from apis.intent import Group, Identity, Intent, Scope, ScopeKind
from apis.kind import Parent
from apis.meta import Manifest
from apis.problems import Blocked, Invalid, Problem, Stale, Unavailable
from apis.reasons import Reason
from manager.kube.interfaces import Actor, Cluster
from manager.kube.resources import SERVICE_ACCOUNTS
from manager.permits.snapshot import grants as permissions
from manager.permits.snapshot import secrets
from manager.permits.snapshot.dryrun import DryRunResult, dry_run, preview_again
from manager.permits.snapshot.follow_up import find_predecessor
from manager.permits.snapshot.layout import Rendered, check_size, has_secrets, stored_groups, with_targets
from manager.permits.snapshot.placement import check_secrecy, place_targets
from manager.permits.snapshot.request import PermitRequest
from manager.permits.snapshot.sources import GroupContext, SourceReader
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.sources import Source
from manager.render.documents import Document, Job
from policy.kube.canonical import whole
from policy.permits.snapshot import Snapshot
from policy.plan.denials import SEE_RBAC
from policy.plan.failures import located
from policy.plan.placement import check_document
from policy.ssa.masking import mask_targets

_OWN_WORDS = frozenset({Reason.SECRET_IN_PLAIN_TARGET, Reason.SNAPSHOT_TOO_LARGE})
"""Reasons that a condition says as they are."""


class Stuck(Exception):
    """The permit stays Created. `reason` is that of its condition; `problem` says who must act.

    `sources` is what was read: a change there is a reason to try again.
    """

    def __init__(self, reason: Reason, problem: Problem, sources: Collection[Source] = ()) -> None:
        super().__init__(str(problem))
        self.reason = reason
        self.problem = problem
        self.sources = frozenset(sources)


@dataclass(frozen=True, slots=True)
class Prepared:
    """What was found. `clear` are the targets with the values of Secrets; `failure` is why the preflight failed, or empty."""

    snapshot: Snapshot
    clear: Sequence[Manifest] = field(repr=False)  # nobody prints it by accident
    failure: str = ""


async def prepare(cluster: Cluster, plan_ctx: PlanContext, template: Manifest, permit: Manifest, now: datetime) -> Prepared:
    """Render a template for a permit, and find out what that would do and give.

    Raises Stuck for what somebody must mend first, and Unavailable.
    """
    with _step(Reason.TEMPLATE_RESOLUTION_FAILED):
        case = PermitRequest.of(template, permit)
        terms = case.terms
    with _step(Reason.IMPERSONATION_FAILED):
        identity = case.account(plan_ctx.accounts)
    with _step(Reason.IMPERSONATION_FAILED, [Source(SERVICE_ACCOUNTS, identity.namespace, identity.name, "")]):
        await _check_there(plan_ctx, identity, f"name another in {case.account_field}, or create it")
    reader = SourceReader(plan_ctx, case, case.actor(identity))
    with _step(Reason.TEMPLATE_CONTEXT_FAILED, reader.sources):
        readings = await reader.readings()
    with _step(Reason.TEMPLATE_RENDERING_FAILED, reader.sources):
        groups = await _rendered(plan_ctx, case, identity, readings, now)
    targets: Sequence[Manifest] = [whole(target.manifest) for group in groups for target in group.targets]
    wanted = _intent(groups, targets, identity)
    parent, home = Parent(KIND, permit | {"status": {"request": terms}}), plan_ctx.accounts.manager_namespace
    with _step(Reason.TEMPLATE_RENDERING_FAILED):
        before = await find_predecessor(cluster, home, parent, targets)
        if before is not None:
            targets = before.clear
            wanted = replace(wanted, groups=with_targets(before.permit.intent(), targets).groups)
        trial = await dry_run(cluster, plan_ctx, parent, wanted, now)
        clear = await secrets.with_key(cluster, home, permit, targets)
    grants, roles = await permissions.resolve(plan_ctx.reader, clear, case.actor(identity))
    request = terms | {
        "impersonation": {"namespace": identity.namespace, "name": identity.name},
        "resources": stored_groups(wanted.groups, mask_targets(clear, clear.key)),
    }
    if has_secrets(clear):
        request["secret"] = secrets.name_of(permit)
    snapshot = Snapshot(request, trial.rows if before is None else before.preview(trial.rows), grants, roles)
    with _step(Reason.SNAPSHOT_TOO_LARGE):
        check_size([snapshot.request, *snapshot.preview, *snapshot.grants, *snapshot.roles])
    return Prepared(snapshot, clear, trial.failure)


async def recheck_snapshot(
    cluster: Cluster, plan_ctx: PlanContext, permit: Manifest, clear: Sequence[Manifest], now: datetime
) -> Prepared:
    """The stored snapshot, with what applying it would do and give by now; nothing is rendered.

    `clear` are its targets with the values of Secrets (`vault.read`). Raises Unavailable, and Invalid for a foreign status.
    """
    before = Snapshot.of(permit["status"])
    account = before.request["impersonation"]
    identity, parent = Identity(account["namespace"], account["name"]), Parent(KIND, permit)
    try:
        await _check_there(plan_ctx, identity, "expire the permit, or create the ServiceAccount")
        trial = await preview_again(cluster, plan_ctx, parent, clear, now)
    except Blocked as problem:  # the account, or a kind
        trial = DryRunResult(tuple(before.preview), str(problem))
    grants, roles = await permissions.resolve(plan_ctx.reader, clear, Actor(identity, parent.uid))
    return Prepared(Snapshot(before.request, trial.rows, grants, roles), tuple(clear), trial.failure)


@contextmanager
def _step(reason: Reason, sources: Collection[Source] = ()) -> Iterator[None]:
    """What fails within keeps the permit where it is, for this reason."""
    try:
        yield
    except Unavailable:
        raise
    except Stale as problem:
        raise Unavailable(f"{problem}: it changed while it was read: retrying") from problem
    except Problem as problem:
        raise Stuck(problem.reason if problem.reason in _OWN_WORDS else reason, problem, sources) from problem


async def _check_there(plan_ctx: PlanContext, identity: Identity, remedy: str) -> None:
    """RBAC asks for names alone: rights are there although the account is not, and nobody would answer for what it does."""
    found = await plan_ctx.reader.get(SERVICE_ACCOUNTS, identity.namespace, identity.name, metadata=True)
    if found is None:
        message = f"ServiceAccount {identity.namespace}/{identity.name} does not exist: {remedy}{SEE_RBAC}"
        raise Blocked(Reason.ACCOUNT_MISSING, message)


async def _rendered(
    plan_ctx: PlanContext, case: PermitRequest, identity: Identity, readings: Sequence[GroupContext], now: datetime
) -> list[Rendered]:
    """What each group comes to, placed. Raises Invalid, and what looking up kinds raises."""
    answers = await plan_ctx.renderer.render([Job(one.group, one.variables, place=one.title) for one in readings], now)
    documents = [_documents(reading, answer) for reading, answer in zip(readings, answers, strict=True)]
    await _keep_secret(plan_ctx, readings, documents, now)
    groups = await place_targets(plan_ctx, case, identity, list(zip(readings, documents, strict=True)))
    if not any(group.targets for group in groups):
        raise Invalid(
            Reason.RENDER_FAILED, "spec.resources: renders no target for these parameters, so the permit would grant nothing"
        )
    check_size([target.manifest for group in groups for target in group.targets])
    return groups


def _documents(reading: GroupContext, answer: list[Document] | Problem) -> list[Document]:
    if isinstance(answer, Unavailable):
        raise answer
    if isinstance(answer, Problem):
        raise Invalid(answer.reason, located(reading.title, str(answer))) from answer
    for document in answer:
        check_document(document.manifest, f"{reading.title}.{document.source}")
    return answer


async def _keep_secret(
    plan_ctx: PlanContext, readings: Sequence[GroupContext], documents: Sequence[list[Document]], now: datetime
) -> None:
    """Render once more, without the values of Secrets, what could read them: nothing that is seen may come out otherwise."""
    pairs = [(reading, found) for reading, found in zip(readings, documents, strict=True) if reading.blind is not None]
    blind = await plan_ctx.renderer.render([Job(one.group, one.blind or {}) for one, _ in pairs], now) if pairs else []
    for (reading, found), answer in zip(pairs, blind, strict=True):
        if isinstance(answer, Unavailable):
            raise answer
        check_secrecy(reading, found, answer)


def _intent(groups: Sequence[Rendered], clear: Sequence[Manifest], identity: Identity) -> Intent:
    values = iter(clear)
    rendered = (Group(one.group.name, one.group.policy, rendered=tuple(next(values) for _ in one.targets)) for one in groups)
    return Intent(tuple(group for group in rendered if group.rendered), Scope(ScopeKind.NONE), identity)
