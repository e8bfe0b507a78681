"""The checks of a whole parent, which come before its first plan."""

from collections.abc import Callable

from copyhold.apis.intent import Intent
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.manager.reconcile.read.plan_context import Dependencies, PlanContext
from copyhold.policy.account import account, named_account
from copyhold.policy.accounts_namespace import taken_refusal
from copyhold.policy.plan.dependencies import check_dependencies


def check_parent(plan_ctx: PlanContext, parent: Parent, intent: Intent, dependencies: Callable[[Parent], Dependencies]) -> None:
    """Raise the first problem of the parent's ServiceAccount or dependencies. It blocks the whole parent."""
    account(intent, parent.namespace, plan_ctx.accounts)  # only for its checks
    if problem := taken_refusal(named_account(parent), plan_ctx.tenancy.namespaces):
        raise problem
    if intent.depends_on:
        check_dependencies(parent.name, intent.depends_on, *dependencies(parent))


async def check_templates(plan_ctx: PlanContext, parent: Parent, intent: Intent) -> None:
    """Raise Invalid with the errors in the spec's templates and conditions. Once for each generation is enough."""
    problems = await plan_ctx.renderer.check(intent.groups)
    if problems:
        raise Invalid(problems[0].reason, f"{parent}: " + "; ".join(str(problem) for problem in problems[:10]))
