"""Validates the parameter values of a v1 instance, and fills in the Template's defaults."""

from collections.abc import Mapping, Sequence

from copyhold.apis.intent import ParameterValue
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater.template import Parameter as Declared
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.regex import pattern


def resolve_values(declared: Sequence[Declared], overrides: Sequence[ParameterValue], template: str) -> dict[str, str]:
    """The value of each parameter that has one. `template` is the Template's name.

    The instance's value overrides the default, even if it is empty. An entry without a value is ignored. Defaults are not
    validated, because their author also wrote the rule. Raises Invalid(ErrorReplaceParameters) with the parameter, the Template
    and a remedy, but never with a value.
    """
    known = _by_name(declared, template)
    values: dict[str, str] = {}
    for override in overrides:
        parameter = known.get(override.name)
        if parameter is None:
            raise _invalid(f"parameter {override.name} does not exist in template {template}")
        if override.value is None:
            continue
        if values.setdefault(override.name, override.value) != override.value:
            raise _invalid(
                f"parameter {override.name} is set twice, to different values: keep only one of them in spec.parameters"
            )
        _check_pattern(parameter, override.value, template)
    missing = [name for name, parameter in known.items() if parameter.required and name not in values]
    if missing:
        raise _invalid(f"parameter {missing[0]} is required by template {template}: set it in spec.parameters")
    return {name: parameter.value for name, parameter in known.items() if parameter.value is not None} | values


def unset(declared: Sequence[Declared], values: Mapping[str, str]) -> dict[str, str]:
    """An empty string for each declared parameter without a value. `${{NAME}}` is then null, and `{{ if .NAME }}` is false."""
    return {parameter.name: "" for parameter in declared if parameter.name and parameter.name not in values}


def _by_name(declared: Sequence[Declared], template: str) -> dict[str, Declared]:
    known: dict[str, Declared] = {}
    for parameter in declared:
        if not parameter.name:
            raise _invalid(f"template {template} declares a parameter without a name: give it one, or remove it")
        if known.setdefault(parameter.name, parameter) != parameter:
            raise _invalid(f"template {template} declares parameter {parameter.name} twice: keep only one of them")
    return known


def _check_pattern(parameter: Declared, value: str, template: str) -> None:
    """Raise Invalid unless the pattern matches somewhere in the value. As in Go, it is RE2 and is not anchored."""
    if not parameter.validation:
        return
    rule = f"validation {parameter.validation!r} of parameter {parameter.name} in template {template}"
    try:
        found = pattern(parameter.validation).search(value)
    except CelError as error:
        raise _invalid(f"{rule}: {error}: correct it there") from error
    if found is None:
        raise _invalid(f"the value of parameter {parameter.name} does not match {rule}: correct the value")


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.PARAMETERS_UNRESOLVED, message)
