"""What the instances of v1 and of its legacy group have in common: what they give to a Template, and how they are lowered."""

from collections.abc import Callable

from apis.intent import Creation, Family, Group, Instance, Intent, Policy, Scope
from apis.intent import ParameterValue as Given
from apis.meta import Manifest, Ref, text_at
from apis.problems import Invalid
from apis.reasons import Reason
from apis.stakater import VERSION
from apis.stakater.published import Published, Switch

KIN = "template"
"""The instances of both groups are kin: what one of them created, another may join."""

POLICY = Policy(creation=Creation.MERGE, protect=False, force=True)
"""What is there is adopted, and fields are taken over."""


def template_of(group: str) -> Callable[[Manifest], Ref | None]:
    """What reads the Template of this group that an instance names; None where it names none."""

    def read(manifest: Manifest) -> Ref | None:
        name = text_at(manifest, "spec", "template")
        return _template(group, name) if name else None

    return read


def _template(group: str, name: str) -> Ref:
    return Ref(group, VERSION, "Template", "", name)


class Parameter(Published):
    """A value for one parameter of the Template."""

    name: str | None = None
    """The name of the parameter, as the Template declares it."""
    value: str | None = None
    """Its value."""


class InstanceSpec(Published):
    """Which Template is rendered, and what it is given."""

    sync: Switch = False
    """Whether edits of the Template and of what it copies are applied again, and drift is repaired. Otherwise each namespace
    keeps what it was first given."""
    parameters: tuple[Parameter, ...] = ()
    """Values for the Template's parameters."""

    def lowered(self, title: str, group: str, family: Family, template: str, scope: Scope) -> Intent:
        """The intent of an instance over this scope. Raises Invalid when it names no Template; `title` says which instance."""
        if not template:
            raise Invalid(Reason.INVALID, f"{title}: spec.template: required: add the name of a Template")
        given = tuple(Given(one.name or "", one.value) for one in self.parameters)
        instance = Instance(_template(group, template), given, sync=self.sync)
        return Intent(groups=(Group(name="", policy=POLICY, instance=instance),), scope=scope, family=family)
