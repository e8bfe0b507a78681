"""Converts the objects of other Kubernetes clients, and pydantic models. It imports none of these clients."""

import re
from collections.abc import Collection, Mapping
from functools import cache
from importlib.resources import files
from typing import Any

from pydantic import BaseModel, Secret, SecretBytes, SecretStr

from copyhold.apis.invalid import path
from copyhold.manager.library.errors import InvalidInput

Place = tuple[int | str, ...]

_SECRETS = (Secret, SecretBytes, SecretStr)
_OFFICIAL = re.compile(r"(?P<package>kubernetes[\w.]*\.client)\.models\.\w+\.\w*?(?P<version>V\d+(?:[a-z]+\d+)?)(?P<kind>\w+)")
_API_PATH = re.compile(rb"""['"]/apis?/((?:[\w.-]+/)?v\d\w*)/""")


def is_model(value: object) -> bool:
    """Whether the value has a conversion method. This checks the class, because a dynamic object has every attribute."""
    return isinstance(value, BaseModel) or callable(getattr(type(value), "to_dict", None))


def converted(value: object, place: Place) -> Any:
    """The fields of a model by their JSON names, or else the value itself. The fields can be models too. Raises InvalidInput."""
    try:
        return _convert(value)
    except Exception as error:  # its message can quote a Secret, so it is not chained
        failure = f"the conversion of this {type(value).__name__} raised {type(error).__name__}"
        raise InvalidInput(f"{path(place)}: {failure}: call its to_dict() or model_dump() to see the cause") from None


def with_kind(value: object, fields: Mapping[str, Any], place: Place) -> Mapping[str, Any]:
    """The fields of a whole object, with the apiVersion and the kind of its class unless it states them. Raises InvalidInput."""
    model: type = type(value)
    if info := getattr(model, "_api_info", None):  # lightkube
        api_version, kind = info.resource.api_version, info.resource.kind
    elif name := _official_name(model):
        if not {"apiVersion", "kind", "metadata"} <= set(_json_names(model).values()):
            raise InvalidInput(f"{path(place)}: {model.__name__} is only a part of an object: pass the object that contains it")
        api_version, kind = fields.get("apiVersion") or _api_version(name), name["kind"]
        if not api_version and "items" not in fields:  # the caller has another message for a list
            raise InvalidInput(f"{path(place)}: the API group of {model.__name__} is unknown: set api_version and kind")
    else:
        return fields
    return {**fields, "apiVersion": fields.get("apiVersion") or api_version, "kind": fields.get("kind") or kind}


def _convert(value: Any) -> Any:
    model = type(value)
    if isinstance(value, _SECRETS):
        return value.get_secret_value()
    if hasattr(model, "attribute_map"):  # the official client: its to_dict() has Python names, and its serializer needs a client
        return {key: inner for name, key in _json_names(model).items() if (inner := getattr(value, name)) is not None}
    if isinstance(value, BaseModel):
        options: dict[str, Any] = {"by_alias": True, "exclude_none": True, "warnings": False}  # a warning quotes the value
        return _unmask(value.model_dump(mode="json", fallback=_convert, **options), value.model_dump(**options))
    return model.to_dict(value) if is_model(value) else value


def _json_names(model: Any) -> Mapping[str, str]:
    if issubclass(model, BaseModel):  # newer releases; `attribute_map` lacks the fields that a subclass adds
        return {name: field.serialization_alias or name for name, field in model.model_fields.items()}
    return dict(model.attribute_map)


def _unmask(dumped: Any, original: Any) -> Any:
    """Replace the asterisks in a dump in JSON mode with the secrets from a dump in Python mode."""
    if isinstance(original, _SECRETS):
        return original if dumped in (str(original), "**********") else dumped  # otherwise a serializer has unmasked it
    if is_model(original):  # a model of another client, which the dump in Python mode leaves unchanged
        original = _convert(original)
    if isinstance(dumped, dict) and isinstance(original, dict) and len(dumped) == len(original):
        return dict(zip(dumped, map(_unmask, dumped.values(), original.values(), strict=True), strict=True))
    if isinstance(dumped, list) and isinstance(original, Collection) and len(dumped) == len(original):
        return list(map(_unmask, dumped, original, strict=True))
    return dumped


@cache
def _official_name(model: type) -> re.Match[str] | None:
    """The parts of the name of the official client's class, which can be a base class of this one."""
    return next(filter(None, (_OFFICIAL.fullmatch(f"{base.__module__}.{base.__name__}") for base in model.__mro__)), None)


@cache
def _api_version(name: re.Match[str]) -> str | None:
    """The group and version in the paths of the API class that returns and lists this model.

    No model knows its group. This reads the source of the API classes, because importing each takes up to a second.
    """
    returned = re.compile(rf"""{name.string.rpartition(".")[2]}['"]""".encode())
    listed = f"{name['version']}{name['kind']}List".encode()
    for file in (files(name["package"]) / "api").iterdir():
        if file.name.endswith(f"_{name['version'].lower()}_api.py"):
            source = file.read_bytes()
            if listed in source and returned.search(source) and (found := _API_PATH.search(source)):
                return found[1].decode()
    return None
