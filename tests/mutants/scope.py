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
    "manager.reconcile.plan.unresolved": "*",
    "policy.render.producers.kept_by_failures": "*",
    "policy.render.producers.recorded": "*",
    "policy.render.producers.failed_items": "*",
    "policy.render.producers.sharers": "*",
    "policy.plan.decide": "decide _look_up _wait _awaits_own_finalizer",
    "policy.plan.rules": "forget delete release _wait_or_orphan after_delete",
    "policy.plan.ownership.relation": "*",
    "policy.permits.end.emptying": "*",
    "policy.permits.plan_hooks": "*",
    "policy.stakater.plan_hooks": "*.former_owners _amend_unwanted _has_lost_ownership _is_taken_over is_installed_by_another",
    "policy.library_hooks": "*.former_owners _is_earlier_child",
    "policy.plan.ownership.provenance": "*",
    "policy.stakater.kept": "*",
    "policy.plan.ownership.precedence": "*",
    "policy.plan.ownership.ranking": "*",
    "policy.state.records": "_settle_unwanted _settle_unresolved _never_created",
    "policy.render.items": "*",
    "policy.render.item_namespaces": "*",
    "policy.render.rivals": "*",
    "policy.plan.for_each.requested_namespaces": "*",
    "policy.render.whole_items": "*",
    "policy.plan.for_each.item_edits": "*",
    "policy.prune.orphaning": "*",
    "manager.reconcile.plan.orphan_groups": "*",
    # Whether it is pruned now.
    "policy.agenda.state": "_with_removals _after_plan _waits_for_budget _after_budget _after_problem _stopped",
    "policy.agenda.steps": "CompleteRendering.* next_step _is_busy _wind_down _write _next_phase",
    "policy.plan.changes": "*",
    "policy.prune.confirmations": "*",
    "policy.render.producers.departure": "*",
    "policy.prune.budget": "*",
    "policy.prune.gates": "*",
    "policy.prune.evidence": "*",
    "policy.prune.orphans": "*",
    "policy.prune.timing": "*",
    "policy.prune.handover": "*",
    "policy.prune.confirm_settings": "*",
    "policy.prune.spec_groups": "*",
    "policy.prune.dependents": "*",
    "policy.agenda.work": "*",
    "manager.reconcile.plan.peers": "*",
    # What is at stake.
    "policy.prune.access": "is_unapplied AccessRule.*",
    "policy.prune.containers": "*",
    "policy.prune.data": "*",
    "policy.prune.substitute": "*",
    "policy.plan.subjects": "*",
    "manager.controller.current_tenancy": "*",
    "manager.reconcile.prune.consistent_reads": "*",
    "manager.reconcile.plan.contents": "*",
    "manager.reconcile.early_revocation": "*",
    "manager.reconcile.prune.withdrawn_access": "*",
    "manager.reconcile.prune.forecast": "*",
    "manager.reconcile.prune.unfinished_bindings": "*",
    "manager.reconcile.prune.subjects": "*",
    "manager.reconcile.plan.withheld_bindings": "*",
    "manager.reconcile.read.bindings": "*",
    "manager.reconcile.prune.evidence": "*",
    # Pruning and finalizing.
    "manager.reconcile.steps": "Steps._check_budget Steps._prune _without_removals",
    "manager.reconcile.prune.step": "*",
    "manager.reconcile.prune.waits": "*",
    "manager.reconcile.prune.all_targets": "*",
    "manager.reconcile.finalize": "*",
    "manager.reconcile.write.removal_actions": "*",
    "manager.reconcile.write.apply_actions": "_undo",
    "manager.reconcile.write.ssa": "check_unchanged remove_target_finalizer",
    "manager.reconcile.write.attempts": "_resolve_rejection check_recreate _may_create_by_name _check_quotas",
    "policy.ssa.hand_over": "*",
    "policy.ssa.orphaning": "*",
    "policy.ssa.overriding": "*",
    "policy.ssa.field_values": "*",
    "policy.ssa.shared_maps": "*",
    "policy.upgrade.exceptions": "*",
    "policy.plan.ownership.takeovers": "_may_be_taken unfinished_roles unfinished_writers was_taken",
    "policy.plan.ownership.unchanged_orphans": "*",
    "policy.plan.ownership.relocking": "*",
    "policy.plan.ownership.selected_names": "*",
    "policy.upgrade.migrate": "_resource",
    "policy.write.recreation": "*",
    "policy.write.rejections": "recreates",
    "policy.prune.cleanup": "cleanup_of",
    "policy.prune.left_data": "left_object left_digest kept_containers",
    # Who approves temporary access.
    "policy.permits.approval.approvals": "*",
    "policy.permits.approval.template_edits": "template_digest with_* is_edited",
    # The end of temporary access.
    "policy.permits.status.schedule": "*",
    "policy.permits.status.fields": "*",
    "policy.permits.end.leftovers": "*",
    "policy.permits.activation.succession": "*",
    "policy.permits.request.continuation": "*",
    "policy.upgrade.permits": "is_kept_denial",
    "manager.reconcile.plan.succession": "*",
    "manager.permits.targets.succession": "*",
    "manager.permits.targets.releasing": "*",
    "policy.permits.exceptions.record": "*",
    "policy.permits.exceptions.permit": "*",
    "policy.permits.exceptions.parent": "*",
    "policy.permits.exceptions.end": "*",
    "manager.permits.controller.steps.end": "expire revoke_* _revoke_targets",
    "manager.permits.controller.revoke": "*",
    "policy.permits.end.substitutes": "*",
    "manager.permits.controller.leftovers": "*",
    "policy.prune.expiry": "*",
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
