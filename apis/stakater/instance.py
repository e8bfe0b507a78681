"""The spec fields that v1 and legacy instances share, and their conversion to an Intent."""

from copyhold.apis.intent import Creation, Family, Group, Instance, Intent, Policy, Scope
from copyhold.apis.intent import ParameterValue as Given
from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater import VERSION
from copyhold.apis.stakater.published import Published, Switch

POLICY = Policy(creation=Creation.MERGE, protect=False, force=True)
"""Existing objects are adopted, and conflicting fields are taken over."""


def _template(group: str, name: str) -> Ref:
    return Ref(group, VERSION, "Template", "", name)


class Parameter(Published):
    """A value for one parameter of the Template."""

    name: str | None = None
    """The name of the parameter, as the Template declares it."""
    value: str | None = None
    """The value of the parameter."""


class InstanceSpec(Published):
    """The Template to render and its parameter values."""

    sync: Switch = False
    """Whether to apply changes to the Template and its copied objects, and to repair drift. If false, each namespace keeps the
    objects as they were first applied."""
    parameters: tuple[Parameter, ...] = ()
    """Values for the Template's parameters."""

    def lowered(self, title: str, group: str, family: Family, template: str, scope: Scope) -> Intent:
        """Convert the spec to an Intent. Raises Invalid if it names no Template. `title` names the instance in that message."""
        if not template:
            raise Invalid(Reason.INVALID, f"{title}: spec.template: required: add the name of a Template")
        given = tuple(Given(one.name or "", one.value) for one in self.parameters)
        instance = Instance(_template(group, template), given, sync=self.sync)
        return Intent(groups=(Group(name="", policy=POLICY, instance=instance),), scope=scope, family=family)
