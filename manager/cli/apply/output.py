"""Prints the plan, the permissions and the progress of `apply`, `copy` and `delete`."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial

from copyhold.apis.kind import Parent
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Key
from copyhold.manager.cli.apply.rules.grants import Grants
from copyhold.manager.cli.apply.rules.progress import Outcome, State, argument
from copyhold.manager.cli.apply.session import Forecast
from copyhold.manager.cli.plan.output import text
from copyhold.manager.cli.plan.output.groups import MIN_GROUP, Entry, grouped, shortened
from copyhold.manager.cli.plan.output.targets import PlanLine, row
from copyhold.manager.cli.shared.exit_codes import NEEDS_USER
from copyhold.manager.cli.shared.terminal import put, say
from copyhold.policy.prune.confirmations import confirm_command
from copyhold.policy.rbac.permissions import Permission, rules
from copyhold.policy.wording.lists import counted

_STYLES = {State.READY: "green", State.DELETED: "green", State.FAILED: "red", State.NEEDS_USER: "yellow"}


def show(lines: Iterable[PlanLine]) -> None:
    """Print the lines on standard output."""
    put((line.text, line.style) for line in lines)


def warn(warnings: Iterable[str]) -> None:
    """Print each warning once, on standard error."""
    for warning in dict.fromkeys(warnings):
        say(f"copyhold: warning: {warning}")


def forecast_lines(forecast: Forecast, *, verbose: bool = False) -> Iterator[PlanLine]:
    """The plan of the targets."""
    if forecast.reports:
        yield from text.lines(forecast.reports, forecast.omissions, verbose=verbose)
    for report in forecast.unknown:
        yield PlanLine(str(report.parent), "bold")
        cause = "the Tenant's namespaces are unknown to you" if report.parent.namespace else report.problem
        yield row("note", f"the plan cannot show which targets are created or deleted: {cause}", "yellow")
        for key in sorted(report.data):
            yield row("warning", f"{key} is deleted with its data if it is no longer rendered", "red")
    if forecast.reports or forecast.unknown:
        yield PlanLine("")


def object_lines(objects: Sequence[tuple[str, Key]], role_verb: str, roles: int, *, verbose: bool = False) -> Iterator[PlanLine]:
    """What the command itself writes. The generated roles and bindings are only counted."""
    if objects or roles:
        yield PlanLine("Objects", "bold")
    entries = [Entry(key, partial(_object_line, verb)) for verb, key in objects]
    yield from grouped(entries, verbose=verbose, names_all=any(verb == "delete" for verb, _ in objects))
    if roles:
        yield row(role_verb, counted(roles, "generated RBAC object"), "")


def _object_line(verb: str, subject: str) -> list[PlanLine]:
    return [row(verb, subject, "")]


def grant_lines(verb: str, grants: Grants, existing: Collection[Key] = (), *, verbose: bool = False) -> Iterator[PlanLine]:
    """The permissions of each subject. The `existing` ServiceAccounts may have other users."""

    def holder_lines(holder: Key, subject: str) -> Iterator[PlanLine]:
        permissions = grants[holder]
        yield PlanLine(f"Permissions of {subject}", "bold")
        yield from (row(verb, line, "") for line in _permission_lines(permissions, verbose=verbose))
        if holder in existing:
            yield row("warning", "the ServiceAccount already exists: all its users get these permissions", "yellow")
        has_users = holder.namespace not in ("", ACCOUNTS_NAMESPACE)
        if verb == "grant" and has_users and any(permission.namespace != holder.namespace for permission in permissions):
            yield row("note", f"every user who can run Pods in namespace {holder.namespace} can use them", "dim")

    yield from grouped([Entry(holder, partial(holder_lines, holder)) for holder in sorted(grants)], verbose=verbose)


def _permission_lines(permissions: Collection[Permission], *, verbose: bool) -> Iterator[str]:
    """One line for each set of verbs on a resource, with its namespaces. Many lines for named objects become one."""
    listed = ", ".join if verbose else shortened
    for what, by_names in _namespaces_by_rule(permissions).items():
        # A permission for all names, or for the whole cluster, always has its own line.
        narrow = {names: spaces for names, spaces in by_names.items() if names and "" not in spaces}
        merged = narrow if len(narrow) >= MIN_GROUP and not verbose else {}
        for names, spaces in by_names.items():
            if names not in merged:
                named = f" named {listed(names)}" if names else ""
                yield f"{what}{named} in {'the whole cluster' if '' in spaces else listed(spaces)}"
        if merged:
            objects = sorted(f"{space}/{name}" for names, spaces in merged.items() for space in spaces for name in names)
            yield f"{what} named {shortened(objects)}"


def _namespaces_by_rule(permissions: Collection[Permission]) -> dict[str, dict[tuple[str, ...], list[str]]]:
    """Group the namespaces by a text such as "get, list on pods", and then by the names of the objects."""
    by_namespace: dict[str, list[Permission]] = {}
    for permission in sorted(permissions):
        by_namespace.setdefault(permission.namespace, []).append(permission)

    places: dict[str, dict[tuple[str, ...], list[str]]] = {}
    for namespace, found in by_namespace.items():
        for rule in rules(found):
            resource = ".".join(rule.get("nonResourceURLs") or [*rule["resources"], *rule["apiGroups"]]).rstrip(".")
            by_names = places.setdefault(f"{', '.join(rule['verbs'])} on {resource}", {})
            by_names.setdefault(tuple(rule.get("resourceNames", ())), []).append(namespace)
    return places


def show_outcome(parent: Parent, outcome: Outcome) -> None:
    """Print the state of a parent."""
    put([(f"{parent} {outcome.state}: {outcome.message}".removesuffix(": "), _STYLES.get(outcome.state, "dim"))])


def say_next_step(parent: Parent, outcome: Outcome, controller_namespace: str, *, must_repeat: bool = True) -> None:
    """Name the next command for a parent that has not reached its goal. Without `must_repeat`, the controller completes it."""
    name = argument(parent)
    step = f"run `{confirm_command(parent)}`" if outcome.needs_confirmation else "follow the message above"
    steps = {
        State.UNOBSERVED: f"no controller has answered in time: check it with `kubectl get pods -n {controller_namespace}`",
        State.NEEDS_USER: f"{step}, and then run this command again" if must_repeat else step,
        State.FAILED: f"fix the cause, and run this command again; `kubectl describe {name}` has the details",
        State.DELETED: "another client has deleted it: run this command again",
    }
    late = "--timeout has passed, and the controller continues: run this command again to wait longer"
    say(f"copyhold: {parent}: {steps.get(outcome.state, late)}")


def exit_code(outcomes: Sequence[Outcome], goal: State) -> int:
    """0 if all parents have reached the goal, 3 if the others only wait for a user, and otherwise 1."""
    states = {outcome.state for outcome in outcomes} - {goal}
    if not states:
        return 0
    return NEEDS_USER if states - {State.DEPENDENT} == {State.NEEDS_USER} else 1
