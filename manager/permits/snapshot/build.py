"""Builds the snapshot that reviewers see: resolves the ServiceAccount, reads the context, renders, dry-runs and lists the grants.

Nothing is written here. The caller stores the Secret values (`secrets.py`) and then writes the status.

- `Stuck`: the template, parameters, ServiceAccount, context, rendering, secrecy check or size is wrong. The permit stays Created.
- `Prepared.failure`: a dry run failed. The permit becomes Failed in stage Preflight, and the snapshot is kept for a retry.
- `Unavailable`: the API server did not respond. The permit is reconciled again.
"""

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import field, replace
from datetime import datetime
from functools import partial

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.intent import Group, Identity, Intent, Scope, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Actor, Cluster
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.manager.permits.snapshot import grants as permissions
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.permits.snapshot.compare import key_of
from copyhold.manager.permits.snapshot.dryrun import DryRunResult, dry_run, preview_again
from copyhold.manager.permits.snapshot.follow_up import created_data, find_extended, find_predecessor
from copyhold.manager.permits.snapshot.layout import Rendered, check_size, has_secrets, stored_groups, with_targets
from copyhold.manager.permits.snapshot.placement import check_secrecy, place_targets
from copyhold.manager.permits.snapshot.request import PermitRequest
from copyhold.manager.permits.snapshot.sources import GroupContext, SourceReader
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.render.documents import Document, Job
from copyhold.policy.kube.canonical import whole
from copyhold.policy.permits.activation.fail_safe import NO_END, with_timers
from copyhold.policy.permits.activation.succession import first_uid, request_name
from copyhold.policy.permits.request.continuation import TIME_SHIFT, varied_variables
from copyhold.policy.permits.request.extension import data_deadline, dropped_data_message
from copyhold.policy.permits.status.fields import time_limit
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.templates.durations import data_refusal, rendered_data
from copyhold.policy.read.denials import see_rbac
from copyhold.policy.render.documents import check_document
from copyhold.policy.ssa.masking import mask_targets
from copyhold.policy.wording.causes import with_place

_SPECIFIC_REASONS = frozenset({Reason.SECRET_IN_PLAIN_TARGET, Reason.SNAPSHOT_TOO_LARGE})
"""Reasons that the Ready condition reports unchanged, instead of the reason of the failed step."""


class Stuck(Exception):
    """The permit stays in the phase Created. `reason` is the reason of its Ready condition, and `problem` is the cause.

    `sources` are the objects that were read. A change to one of them triggers another attempt.
    """

    def __init__(self, reason: Reason, problem: Problem, sources: Collection[Source] = ()) -> None:
        super().__init__(str(problem))
        self.reason = reason
        self.problem = problem
        self.sources = frozenset(sources)


@value_class
class Prepared:
    """A snapshot and the result of its dry run.

    `clear` has the targets with their Secret values. `failure` is the reason why the dry run failed, or empty.
    """

    snapshot: Snapshot
    clear: Sequence[Manifest] = field(repr=False)  # keeps Secret values out of logs
    failure: str = ""


async def prepare(cluster: Cluster, plan_ctx: PlanContext, template: Manifest, permit: Manifest, now: datetime) -> Prepared:
    """Render a template for a permit, dry-run the targets, and resolve the permissions that they grant.

    A follow-up keeps the `request.name` of the extended permit. If it cannot be applied to the same objects, it uses its own
    name. It fails if it does not continue all data. Raises Stuck if a user must fix something first, and Unavailable.
    """
    with _stuck_on_error(Reason.TEMPLATE_RESOLUTION_FAILED):
        case = PermitRequest.of(template, permit)
        parent = Parent(KIND, permit | {"status": {"request": case.terms}})
        extended = await find_extended(cluster, plan_ctx.accounts.manager_namespace, parent)
    if extended is None:
        return await _prepare(cluster, plan_ctx, case, None, now)
    data = await created_data(plan_ctx.created_by, extended)
    continued = await _prepare(cluster, plan_ctx, replace(case, first_name=request_name(extended)), extended, now, data)
    if not continued.failure:
        return continued
    renamed = await _prepare(cluster, plan_ctx, case, extended, now, data)
    if not renamed.failure:
        return renamed
    return replace(continued, failure=f"{continued.failure}; {data_deadline(case.terms, data)}") if data else continued


