"""Formats plan reports as the document below for `-o json` and `-o yaml`.

Within `plan.copyhold.dev/v1`, fields are only ever added. Empty fields are omitted, except in `summary` and `omissions`.

    apiVersion: plan.copyhold.dev/v1
    kind: Plan
    exitCode: 0 | 1 | 2
    summary: {create, adopt, apply, remove, release, orphan, conflict, failed, unchanged, skipped}   # numbers of targets
    offline: true                      # no cluster was read
    deletedNamespaces: [{name, claims, claimsUnknown}]   # those of --delete that are no targets, if they may have claims
    errors: [{file, document, reason, message}]   # why no plan could be made; `parents` is empty then
    omissions: [{kind, message, mayHideChanges}]  # the kinds that the user may not read
    parents:
    - kind, namespace, name
      group: text                      # only outside copyhold.dev, where API groups share kind names
      state: Planned | Deleting | Cordoned | Held
      account: NAMESPACE/NAME          # the impersonated ServiceAccount
      problem: {reason, message}       # what blocks the parent
      notes: [text]
      warnings: [text]                 # what a takeover leaves; the groups that would delete data without a confirmation
      dataAtRisk:                      # the whole change keeps it, but a part of the change deletes it
      - group, kind, namespace, name, message, remedy
        safeOrder: {earlier, later}    # each is a list of {group, kind, namespace, name}; absent if no order is safe
      waves:                           # with spec.rollout
      - wave, units                    # the number, and the namespaces or tenants
        stage: text                    # only with spec.rollout.stages
        promotion: true                # the wave starts only after a promotion
      troubles: [{unit, source, reason, message}]
      targets:                         # in execution order
      - verb: Create | Adopt | Apply | Skip | Conflict | Remove | Release | Orphan
        reason, message
        group, version, kind, namespace, name, tenant
        unit: text                     # the namespace or tenant it was rendered for; "*" for several
        sources: [text]                # the sources that render it
        force: true
        recreated: true                # the object is deleted and created again
        deletesData: true              # the deleted or recreated object may contain data
        changes: [{path, before, after}]   # values only if they may be shown
        marks: true                    # Copyhold's labels and annotations on it change
        taken: {path: manager}         # fields of other field managers: the cause of a Conflict, or what `force` takes over
        falls: [path]                  # fields that a release removes, or resets to their defaults
        stays: [path]                  # fields that keep the parent's values, because the server refuses their release
        claims: [name]                 # the PersistentVolumeClaims that are deleted with a Namespace
        claimsUnknown: text            # why they cannot be listed
        problem: {reason, message}     # why the server rejects it
        granted, revoked: [text]       # the subjects that a binding gains and loses, even on a Skip or with a problem
        waits: [text]                  # when the change happens, such as "in wave 3"
        later: {verb, reason, ...}     # for a Skip: the change after the waits, without the fields from `group` to `sources`
"""

from collections.abc import Sequence
from typing import Any

from copyhold.apis.intent import Family
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.cli.plan.order_risks import cause, remedy
from copyhold.manager.cli.plan.output.subjects import granted, revoked
from copyhold.manager.client.planner.inputs import InputErrors
from copyhold.manager.client.planner.plan_report import Claims, Omission, OrderRisk, PlannedTarget, PlanReport, exit_code, summary
from copyhold.manager.dryrun.preview import FieldChange

API_VERSION = "plan.copyhold.dev/v1"


def document(
    reports: Sequence[PlanReport], omissions: Sequence[Omission] = (), claims: Sequence[Claims] = (), *, offline: bool = False
) -> Manifest:
    """The reports as a document. The module docstring describes its format."""
    return {
        "apiVersion": API_VERSION,
        "kind": "Plan",
        "exitCode": exit_code(reports, omissions),
        "summary": summary(reports),
        **_without_empty(omissions=[omission_document(omission) for omission in omissions]),
        **_without_empty(offline=offline, deletedNamespaces=[{"name": each.namespace, **_claims(each)} for each in claims]),
        "parents": [_parent(report) for report in reports],
    }


