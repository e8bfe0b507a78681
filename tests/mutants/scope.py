"""The functions that decide or perform a delete, a release, a revocation or an approval, and the tests for their faults."""

import ast
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).parents[2]
OUTPUT = ROOT / "build" / "mutants"

SCOPE = {
    # Whether a target is unwanted, and how it is pruned.
    "manager.reconcile.planning.unresolved": "*",
    "policy.plan.producers.doubt": "*",
    "policy.plan.producers.recorded": "*",
    "policy.plan.producers.failed_items": "*",
    "policy.plan.producers.sharers": "*",
    "policy.plan.decide": "decide _look_up _wait _awaits_own_finalizer",
    "policy.plan.rules": "forget delete release _wait_or_orphan after_delete",
    "policy.plan.ownership.relation": "*",
    "policy.permits.revocation.emptying": "*",
    "policy.permits.plan_hooks": "*",
    "policy.stakater.plan_hooks": "*.former_owners _amend_unwanted _has_lost_ownership _is_taken_over is_installed_by_another",
    "policy.library_hooks": "*.former_owners _is_earlier_child",
    "policy.plan.ownership.provenance": "*",
    "policy.stakater.kept": "*",
    "policy.plan.ownership.precedence": "*",
    "policy.plan.ownership.ranking": "*",
    "policy.plan.records": "_settle_unwanted _never_created",
    "policy.plan.for_each.items": "*",
    "policy.plan.for_each.requested_namespaces": "*",
    "policy.plan.for_each.whole_items": "*",
    "policy.plan.for_each.item_edits": "*",
    "policy.removal.orphaning": "*",
    "manager.reconcile.pruning.orphans": "*",
    # Whether it is pruned now.
    "policy.agenda.state": "_with_removals _after_plan _waits_for_budget _after_budget _after_problem _stopped",
    "policy.agenda.steps": "CompleteRendering.* next_step _is_busy _wind_down _write _next_phase",
    "policy.plan.changes": "*",
    "policy.removal.confirmations": "*",
    "policy.plan.producers.departure": "*",
    "policy.removal.budget": "*",
    "policy.removal.gates": "*",
    "policy.removal.evidence": "*",
    "policy.removal.orphans": "*",
    "policy.removal.timing": "*",
    "policy.removal.handover": "*",
    "policy.removal.confirm_settings": "*",
    "policy.removal.spec_groups": "*",
    "policy.removal.dependents": "*",
    "policy.agenda.work": "*",
    "manager.reconcile.planning.peers": "*",
    # What is at stake.
    "policy.removal.access": "is_unapplied AccessRule.*",
    "policy.removal.containers": "*",
    "policy.removal.data": "*",
    "policy.removal.substitute": "*",
    "policy.plan.subjects": "*",
    "manager.controller.current_tenancy": "*",
    "manager.reconcile.pruning.certainty": "*",
    "manager.reconcile.pruning.contents": "*",
    "manager.reconcile.pruning.early_revocation": "*",
    "manager.reconcile.pruning.revocation": "*",
    "manager.reconcile.planning.withheld": "*",
    "manager.reconcile.pruning.bindings": "*",
    "manager.reconcile.pruning.evidence": "*",
    # Pruning and finalizing.
    "manager.reconcile.steps": "Steps._check_budget Steps._prune _without_removals",
    "manager.reconcile.pruning.prune": "*",
    "manager.reconcile.pruning.finalize": "*",
    "manager.reconcile.actions.removing": "*",
    "manager.reconcile.actions.applying": "_undo",
    "manager.reconcile.applying.ssa": "check_unchanged remove_target_finalizer",
    "manager.reconcile.applying.writing": "_resolve_rejection check_recreate _may_create_by_name _check_quotas",
    "policy.ssa.hand_over": "*",
    "policy.ssa.orphaning": "*",
    "policy.ssa.overriding": "*",
    "policy.ssa.field_values": "*",
    "policy.ssa.shared_maps": "*",
    "policy.upgrade.exceptions": "*",
    "policy.plan.ownership.takeovers": "_may_be_taken unfinished_roles unfinished was_taken",
    "policy.plan.ownership.returning": "*",
    "policy.plan.ownership.relocking": "*",
    "policy.plan.ownership.selected_names": "*",
    "policy.upgrade.migrate": "_resource",
    "policy.plan.writing.recreation": "*",
    "policy.plan.writing.rejections": "recreates",
    "policy.removal.cleanup": "cleanup_of",
    "policy.removal.left_data": "left_object left_digest kept_containers",
    # Who approves temporary access.
    "policy.permits.approval.approvals": "*",
    "policy.permits.approval.template_edits": "template_digest with_* is_edited",
    # The end of temporary access.
    "policy.permits.phases.schedule": "*",
    "policy.permits.revocation.leftovers": "*",
    "policy.permits.succession": "*",
    "policy.permits.continuation": "*",
    "policy.upgrade.permits": "is_kept_denial",
    "manager.reconcile.planning.succession": "*",
    "manager.permits.targets.succession": "*",
    "manager.permits.targets.releasing": "*",
    "policy.permits.exceptions.record": "*",
    "policy.permits.exceptions.permit": "*",
    "policy.permits.exceptions.parent": "*",
    "policy.permits.exceptions.end": "*",
    "manager.permits.controller.reconciler": "_Reconcile._expire _Reconcile._revoke*",
    "manager.permits.controller.revoke": "*",
    "policy.permits.revocation.substitutes": "*",
    "manager.permits.controller.leftovers": "*",
    "policy.removal.expiry": "*",
    "manager.library.expiry": "*",
}
"""Patterns for the functions and methods of each module."""

TESTS = (
    "tests/policy/agenda",
    "tests/policy/permits",
    "tests/policy/plan",
    "tests/policy/rollout",
    "tests/policy/ssa",
    "tests/policy/stakater",
    "tests/manager/permits/controller",
    "tests/manager/reconcile",
    "tests/scenario",
)
"""Only the tests of `make test` in these folders run. More folders could only raise the score."""

Definition = ast.FunctionDef | ast.AsyncFunctionDef


@dataclass(frozen=True)
class Function:
    """A function or method. Its source has one line for each statement, and no decorator, docstring or comment."""

    module: str
    name: str
    source: str

    def __str__(self) -> str:
        return f"{self.module}:{self.name}"


def functions() -> Iterator[Function]:
    """All functions of the scope."""
    for module, patterns in SCOPE.items():
        for name, definition in definitions(module).items():
            if any(fnmatchcase(name, pattern) for pattern in patterns.split()):
                yield Function(module, name, _source_of(definition))


def definitions(module: str) -> dict[str, Definition]:
    """The functions and methods of a module, by qualified name."""
    path = ROOT.joinpath(*module.split(".")).with_suffix(".py")
    found = {}
    for node in ast.parse(path.read_text()).body:
        if isinstance(node, Definition):
            found[node.name] = node
        elif isinstance(node, ast.ClassDef):
            found |= {f"{node.name}.{member.name}": member for member in node.body if isinstance(member, Definition)}
    return found


def _source_of(definition: Definition) -> str:
    definition.decorator_list = []
    if ast.get_docstring(definition):
        definition.body = definition.body[1:] or [ast.Pass()]
    return ast.unparse(definition)
