"""Extracts the `outputs` of a v2 Template. It reads only objects that the instance applied, and never the data of a Secret.

The default key of a result is the object's name with `from`, `<namespace>/<name>` with `fromAll`, and the element's index with
`forEach`. `keyTemplate` computes the key from the object or element instead.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import field
from typing import Any

from copyhold.apis.meta import Manifest, Ref, split_api_version
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.kube.jsonpath import BadPath, TooMuch, VisitBudget, parse
from copyhold.policy.ssa.payload import LAST_APPLIED

LIMIT = 64 * 1024
"""The maximum total size of an instance's outputs, in bytes of JSON."""

MAX_VISITS = 100_000
"""The maximum number of values that an instance's outputs may visit in total, because the evaluation blocks the caller."""

INDEX = "__index"
"""The field in which `keyTemplate` finds the index of an element of `forEach`."""

_PARAMETER = re.compile(r"\.parameters(?:\.([A-Za-z0-9_-]+)|\[['\"]([^'\"]+)['\"]\])")


@value_class
class Extracted:
    """The values by field and key, and a message for each output or field that could not be extracted."""

    values: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    failures: tuple[str, ...] = ()


def context_of(instance: Manifest, parameters: Mapping[str, Any]) -> Manifest:
    """The data that the JSONPath templates of `from` and `fromAll` can use."""
    metadata = instance["metadata"]
    about = {"name": metadata["name"], "namespace": metadata.get("namespace", ""), "labels": metadata.get("labels") or {}}
    return {"parameters": dict(parameters), "instance": about}


def visible_parameters(resolved: Iterable[Mapping[str, Any]]) -> dict[str, Any]:
    """The parameters whose values are in `status.resolvedParameters`. A frozen instance can use only these."""
    return {each["name"]: each["value"] for each in resolved if "value" in each}


def sources(output: Manifest, context: Manifest, there: Collection[Ref], home: str, budget: VisitBudget) -> list[Ref]:
    """The objects in `there` that an output reads. Raises Invalid with the output's name and a remedy.

    Without a namespace, `from` uses the instance's namespace (`home`), and `fromAll` uses all namespaces. The namespace is
    ignored for a cluster-scoped kind.
    """
    wanted = output.get("from") or output.get("fromAll") or {}
    title = f"output {output.get('name')!r}"
    group, _ = split_api_version(wanted.get("apiVersion", ""))
    kind = wanted.get("kind", "")
    namespace = _fill_template(wanted.get("namespace") or "", context, f"{title}: namespace", budget)
    alike = [ref for ref in there if (ref.group, ref.kind) == (group, kind)]
    if "fromAll" in output:
        return sorted((ref for ref in alike if not namespace or ref.namespace in (namespace, "")), key=lambda ref: ref.key)
    name = _fill_template(wanted.get("name") or "", context, f"{title}: name", budget)
    found = [ref for ref in alike if ref.name == name and ref.namespace in (namespace or home, "")]
    if not found:
        # The message quotes the name as it is written, because a parameter may come from a Secret.
        message = f"{title}: this instance has no {kind} {wanted.get('name')!r}: name an object that the Template renders"
        raise Invalid(Reason.INVALID, message)
    return found[:1]


def extract(output: Manifest, objects: Sequence[Manifest], budget: VisitBudget) -> Extracted:
    """Extract the fields of one output from its live objects."""
    title = f"output {output.get('name')!r}"
    if "from" in output and not objects:
        kind = output["from"].get("kind")
        return Extracted(failures=(f"{title}: its {kind} does not exist: set sync.mode of the Template to revert to create it",))
    try:
        keyed, failures = _results_by_key(output, objects, title, budget)
    except Invalid as problem:
        return Extracted(failures=(str(problem),))
    values: dict[str, dict[str, str]] = {}
    for each in output.get("fields") or ():
        found: dict[str, str] = {}
        for key, root in keyed.items():
            try:
                found[key] = _value(each["jsonPath"], root, f"{title}: field {each['name']!r} of {key}", budget)
            except Invalid as problem:
                failures.append(str(problem))
        if found:
            values[each["name"]] = found
    return Extracted(values, tuple(failures))


def join_outputs(several: Iterable[Extracted]) -> Extracted:
    """Merge all outputs. A field that exceeds the size limit is omitted and reported."""
    values: dict[str, Mapping[str, str]] = {}
    failures: list[str] = []
    size = 0
    for one in several:
        failures += one.failures
        for name, found in one.values.items():
            size += len(encode_json({name: found}))
            if size > LIMIT:
                failures.append(f"field {name!r}: all outputs together may have {LIMIT} bytes: select fewer fields")
            else:
                values[name] = found
    return Extracted(values, tuple(failures))


