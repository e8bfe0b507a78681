"""Compiles one policy and evaluates it for a request."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.policies import structures
from copyhold.manager.apimachinery.policies.expression import CelExpression, NoResult, compiled
from copyhold.manager.apimachinery.policies.matching import Constraints
from copyhold.manager.apimachinery.policies.scope import VARIABLES, OutOfBudget, VariableScope
from copyhold.manager.apimachinery.policies.variables import declared
from copyhold.policy.cel.types import BOOL, NULL, STRING, Type

BUDGET = 10_000_000
"""The CEL cost limit for all validations of one request, including their variables."""
CONDITIONS_BUDGET = 2_500_000
LONGEST_MESSAGE = 5 * 1024  # the maximum bytes of the result of a messageExpression

INVALID = "Invalid"

CODES = {"Forbidden": 403, "Unauthorized": 401, "RequestEntityTooLarge": 413}
UNPROCESSABLE = 422


@value_class
class Denial:
    """A policy's denial of a request. `reason` is the reason in the response."""

    message: str
    reason: str = INVALID


@value_class
class CelValidation:
    """One validation: its expression, and the message for a failure."""

    must: CelExpression
    message: str
    explain: CelExpression | None
    reason: str

    def denial(self, messages: VariableScope) -> Denial:
        """Build the denial. Its message is the result of `explain`, or else the fixed message, or else the expression."""
        said = self._evaluate_message(messages) or self.message.strip() or f"failed expression: {self.must.text.strip()}"
        return Denial(said, self.reason)

    def _evaluate_message(self, messages: VariableScope) -> str:
        if self.explain is None:
            return ""
        try:
            said = self.explain.value(messages)
        except NoResult:
            return ""
        text = said.strip() if isinstance(said, str) else ""
        return text if len(text.encode()) <= LONGEST_MESSAGE and "\n" not in text else ""


@value_class
class Subject:
    """The inputs of a policy. `known` are the variables of the request, and `rights` are the authorizer variables."""

    known: Mapping[str, Any]
    rights: Mapping[str, Any]


@value_class
class CompiledPolicy:
    """A compiled policy. `lenient` means failurePolicy Ignore, which admits the request if an expression fails."""

    name: str
    lenient: bool
    constraints: Constraints
    param_kind: Manifest | None
    conditions: tuple[CelExpression, ...]
    variables: Mapping[str, CelExpression]  # `spec.variables`
    validations: tuple[CelValidation, ...]
    annotations: tuple[CelExpression, ...]

    def denials(self, subject: Subject) -> Iterator[Denial]:
        """Yield the denials for a request that matches the policy's constraints."""
        try:
            if not self._matches_conditions(subject):
                return
            yield from self._validation_denials(subject)
            yield from self._annotation_denials(subject)
        except (NoResult, OutOfBudget) as error:
            if not self.lenient:
                yield Denial(str(error))

    def _matches_conditions(self, subject: Subject) -> bool:
        return holds(self.conditions, {**subject.known, **subject.rights})

    def _validation_denials(self, subject: Subject) -> Iterator[Denial]:
        scope = VariableScope({**subject.known, **subject.rights}, self.variables, BUDGET)
        results: list[tuple[CelValidation, Any]] = []
        for validation in self.validations:
            try:
                results.append((validation, validation.must.value(scope)))
            except NoResult as error:
                results.append((validation, error))
        # Messages cannot use the authorizer, so they get their own scope with the remaining budget.
        messages = VariableScope(subject.known, self.variables, scope.left)
        for validation, result in results:
            if isinstance(result, NoResult):
                if not self.lenient:
                    yield Denial(str(result))
            elif result is not True:
                yield self._denial(validation, messages)

    def _denial(self, validation: CelValidation, messages: VariableScope) -> Denial:
        try:
            return validation.denial(messages)
        except OutOfBudget as error:
            return Denial(f"failed messageExpression: {error}")

    def _annotation_denials(self, subject: Subject) -> Iterator[Denial]:
        """Evaluate the audit annotations. Their values are discarded, but a failure denies the request."""
        if self.lenient or not self.annotations:
            return
        scope = VariableScope({**subject.known, **subject.rights}, self.variables, BUDGET)
        for annotation in self.annotations:
            try:
                annotation.value(scope)
            except NoResult as error:
                yield Denial(str(error))


def holds(conditions: Sequence[CelExpression], known: Mapping[str, Any]) -> bool:
    """Return True if all match conditions are true. A false one overrides errors in others. `namespaceObject` is null.

    Raises NoResult if none is false and one fails, and OutOfBudget.
    """
    if not conditions:
        return True
    scope = VariableScope({**known, "namespaceObject": None}, {}, CONDITIONS_BUDGET)
    failed = []
    for condition in conditions:
        try:
            if condition.value(scope) is False:
                return False
        except NoResult as error:
            failed.append(str(error))
    if failed:
        raise NoResult(failed[0] if len(failed) == 1 else f"[{', '.join(dict.fromkeys(failed))}]")
    return True


def compile_policy(manifest: Manifest) -> CompiledPolicy:
    """Compile a stored policy. Errors in its expressions are reported when they are evaluated; see also `checks`."""
    spec = manifest["spec"]
    params = spec.get("paramKind")
    visible = declared(params=params is not None, authorizer=True)
    conditions = tuple(compiled(each["expression"].strip(), visible, (BOOL,)) for each in spec.get("matchConditions") or ())
    variables: dict[str, CelExpression] = {}
    for each in spec.get("variables") or ():
        # A variable can use the variables before it.
        variables[each["name"]] = compiled(each["expression"], visible)
        visible = {**visible, VARIABLES: structures.variables({name: known.type for name, known in variables.items()})}
    in_messages = {name: kind for name, kind in visible.items() if not name.startswith("authorizer")}
    return CompiledPolicy(
        name=manifest["metadata"]["name"],
        lenient=spec.get("failurePolicy") == "Ignore",
        constraints=Constraints.of(spec.get("matchConstraints") or {}),
        param_kind=params,
        conditions=conditions,
        variables=variables,
        validations=tuple(_validation(each, visible, in_messages) for each in spec.get("validations") or ()),
        annotations=tuple(
            compiled(each["valueExpression"].strip(), visible, (STRING, NULL)) for each in spec.get("auditAnnotations") or ()
        ),
    )


def _validation(manifest: Manifest, visible: Mapping[str, Type], in_messages: Mapping[str, Type]) -> CelValidation:
    explain = manifest.get("messageExpression") or ""
    return CelValidation(
        must=compiled(manifest["expression"], visible, (BOOL,)),
        message=manifest.get("message") or "",
        explain=compiled(explain, in_messages, (STRING,)) if explain.strip() else None,
        reason=manifest.get("reason") or INVALID,
    )
