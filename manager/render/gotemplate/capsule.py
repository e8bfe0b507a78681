"""The functions that `engine: gotemplate` adds to sprig, for templates from Capsule. Template Operator's APIs lack them."""

import hashlib
import uuid
from collections.abc import Mapping
from dataclasses import replace
from typing import Any, ClassVar, Final

from copyhold.apis.values import value_class
from copyhold.manager.common import yaml_reader
from copyhold.manager.render.age import age_key
from copyhold.manager.render.gotemplate import sprig
from copyhold.manager.render.gotemplate.bounds import LONGEST, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig.objects import JsonObject
from copyhold.manager.render.gotemplate.sprig.table import STRING, growing, instant
from copyhold.manager.render.gotemplate.value import ANY, decoded, encoded, gotype
from copyhold.manager.render.gotemplate.yamltext import to_yaml

ALIASES: Final = {
    "toJSON": "toJson",
    "fromJSON": "fromJson",
    "toPrettyJSON": "toPrettyJson",
    "toRawJSON": "toRawJson",
    "toUpper": "upper",
    "toLower": "lower",
    "base64Encode": "b64enc",
    "base64Decode": "b64dec",
    "sha256Sum": "sha256sum",
    "toInt": "int",
    "toInt64": "int64",
    "toFloat64": "float64",
}
"""Other names for functions of sprig."""

_AGE_KEY_STEPS: Final = 1000


@value_class
class AgeKeyPair(JsonObject):
    """The result of `generateAgeKey`."""

    gotype: ClassVar[str] = "functions.AgeKeyPair"
    identity: str
    recipient: str

    def fields(self) -> Mapping[str, str]:
        """The private and the public key."""
        return {"Identity": self.identity, "Recipient": self.recipient}

    def text(self) -> str:
        """Both keys in braces."""
        return f"{{{self.identity} {self.recipient}}}"

    def json(self) -> Mapping[str, str]:
        """The fields, with names in lower case."""
        return {"identity": self.identity, "recipient": self.recipient}


def _age_key(context: CallContext) -> AgeKeyPair:
    context.source()  # raises if the template may not use random values
    context.budget.slow(_AGE_KEY_STEPS)
    return AgeKeyPair(**age_key())


def _uuid(context: CallContext, *parts: str) -> str:
    joined = "\x1f".join(sprig.FUNCTIONS["trim"].call(context, part) for part in parts)
    return str(uuid.UUID(bytes=hashlib.sha256(encoded(joined)).digest()[:16], version=5)).upper()


def _yaml_v3_scalar(written: str) -> Any:
    """Unlike kubectl, Go's yaml.v3 reads `yes` and `off` as strings, and `1.0` as a float."""
    value, lower = yaml_reader.scalar(written), written.lower()
    if isinstance(value, bool):
        return value if lower in ("true", "false") else written
    return float(value) if isinstance(value, int) and "x" not in lower and ("." in lower or "e" in lower) else value


def _first_document(budget: ExecutionBudget, source: str, scalars: yaml_reader.Scalars) -> Any:
    budget.step(len(source) >> 1)
    try:
        return next((value for _, value in yaml_reader.documents(source, LONGEST, scalars)), None)
    except yaml_reader.Unreadable as error:
        raise CallError(f"line {error.line} of the YAML text: {error.message}") from None


def _require_container(value: Any, container: type) -> Any:
    """Return the value if it has the container type, and an empty container for null. Raises CallError otherwise."""
    if value is not None and not isinstance(value, container):
        raise CallError(f"expected a {'map' if container is dict else 'list'}; got {gotype(value)}")
    return container() if value is None else value


def _from_yaml(budget: ExecutionBudget, source: str) -> Any:
    return _require_container(_first_document(budget, source, yaml_reader.Scalars(_yaml_v3_scalar, str)), dict)


def _from_yaml_array(budget: ExecutionBudget, source: str) -> Any:
    return _require_container(decoded(_first_document(budget, source, yaml_reader.AS_KUBECTL), integers=float), list)


def _from_json_array(context: CallContext, source: str) -> Any:
    return _require_container(sprig.FUNCTIONS["mustFromJson"].call(context, source), list)


def _map_first_or_last(name: str) -> TemplateFunction:
    def call(context: CallContext, first: Any, last: Any) -> Any:
        entries, key = (last, first) if isinstance(first, str) else (first, last)
        if not isinstance(key, str):
            raise CallError(f"expected a string as the key; got {gotype(key)}")
        return sprig.FUNCTIONS[name].call(context, _require_container(entries, dict), key)

    return TemplateFunction(name, call, (ANY, ANY))


def _append(context: CallContext, first: Any, last: Any) -> Any:
    """If both arguments are lists, the last one is the new element."""
    return sprig.FUNCTIONS["append"].call(context, *((first, last) if isinstance(first, list) else (last, first)))


def _dig(*parts: Any) -> Any:
    """Unlike sprig's, it also returns the default for a null and for a step that is not a map."""
    if len(parts) < 3 or not all(isinstance(key, str) for key in parts[:-2]):
        raise CallError("expected one or more strings as keys, a default and a map")
    *path, default, found = parts
    for key in path:
        found = found.get(key) if isinstance(found, dict) else None
    return default if found is None else found


def _resource(budget: ExecutionBudget, objects: Any, **wanted: str) -> Any:
    """The only object with these fields in its metadata, or an empty map."""
    found = []
    budget.step(len(_require_container(objects, list)))
    for index, each in enumerate(objects or ()):
        metadata = each.get("metadata") if isinstance(each, dict) else None
        if not isinstance(metadata, dict):
            raise CallError(f"item {index} of the list is not an object with metadata: pass a list from context.resources")
        if all(metadata.get(field, "") == value for field, value in wanted.items()):
            found.append(each)
    if len(found) > 1:
        raise CallError("several objects have this name: select fewer in context.resources, or use getResourceByNamespacedName")
    return found[0] if found else {}


def _by_name(budget: ExecutionBudget, name: str, objects: Any) -> Any:
    return _resource(budget, objects, name=name)


def _must_by_name(budget: ExecutionBudget, name: str, objects: Any) -> Any:
    if found := _by_name(budget, name, objects):
        return found
    raise CallError("no object has this name: create it, or use getResourceByName if it is optional")


def _by_namespaced_name(budget: ExecutionBudget, namespace: str, name: str, objects: Any) -> Any:
    return _resource(budget, objects, namespace=namespace, name=name)


FUNCTIONS: Final[Functions] = {
    function.name: function
    for function in (
        *(replace(sprig.FUNCTIONS[name], name=alias) for alias, name in ALIASES.items()),
        *(growing(name, to_yaml, ANY) for name in ("toYAML", "toYaml", "mustToYaml")),
        *(growing(name, _from_yaml, STRING) for name in ("fromYAML", "fromYaml", "mustFromYaml")),
        *map(_map_first_or_last, ("get", "hasKey")),
        TemplateFunction("append", _append, (ANY, ANY)),
        instant("dig", _dig, rest=ANY),
        growing("fromYamlArray", _from_yaml_array, STRING),
        TemplateFunction("fromJsonArray", _from_json_array, (STRING,)),
        TemplateFunction("deterministicUUID", _uuid, rest=STRING),
        TemplateFunction("generateAgeKey", _age_key),
        growing("getResourceByName", _by_name, STRING, ANY),
        growing("mustGetResourceByName", _must_by_name, STRING, ANY),
        growing("getResourceByNamespacedName", _by_namespaced_name, STRING, STRING, ANY),
    )
}
