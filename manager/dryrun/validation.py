"""Validates a rendered object without a cluster, with the schemas and the rules of the embedded API server."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from copyhold.apis.crd import crd
from copyhold.apis.intent import Creation
from copyhold.apis.kind import find
from copyhold.apis.meta import Manifest, Ref, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import did_you_mean
from copyhold.manager.apimachinery.crd.definitions import served_of
from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.kinds.reading import At, GoType, Reading, Undecodable, json_path
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.schema import Schema
from copyhold.manager.apimachinery.meta.status import Cause
from copyhold.manager.apimachinery.strategy import Strategy, strategy
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.preview import APPLIES, Preview, Previewer
from copyhold.policy.plan.decision import Decision, Owner, Verb

SHOWN = 5
"""The maximum number of errors that are shown for one object."""

_CREATED = datetime(2000, 1, 1, tzinfo=UTC)  # no rule depends on the time
_UID = "00000000-0000-0000-0000-000000000000"
_TYPES = {"string": "a string", "bool": "true or false", "slice": "a list", "map": "a map", "struct": "a map"}


class Validating:
    """A Previewer that reports an invalid object as a problem, and passes valid objects to another Previewer."""

    def __init__(self, folder: Folder, preview: Previewer) -> None:
        self._folder = folder
        self._preview = preview
        self._strategies: dict[tuple[str, str], Strategy | None] = {}

    async def __call__(self, decision: Decision, owner: Owner) -> Preview:
        """An object that may be merged into an existing one can be incomplete, so only its field names and types are checked."""
        desired = decision.item.desired
        if desired is not None and decision.verb in (*APPLIES, Verb.CONFLICT):
            complete = decision.item.live is None and (desired.policy.creation != Creation.MERGE or desired.write_options.take)
            secret = desired.write_options.secret or (desired.ref.group, desired.ref.kind) == ("", "Secret")
            if errors := self.errors(desired.manifest, complete=complete, secret=secret):
                more = f"; and {len(errors) - SHOWN} more" if len(errors) > SHOWN else ""
                message = f"{'; '.join(errors[:SHOWN])}{more} (rendered from {desired.sources[0]})"
                return Preview(problem=Invalid(Reason.INVALID, message))
        return await self._preview(decision, owner)

    def errors(self, manifest: Manifest, *, complete: bool = True, secret: bool = False) -> list[str]:
        """The errors for which an API server would reject the object. With `secret`, no message quotes a value."""
        ref = Ref.of(manifest)
        if (ref.api_version, ref.kind) not in self._strategies:
            self._strategies[ref.api_version, ref.kind] = self._strategy(ref)
        rules = self._strategies[ref.api_version, ref.kind]
        return [] if rules is None else list(_errors(rules, manifest, complete=complete, secret=secret))

    def _strategy(self, ref: Ref) -> Strategy | None:
        """None for a kind without a known schema."""
        own = find(ref.group, ref.kind)
        definition = self._folder.definition(ref.group, ref.kind) if own is None else crd(own)
        if definition is None:
            served = openapi.builtin()
        else:
            versions = [
                {"served": True} | version for version in definition["spec"].get("versions") or () if version.get("schema")
            ]
            served = served_of(definition | {"spec": definition["spec"] | {"versions": versions}})
        return next((strategy(each) for each in served if (each.api_version, each.kind) == (ref.api_version, ref.kind)), None)


def crd_errors(definition: Manifest) -> list[str]:
    """The mistakes that make a CRD unusable. Unknown fields are accepted, because the CRD may be for a newer cluster."""
    rules = next(strategy(each) for each in openapi.builtin() if each.kind == "CustomResourceDefinition")
    errors = [error for error in _errors(rules, definition, complete=False, secret=False) if ": unknown field: " not in error]
    required = (("group",), ("scope",), ("names", "kind"), ("names", "plural"))
    missing = [f"spec.{'.'.join(path)}" for path in required if not text_at(definition, "spec", *path)]
    return errors or [f"{path}: Required value" for path in (*missing, *_incomplete(definition.get("spec"), "spec"))]


def _incomplete(value: Any, path: str) -> Iterator[str]:
    """The paths of missing version names and CEL rules."""
    for name, inner in value.items() if isinstance(value, dict) else ():
        needed = "name" if path == "spec" and name == "versions" else "rule" if name == "x-kubernetes-validations" else ""
        for index, item in enumerate(inner) if isinstance(inner, list) else ():
            yield from [f"{path}.{name}[{index}].{needed}"] if needed and not text_at(item, needed) else []
            yield from _incomplete(item, f"{path}.{name}[{index}]")
        yield from _incomplete(inner, f"{path}.{name}")


@dataclass(slots=True)
class _Reading(Reading):
    """Collects all type errors, by their paths and without their values.

    The server reports only the first, with Go's type names.
    """

    errors: list[str] = field(default_factory=list)
    last: At = None

    def wrong(self, value: Any, of: GoType, at: At, *, literal: bool = False) -> None:
        del value, literal
        wanted = "a base64 string" if of.name == "[]uint8" else _TYPES.get(of.kind, f"a number ({of.kind})")
        self.errors.append(f"{json_path(at)}: must be {wanted}")

    def at(self, at: At) -> At:
        self.last = at
        return at


def _errors(rules: Strategy, manifest: Manifest, *, complete: bool, secret: bool) -> Iterator[str]:
    reading = _Reading()
    try:
        read, unknown = rules.read(manifest, reading)
    except Undecodable:
        if reading.mismatch:
            yield "a value is not valid base64: encode it, or use stringData in a Secret"
        else:
            yield f"{json_path(reading.last)}: is not a valid quantity, time, port or percentage"
        return
    yield from (f"{path}: unknown field: {_hint(rules.served.schema, path) or 'remove it'}" for path in unknown)
    yield from reading.errors
    if reading.errors or not (complete or rules.served.custom):
        return
    new = rules.default(read)
    new = rules.prepare_create(new | {"metadata": new["metadata"] | {"uid": _UID}}, _CREATED)
    for cause in rules.validate(new):
        if cause.field != causes.NOWHERE or "rules were not checked" not in cause.message:
            yield from [_describe(cause, secret)] if complete or cause.reason == causes.TYPE_INVALID else []


def _describe(cause: Cause, secret: bool) -> str:
    message = cause.message.partition(":")[0] if secret else cause.message
    return message if cause.field in ("", causes.NOWHERE) else f"{cause.field}: {message}"


def _hint(schema: Schema | None, path: str) -> str:
    *steps, name = re.findall(r"\[\d+\]|[^.\[]+", path) or [""]
    for step in steps:
        schema = schema and (schema.items if step.startswith("[") else schema.child(step))
    return did_you_mean(name, schema.properties) if schema else ""