# Keys.


def _results_by_key(
    output: Manifest, objects: Sequence[Manifest], title: str, budget: VisitBudget
) -> tuple[dict[str, Any], list[str]]:
    """The objects or elements by key, and a failure for each one that has no key. Raises Invalid for a duplicate key."""
    roots = [_without_secrets(manifest) for manifest in objects]
    path, template = output.get("forEach"), output.get("keyTemplate")
    if path:
        roots = _elements(path, roots, f"{title}: forEach", budget)
    keyed: dict[str, Any] = {}
    failures: list[str] = []
    for index, root in enumerate(roots):
        key = str(index) if path else _name(root["metadata"], qualified="fromAll" in output)
        if template:
            fields = {**(root if isinstance(root, dict) else {}), INDEX: index} if path else root
            try:
                key = _fill_template(template, fields, f"{title}: keyTemplate of {'element ' if path else ''}{key}", budget)
            except Invalid as problem:
                failures.append(str(problem))
                continue
        if key in keyed:
            raise Invalid(
                Reason.INVALID, f"{title}: {key!r} is the key of two results: set a keyTemplate that makes the keys unique"
            )
        keyed[key] = root
    return keyed, failures


def _elements(path: str, roots: Sequence[Manifest], where: str, budget: VisitBudget) -> list[Any]:
    """The elements that `forEach` selects. The path may name a list, or the elements of a list."""
    found = [each for root in roots for each in _find(path, root, where, budget) if each is not None]
    return [element for each in found for element in (each if isinstance(each, list) else [each])]


def _name(metadata: Manifest, *, qualified: bool) -> str:
    name: str = metadata["name"]
    return f"{metadata['namespace']}/{name}" if qualified and metadata.get("namespace") else name


def _without_secrets(manifest: Manifest) -> Manifest:
    """Remove a Secret's data, and the copy of it that `kubectl apply` makes. They must never appear in a status."""
    if (manifest.get("apiVersion"), manifest.get("kind")) != ("v1", "Secret"):
        return manifest
    metadata = manifest["metadata"]
    annotations = {key: value for key, value in (metadata.get("annotations") or {}).items() if key != LAST_APPLIED}
    kept = {name: value for name, value in manifest.items() if name not in ("data", "stringData")}
    return {**kept, "metadata": {**metadata, "annotations": annotations}}


# Paths.


def _value(path: str, root: Any, where: str, budget: VisitBudget) -> str:
    """The value at a path. A path that can match several values gives a JSON list, even if it matches one value or none."""
    found = _find(path, root, where, budget)
    if parse(path[1:-1]).many:
        return text(found)
    if not found:
        raise Invalid(Reason.INVALID, f"{where}: the object has no value at {path} yet")
    return text(found[0])


def text(value: Any) -> str:
    """A value as the status shows it: a string as it is, and everything else as JSON with sorted keys, as Go writes it."""
    return value if isinstance(value, str) else encode_json(value, sort_keys=True).decode()


def _find(path: str, root: Any, where: str, budget: VisitBudget) -> list[Any]:
    if not (path.startswith("{") and path.endswith("}")) or ("}" in path[1:-1] and "?(" not in path):
        raise Invalid(Reason.INVALID, f"{where}: {path!r} is not one JSONPath in braces: write {{.spec.field}}")
    try:
        return parse(path[1:-1]).found(root, budget)
    except (BadPath, TooMuch) as problem:
        raise Invalid(Reason.INVALID, f"{where}: {path!r}: {problem}") from problem


def _fill_template(template: str, root: Any, where: str, budget: VisitBudget) -> str:
    """Replace each JSONPath in braces with its value."""
    return "".join(_part(part, root, where, budget) for part in re.split(r"(\{[^{}]*\})", template))


def _part(part: str, root: Any, where: str, budget: VisitBudget) -> str:
    if not part.startswith("{"):
        return part
    found = _find(part, root, where, budget)
    if len(found) != 1 or isinstance(found[0], list | dict):
        raise Invalid(Reason.INVALID, _no_value_message(part, found, where))
    return text(found[0])


def _no_value_message(part: str, found: Sequence[Any], where: str) -> str:
    parameter = _PARAMETER.match(part[1:])
    if parameter is not None and not found:
        name = parameter[1] or parameter[2]
        return (
            f"{where}: parameter {name!r} is not known: declare it, and set its exposeInStatus, "
            "because a frozen instance can use only the parameters in its status"
        )
    return f"{where}: {part} finds {len(found)} values that can be written as text, and needs one"