def omission_document(omission: Omission) -> Manifest:
    """An entry of `omissions`."""
    return {"kind": omission.kind, "message": omission.message, "mayHideChanges": omission.may_hide_changes}


def failure(problem: Problem) -> Manifest:
    """The document for a problem that prevented the whole plan."""
    errors = [{"reason": str(problem.reason), "message": str(problem)}]
    if isinstance(problem, InputErrors):
        errors = [
            _without_empty(file=item.file, document=item.document, reason=str(problem.reason), message=message)
            for item, message in problem.errors
        ]
    return document(()) | {"exitCode": 1, "errors": errors}


def _parent(report: PlanReport) -> Manifest:
    parent = report.parent
    return _without_empty(
        kind=parent.kind.kind,
        namespace=parent.namespace,
        name=parent.name,
        group="" if parent.kind.family is Family.NATIVE else parent.kind.group,
        state=str(report.standing),
        account=report.account,
        problem=_problem(report.problem),
        notes=list(report.notes),
        warnings=list(report.warnings),
        dataAtRisk=[_risk(report, risk) for risk in report.risks],
        waves=[
            _without_empty(wave=one.number, units=list(one.units), stage=one.stage, promotion=one.promotion)
            for one in report.waves
        ],
        troubles=[
            _without_empty(
                unit=one.unit, item=one.item, source=one.source, reason=str(one.problem.reason), message=str(one.problem)
            )
            for one in report.problems
        ],
        targets=[_target(target) for target in report.targets],
    )


def _risk(report: PlanReport, risk: OrderRisk) -> Manifest:
    steps = risk.order._asdict() if risk.order else {}
    return _without_empty(
        **risk.key._asdict(),
        message=f"it is deleted {cause(risk)}",
        remedy=remedy(report.parent, risk.order),
        safeOrder={name: [_without_empty(**key._asdict()) for key in sorted(keys)] for name, keys in steps.items()},
    )


def _target(target: PlannedTarget) -> Manifest:
    decision = target.decision
    desired, record = decision.item.desired, decision.item.record
    source = desired or record
    key = decision.key
    return _action(
        target,
        group=key.group,
        version=source.ref.version if source else "",
        kind=key.kind,
        namespace=key.namespace,
        name=key.name,
        unit=source.unit if source else "",
        item=source.item if source else "",
        tenant=source.tenant if source else "",
        sources=list(desired.sources) if desired else [],
    )


def _action(target: PlannedTarget, **identity: Any) -> Manifest:
    preview = target.preview
    return _without_empty(
        verb=str(target.verb),
        reason=str(target.reason),
        message=target.message,
        **identity,
        force=target.force,
        changes=[_change(change) for change in preview.changes],
        marks=preview.marks,
        recreated=preview.recreated,
        deletesData=target.deletes_data,
        taken=dict(preview.taken),
        falls=list(preview.falls),
        stays=list(preview.stays),
        **_claims(target.claims),
        problem=_problem(preview.problem),
        granted=granted(target).names,
        revoked=revoked(target).names,
        waits=target.wait_ends,
        later=_action(target.later) if target.later else None,
    )


def _claims(claims: Claims | None) -> Manifest:
    return {} if claims is None else _without_empty(claims=list(claims.names), claimsUnknown=claims.unknown)


def _change(change: FieldChange) -> Manifest:
    values = {"before": change.before, "after": change.after}
    return {"path": change.path, **{name: value for name, value in values.items() if value is not None}}


def _problem(problem: Problem | None) -> Manifest | None:
    return None if problem is None else {"reason": str(problem.reason), "message": str(problem)}


def _without_empty(**fields: Any) -> Manifest:
    return {name: value for name, value in fields.items() if value not in ("", None, [], {}, False)}
