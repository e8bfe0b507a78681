"""Previews what applying a permit's snapshot would do, with a server-side dry run of each target.

| Verb | When |
| --- | --- |
| Create | the object does not exist, or another permit deletes it before this one starts |
| Adopt | an unmanaged object exists, and the creation policy is Merge |
| Patch | the permit already manages the object, or the permit that it extends created it |
| Skip | the condition is false, or the object cannot be examined |
| Conflict | an unmanaged object exists and the policy is Owner, another permit created it, or a field has another owner |
| Forbidden | the ServiceAccount lacks the permission |

A target whose namespace or CRD is in the same snapshot cannot be dry-run, and is reported as Create. A binding whose role does
not exist yet cannot be dry-run either. It grants no more than that role, which is dry-run.
"""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import RBAC, Key, Manifest, Ref
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.dryrun.preview import DryRun, Preview, changes
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import review_status
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.permits.snapshot.compare import with_returning_fields
from copyhold.manager.permits.snapshot.kinds import kinds_of
from copyhold.manager.permits.snapshot.layout import with_targets
from copyhold.manager.reconcile.plan.planner import propose
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.policy.kube.velero import EXCLUDE_LABEL
from copyhold.policy.permits.activation.booking import after_their_end, awaits_revocation, ending_before, is_freed
from copyhold.policy.permits.activation.succession import extended_owner
from copyhold.policy.permits.exceptions.other_tools import blocked_tools, refusal
from copyhold.policy.permits.exceptions.permit import has_record, record_after
from copyhold.policy.permits.exceptions.preview import override_texts, read_permission, replaced_managers
from copyhold.policy.permits.permissions.roles import BINDINGS, Binding
from copyhold.policy.permits.request.extension import changed_target_message
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.plan.ownership.precedence import unforceable_conflicts
from copyhold.policy.plan.remedies import field_taken_remedy

MAX_CONCURRENT_DRY_RUNS = 16
"""The maximum number of concurrent dry runs."""

LONGEST = 1024
"""The maximum length of the message in a row."""

_VERBS = {Verb.CREATE: "Create", Verb.ADOPT: "Adopt", Verb.APPLY: "Patch", Verb.SKIP: "Skip", Verb.CONFLICT: "Conflict"}
_BINDINGS = frozenset((RBAC, kind) for kind in BINDINGS)
_HARMLESS = frozenset({Reason.CONDITION_NOT_MET, Reason.UNCHANGED})
"""Reasons for skipping a target that are not errors."""


@value_class
class DryRunResult:
    """The rows of `status.preview`, and the first error that prevents applying the snapshot, or ""."""

    rows: tuple[Manifest, ...]
    failure: str = ""


async def dry_run(cluster: Cluster, plan_ctx: PlanContext, parent: Parent, intent: Intent, now: datetime) -> DryRunResult:
    """Dry-run all targets of a snapshot as the permit's ServiceAccount. `intent` has the real Secret values.

    Nothing is written. Raises Unavailable if a server does not respond, or if an object changed during the dry run.
    """
    targets = [target for group in intent.groups for target in group.rendered]
    rows = await _rows_without_dry_run(plan_ctx, targets)
    proposal = await propose(replace(plan_ctx, optimistic=False), parent, {}, PlanRequest(now), _without(intent, rows.keys()))
    rows |= _unplaceable_rows(proposal) | await _dry_run_rows(cluster, plan_ctx, parent, proposal, now)
    ordered = tuple(rows[Ref.of(target).key] for target in targets)
    return DryRunResult(ordered, next((row["message"] for row in ordered if "message" in row), ""))


async def preview_again(
    cluster: Cluster, plan_ctx: PlanContext, parent: Parent, targets: Sequence[Manifest], now: datetime
) -> DryRunResult:
    """Dry-run the snapshot in the permit's status. `targets` are its manifests with the Secret values, from `secrets.read`."""
    return await dry_run(cluster, plan_ctx, parent, with_targets(parent.intent(), targets), now)