async def _prepare(
    cluster: Cluster, plan_ctx: PlanContext, case: PermitRequest, extended: Parent | None, now: datetime, data: Sequence[Key] = ()
) -> Prepared:
    permit, terms = case.permit, case.terms
    if extended is not None:
        terms |= {"firstUid": first_uid(extended), "requestName": case.first_name or case.parent.name}
    with _stuck_on_error(Reason.IMPERSONATION_FAILED):
        identity = case.account(plan_ctx.accounts)
    with _stuck_on_error(Reason.IMPERSONATION_FAILED, [Source(SERVICE_ACCOUNTS, identity.namespace, identity.name, "")]):
        await _check_account_exists(plan_ctx, permit, identity, f"name another in {case.account_field}, or create it")
    reader = SourceReader(plan_ctx, case, case.actor(identity))
    with _stuck_on_error(Reason.TEMPLATE_CONTEXT_FAILED, reader.sources):
        readings = await reader.readings()
    with _stuck_on_error(Reason.TEMPLATE_RENDERING_FAILED, reader.sources):
        groups = await _render_groups(plan_ctx, case, identity, readings, now)
    targets: Sequence[Manifest] = [whole(target.manifest) for group in groups for target in group.targets]
    wanted = _intent(groups, targets, identity)
    parent, home = Parent(KIND, permit | {"status": {"request": terms}}), plan_ctx.accounts.manager_namespace
    with _stuck_on_error(Reason.TEMPLATE_RENDERING_FAILED):
        render_varied = partial(_render_varied, plan_ctx, case, identity, readings, now)
        before = await find_predecessor(cluster, home, parent, extended, targets, render_varied)
        if before is not None:
            targets = before.clear
            terms = terms | {"requestName": request_name(before.permit)}
            wanted = replace(wanted, groups=with_targets(before.permit.intent(), targets).groups)
        if case.spec.fail_safe:
            if not time_limit(terms):
                raise Invalid(Reason.INVALID, NO_END)
            wanted = with_timers(wanted, parent.uid)
            targets = [target for group in wanted.groups for target in group.rendered]
        trial = await dry_run(cluster, plan_ctx, parent, wanted, now)
        _check_data_has_duration(case, wanted, trial.rows, data)
        clear = await secrets.with_key(cluster, home, permit, targets)
    grants, roles = await permissions.resolve(plan_ctx.reader, clear, case.actor(identity))
    request = terms | {
        "impersonation": {"namespace": identity.namespace, "name": identity.name},
        "resources": stored_groups(wanted.groups, mask_targets(clear, clear.key)),
    }
    applied = {key_of(row) for row in trial.rows if row["verb"] != "Skip" or "message" in row}  # a retry may mend an error
    if replaced := [str(key) for key in data if key not in applied]:
        request["replaces"] = replaced
    if has_secrets(clear):
        request["secret"] = secrets.name_of(permit)
    snapshot = Snapshot(request, trial.rows if before is None else before.preview(trial.rows), grants, roles)
    with _stuck_on_error(Reason.SNAPSHOT_TOO_LARGE):
        check_size([snapshot.request, *snapshot.preview, *snapshot.grants, *snapshot.roles])
    return Prepared(snapshot, clear, trial.failure or dropped_data_message(request))


def _check_data_has_duration(case: PermitRequest, wanted: Intent, rows: Sequence[Manifest], continued: Sequence[Key]) -> None:
    created = {*continued, *(key_of(row) for row in rows if row["verb"] == "Create")}
    if refusal := data_refusal(case.template["spec"], case.asked.duration, created.intersection(rendered_data(wanted.groups))):
        raise Invalid(Reason.INVALID, refusal)


async def render_targets(plan_ctx: PlanContext, case: PermitRequest, now: datetime) -> list[Manifest]:
    """The targets of a request, without their dry run, for which the ServiceAccount must exist. Raises a Problem."""
    identity = case.account(plan_ctx.accounts)
    readings = await SourceReader(plan_ctx, case, case.actor(identity)).readings()
    groups = await _render_groups(plan_ctx, case, identity, readings, now)
    return [whole(target.manifest) for group in groups for target in group.targets]


