"""The functions that decide or perform a delete, a release or a revocation, and the tests that may catch a fault in them."""

import ast
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).parents[2]
OUTPUT = ROOT / "build" / "mutants"

SCOPE = {
    # Whether a target is unwanted, and how it is pruned.
    "manager.reconcile.unresolved": "*",
    "policy.plan.failed_units": "*",
    "policy.plan.scope_edits": "*",
    "policy.plan.sharers": "*",
    "policy.plan.decide": "decide _decide_unwanted after_delete _prune _stays_for_another _awaits_own_finalizer",
    "policy.plan.provenance": "is_managed restored_origin was_created has_lost_ownership is_taken_over",
    "policy.plan.kept": "*",
    "policy.plan.precedence": "*",
    "policy.plan.ranking": "*",
    "policy.plan.records": "_settle_unwanted _never_created",
    "policy.plan.items": "FailedItems.* _FailedGroup.* *_access has_left_tenant _overlaps without_rivals _winners may_replace",
    "policy.plan.whole_items": "*",
    "policy.plan.item_edits": "ItemDigest.is_edit_of _Edits.* _may_withdraw",
    "policy.plan.orphaning": "*",
    "manager.reconcile.orphans": "*",
    # Whether it is pruned now.
    "policy.agenda.state": "_with_removals _after_plan _waits_for_budget _after_budget _after_problem _stopped",
    "policy.agenda.steps": "CompleteRendering.* next_step _is_busy _wind_down _write _next_phase",
    "policy.plan.changes": "*",
    "policy.plan.confirmations": "*",
    "policy.plan.departure": "*",
    "policy.plan.prune_budget": "*",
    "policy.plan.removal": "*",
    "manager.reconcile.peers": "*",
    # What is at stake.
    "policy.plan.access": "is_unapplied AccessRule.*",
    "policy.plan.containers": "*",
    "policy.plan.data": "*",
    "policy.plan.subjects": "*",
    "manager.controller.current_tenancy": "*",
    "manager.reconcile.certainty": "*",
    "manager.reconcile.contents": "*",
    "manager.reconcile.outlook": "*",
    "manager.reconcile.revocation": "*",
    "manager.reconcile.withheld": "*",
    "manager.reconcile.stakes": "*",
    # Pruning and finalizing.
    "manager.reconcile.steps": "Steps._check_budget Steps._prune _without_removals",
    "manager.reconcile.prune": "*",
    "manager.reconcile.finalize": "*",
    "manager.reconcile.actions.removing": "*",
    "manager.reconcile.actions.applying": "_undo",
    "manager.reconcile.ssa": "check_unchanged let_loose",
    "manager.reconcile.writing": "_resolve_rejection check_recreate _check_quotas",
    "policy.ssa.hand_over": "*",
    "policy.ssa.overriding": "*",
    "policy.plan.takeovers": "may_be_taken previous_roles unfinished was_taken",
    "policy.plan.recreation": "*",
    "policy.plan.rejections": "recreates",
    "policy.plan.left_behind": "cleanup_of",
    # The end of temporary access.
    "policy.permits.schedule": "*",
    "policy.plan.leftovers": "*",
    "policy.plan.succession": "*",
    "manager.reconcile.succession": "*",
    "manager.permits.controller.reconciler": "_Reconcile._expire _Reconcile._revoke*",
    "manager.permits.controller.revoke": "*",
    "manager.permits.controller.leftovers": "*",
    "policy.plan.expiry": "*",
    "manager.library.expiry": "*",
}
"""Patterns for the functions and methods of each module."""

TESTS = (
    "tests/policy/agenda",
    "tests/policy/permits",
    "tests/policy/plan",
    "tests/policy/rollout",
    "tests/policy/ssa",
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