async def _rows_without_dry_run(plan_ctx: PlanContext, targets: Sequence[Manifest]) -> dict[Key, Manifest]:
    """The rows of targets whose kind or namespace does not exist: Create if the snapshot adds it, otherwise Skip."""
    kinds = await kinds_of(plan_ctx.reader, targets)
    refs = [Ref.of(target) for target in targets]
    made = {ref.name for ref in refs if (ref.group, ref.kind) == ("", "Namespace")}
    missing = {ref.namespace for ref in refs} - {""} - plan_ctx.tenancy.namespaces.keys()
    for namespace in sorted(missing - made):
        if await plan_ctx.reader.get(NAMESPACES, "", namespace, metadata=True) is not None:
            raise Unavailable(f"Namespace {namespace}: is not in the cache yet: retrying")
    found: dict[Key, Manifest] = {}
    for ref in refs:
        if kinds.is_coming(ref) or ref.namespace in missing & made:
            found[ref.key] = row(ref, "Create")
        elif ref.namespace in missing:
            found[ref.key] = row(
                ref, "Skip", message=f"namespace {ref.namespace} does not exist: create it, or add it to the template"
            )
    return found


def _without(intent: Intent, keys: Collection[Key]) -> Intent:
    """The intent without these targets and without its gate, so that it is planned as if the permit were active."""
    groups = (
        replace(group, rendered=tuple(target for target in group.rendered if Ref.of(target).key not in keys))
        for group in intent.groups
    )
    return replace(intent, groups=tuple(group for group in groups if group.rendered), gate=None)


def _unplaceable_rows(proposal: Proposal) -> dict[Key, Manifest]:
    """The rows of targets that can no longer be placed."""
    for unit_problem in proposal.problems:
        _raise_if_transient(unit_problem.problem)
    return {key: row(record.ref, "Skip", message=record.message) for key, record in proposal.kept_records.items()}


async def _dry_run_rows(
    cluster: Cluster, plan_ctx: PlanContext, parent: Parent, proposal: Proposal, now: datetime
) -> dict[Key, Manifest]:
    dry_run, slots = DryRun(cluster), asyncio.Semaphore(MAX_CONCURRENT_DRY_RUNS)

    decisions = proposal.plan.decisions
    made = frozenset(decision.key for decision in decisions if decision.verb == Verb.CREATE)

    async def tried(decision: Decision) -> Manifest:
        if isinstance(decision.item.condition, Problem):
            _raise_if_transient(decision.item.condition)
        async with slots:
            preview = await dry_run(decision, proposal.plan.owner)
        if isinstance(preview.problem, Gone) and (role := _role_of_new_binding(decision)) is not None:
            # If the role is missing and the user may not `bind` it, the API server reports that the binding is not found.
            preview = Preview() if role in made else Preview(problem=_missing_role_error(decision, role))
        if preview.problem is not None:
            _raise_if_transient(preview.problem)
        found = foreseen(decision, preview)
        if found["verb"] == "Conflict" and (earlier := extended_owner(parent, preview.taken.values(), plan_ctx.parent_of)):
            return found | {"message": f"{decision.key}: {changed_target_message(parent, earlier)}"}
        if preview.result is None or preview.found is None or "message" in found:
            return found
        async with slots:
            return found | await _exception_fields(cluster, plan_ctx, parent, decision, proposal.plan.owner, preview)

    async def at_start(decision: Decision) -> Manifest:
        ending, desired = ending_before(decision, parent, plan_ctx.parent_of, now), decision.item.desired
        if desired is not None and is_freed(decision, ending):
            return row(desired.ref, "Create")
        if awaits_revocation(decision, plan_ctx.parent_of, now):
            raise Unavailable(f"{decision.key}: the permit that has created it has ended, and has not deleted it yet: retrying")
        if desired is None or not ending:
            return await tried(decision)
        own = [change.path for change in changes({}, desired.manifest)]
        previews = [each for other in ending for each in other.status.get("preview") or ()]
        return with_returning_fields(await tried(after_their_end(decision, ending)), own, previews)

    answers = await asyncio.gather(*map(at_start, decisions), return_exceptions=True)  # waits for all, even if one fails
    for answer in answers:
        if isinstance(answer, BaseException):
            raise answer
    return {decision.key: answer for decision, answer in zip(decisions, answers, strict=True) if isinstance(answer, dict)}


async def _exception_fields(
    cluster: Cluster, plan_ctx: PlanContext, permit: Parent, decision: Decision, owner: Owner, preview: Preview
) -> Manifest:
    """The fields of a row that say what the permit overrides in an existing object, and which tools it blocks."""
    before, after = preview.found or {}, preview.result or {}
    if not has_record(decision, owner):
        return {}
    record = record_after(decision, owner, before, after)
    resource = await plan_ctx.reader.resource(after["apiVersion"], after["kind"])
    may_read = await _may_requester(cluster, permit, read_permission(decision.key, resource.plural))
    managers = {*preview.taken.values(), *replaced_managers(record, after)}
    reason = refusal(decision, after, managers)
    fields = {
        "overrides": list(override_texts(decision, record, after, plan_ctx.parent_of, may_read=may_read)),
        "blocks": blocked_tools(decision, after, managers),
        "message": reason and f"{decision.key}: {reason}",
    }
    return {name: value for name, value in fields.items() if value}