async def recheck_snapshot(
    cluster: Cluster, plan_ctx: PlanContext, permit: Manifest, clear: Sequence[Manifest], now: datetime
) -> Prepared:
    """Repeat the dry run of the stored snapshot, and resolve its grants again. Nothing is rendered.

    `clear` has the targets with their Secret values, from `secrets.read`. Raises Unavailable, and Invalid for a status that
    Copyhold did not write.
    """
    before = Snapshot.of(permit["status"])
    account = before.request["impersonation"]
    identity, parent = Identity(account["namespace"], account["name"]), Parent(KIND, permit)
    try:
        await _check_account_exists(plan_ctx, permit, identity, "expire the permit, or create the ServiceAccount")
        trial = await preview_again(cluster, plan_ctx, parent, clear, now)
    except Blocked as problem:  # the ServiceAccount or a kind is missing
        trial = DryRunResult(tuple(before.preview), str(problem))
    grants, roles = await permissions.resolve(plan_ctx.reader, clear, Actor(identity, parent.uid))
    return Prepared(Snapshot(before.request, trial.rows, grants, roles), tuple(clear), trial.failure)


@contextmanager
def _stuck_on_error(reason: Reason, sources: Collection[Source] = ()) -> Iterator[None]:
    """Convert an error in the block to Stuck with this reason. A temporary error becomes Unavailable."""
    try:
        yield
    except Unavailable:
        raise
    except Stale as problem:
        raise Unavailable(f"{problem}: it changed while it was read: retrying") from problem
    except Problem as problem:
        raise Stuck(problem.reason if problem.reason in _SPECIFIC_REASONS else reason, problem, sources) from problem


async def _check_account_exists(plan_ctx: PlanContext, permit: Manifest, identity: Identity, remedy: str) -> None:
    """RBAC only compares names, so a ServiceAccount that does not exist can still have permissions. It must not be used."""
    found = await plan_ctx.reader.get(SERVICE_ACCOUNTS, identity.namespace, identity.name, metadata=True)
    if found is None:
        message = f"ServiceAccount {identity.namespace}/{identity.name} does not exist: {remedy}{see_rbac(KIND.argument(permit))}"
        raise Blocked(Reason.ACCOUNT_MISSING, message)


async def _render_groups(
    plan_ctx: PlanContext, case: PermitRequest, identity: Identity, readings: Sequence[GroupContext], now: datetime
) -> list[Rendered]:
    """Render each group and assign namespaces to its targets. Raises Invalid, and the errors of looking up kinds."""
    answers = await plan_ctx.renderer.render([Job(one.group, one.variables, place=one.title) for one in readings], now)
    documents = [_documents(reading, answer) for reading, answer in zip(readings, answers, strict=True)]
    await _check_no_secret_leaks(plan_ctx, readings, documents, now)
    groups = await place_targets(plan_ctx, case, identity, list(zip(readings, documents, strict=True)))
    if not any(group.targets for group in groups):
        raise Invalid(
            Reason.RENDER_FAILED, "spec.resources: renders no target for these parameters, so the permit would grant nothing"
        )
    check_size([target.manifest for group in groups for target in group.targets])
    return groups


async def _render_varied(
    plan_ctx: PlanContext, case: PermitRequest, identity: Identity, readings: Sequence[GroupContext], now: datetime
) -> list[Manifest]:
    """The targets of a slightly different request with the same context. Empty if the template refuses that request."""
    varied = [replace(one, variables=varied_variables(one.variables), blind=None) for one in readings]
    try:
        groups = await _render_groups(plan_ctx, case, identity, varied, now + TIME_SHIFT)
    except Invalid:
        return []
    return [whole(target.manifest) for group in groups for target in group.targets]


def _documents(reading: GroupContext, answer: list[Document] | Problem) -> list[Document]:
    if isinstance(answer, Unavailable):
        raise answer
    if isinstance(answer, Problem):
        raise Invalid(answer.reason, with_place(reading.title, str(answer))) from answer
    for document in answer:
        check_document(document.manifest, f"{reading.title}.{document.source}")
    return answer


async def _check_no_secret_leaks(
    plan_ctx: PlanContext, readings: Sequence[GroupContext], documents: Sequence[list[Document]], now: datetime
) -> None:
    """Render the groups that read Secrets again, with replaced values. No visible field may differ."""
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
