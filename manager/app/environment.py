"""Reads the environment variables with which Template Operator's Deployments select controllers."""

from collections.abc import Mapping

from copyhold.apis.intent import Family
from copyhold.apis.kind import Kind, kinds
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class

OLD = "OLD_TEMPLATES_OPERATOR"
ALL = "ENABLE_ALL_CONTROLLERS"
TEMPLATES = "TEMPLATE_CONTROLLER"
CONTROLLERS = {
    TEMPLATES: "Template",
    "TEMPLATEINSTANCE_CONTROLLER": "TemplateInstance",
    "CLUSTERTEMPLATEINSTANCE_CONTROLLER": "ClusterTemplateInstance",
    "TEMPLATEGROUPINSTANCE_CONTROLLER": "TemplateGroupInstance",
}
WEBHOOKS = ("ENABLE_WEBHOOKS", "ENABLE_ADMISSION_WEBHOOKS")
ACCOUNT = "SERVICE_ACCOUNT_NAME"
"""The variable with the Pod's ServiceAccount, which those Deployments set in every container."""

TRUE, FALSE = frozenset({"1", "t", "true"}), frozenset({"", "0", "f", "false"})


@value_class
class Switches:
    """The selected `kinds` and their API groups, without Copyhold's own. With `webhooks`, admission is served too."""

    families: frozenset[Family]
    kinds: frozenset[Kind]
    webhooks: bool = False
    account: str = ""

    @property
    def keeps(self) -> bool:
        """Whether Templates are reconciled."""
        return any(not kind.is_parent for kind in self.kinds)


def switches(environment: Mapping[str, str]) -> Switches | None:
    """Parse the environment. Returns None if no variable is enabled. Raises Invalid with the name of a wrong variable."""
    on = {name for name in (OLD, ALL, *CONTROLLERS, *WEBHOOKS) if _is_on(name, environment.get(name, ""))}
    if not on:
        return None
    family = Family.LEGACY if OLD in on else Family.V1
    known = {kind.kind: kind for kind in kinds(frozenset({family}))}
    for name in on & CONTROLLERS.keys():
        if CONTROLLERS[name] not in known:
            remedy = f"{'unset' if OLD in on else 'set'} {OLD}, or unset {name}"
            raise _variable_error(name, f"the selected API group has no {CONTROLLERS[name]}: {remedy}")
    wanted = set(known.values()) if ALL in on else {known[CONTROLLERS[name]] for name in on & CONTROLLERS.keys()}
    webhooks = not on.isdisjoint(WEBHOOKS)
    if not wanted and not webhooks:
        raise _variable_error(OLD, f"it names no controller: set one of {', '.join(CONTROLLERS)}, or {ALL}")
    families = {family} if wanted else set()
    if webhooks:
        families |= {Family.V1, Family.LEGACY}
    return Switches(frozenset(families), frozenset(wanted), webhooks, environment.get(ACCOUNT, ""))


def _is_on(name: str, value: str) -> bool:
    word = value.strip().lower()
    if word not in TRUE | FALSE:
        raise _variable_error(name, f"{value!r} is neither true nor false: write one of them")
    return word in TRUE


def _variable_error(name: str, text: str) -> Invalid:
    return Invalid(Reason.INVALID, f"environment variable {name}: {text}")