async def _may_requester(cluster: Cluster, permit: Parent, attributes: Manifest) -> bool:
    requester = permit.object["spec"].get("requester")
    if not requester:
        return False
    spec = {"user": requester["name"], "groups": requester.get("groups") or [], "resourceAttributes": attributes}
    return bool((await review_status(cluster, spec)).get("allowed"))


def _role_of_new_binding(decision: Decision) -> Key | None:
    desired = decision.item.desired
    if desired is None or decision.verb != Verb.CREATE or (desired.ref.group, desired.ref.kind) not in _BINDINGS:
        return None
    role = Binding.of(desired.manifest).role
    return Key(RBAC, role.kind, role.namespace, role.name)


def _missing_role_error(decision: Decision, role: Key) -> Blocked:
    return Blocked(
        Reason.SOURCE_MISSING,
        f"{decision.key}: {role}, which its roleRef names, does not exist: create it, or add it to the template",
    )


def _raise_if_transient(problem: Problem) -> None:
    """A temporary error repeats the whole dry run. An error that a user must fix is reported in the target's row."""
    if isinstance(problem, Unavailable):
        raise problem
    if isinstance(problem, Stale):
        raise Unavailable(f"{problem}: it changed during the dry run: retrying") from problem


# Rows.


def foreseen(decision: Decision, preview: Preview) -> Manifest:
    """The row of a target after its dry run. It has field paths, but never a value."""
    desired, problem = decision.item.desired, _problem(decision, preview)
    assert desired is not None  # noqa: S101 - only desired targets are dry-run
    paths = [change.path for change in preview.changes if not _is_own_exclusion(decision, change.path)]
    taken = sorted(preview.taken)
    if isinstance(problem, Forbidden):
        return row(desired.ref, "Forbidden", message=str(problem))
    if taken and (not desired.policy.force or unforceable_conflicts(decision, preview.taken)):
        held = "; ".join(f"{path} is owned by field manager {manager}" for path, manager in sorted(preview.taken.items()))
        remedy = field_taken_remedy(desired, preview.taken.values(), permit=False)  # the permit's failure message adds the rest
        return row(desired.ref, "Conflict", taken=taken, message=f"{held}: {remedy}")
    message = str(problem) if problem is not None else _objection(decision)
    return row(desired.ref, _VERBS[decision.verb], paths=paths, taken=taken, message=message)


def _is_own_exclusion(decision: Decision, path: str) -> bool:
    """Whether Copyhold, and not the template, excludes the target from backups. That needs no review."""
    desired = decision.item.desired
    if desired is None or path != f".metadata.labels[{EXCLUDE_LABEL}]":
        return False
    return EXCLUDE_LABEL not in (desired.manifest["metadata"].get("labels") or {})


def _problem(decision: Decision, preview: Preview) -> Problem | None:
    condition = decision.item.condition
    return condition if isinstance(condition, Problem) else preview.problem


def _objection(decision: Decision) -> str:
    """The reason why the plan refuses the target. Empty if it can be applied, or if skipping it is not an error."""
    if decision.verb == Verb.CONFLICT or (decision.verb == Verb.SKIP and decision.reason not in _HARMLESS):
        return decision.message or "its namespace is being deleted: wait until that has finished"
    return ""


def row(ref: Ref, verb: str, *, paths: Sequence[str] = (), taken: Sequence[str] = (), message: str = "") -> Manifest:
    """Build a row of `status.preview`. The message names the object, and explains why it cannot be applied."""
    if message and not message.startswith((f"{ref.key}:", f"{ref.kind} ")):
        message = f"{ref.key}: {message}"
    found = {
        "group": ref.group,
        "version": ref.version,
        "kind": ref.kind,
        "namespace": ref.namespace,
        "name": ref.name,
        "verb": verb,
        "paths": list(paths),
        "taken": list(taken),
        "message": message if len(message) <= LONGEST else f"{message[: LONGEST - 1]}…",
    }
    return {key: value for key, value in found.items() if value}
