"""The conversion from a pydantic model to a structural schema."""

from collections.abc import Iterator
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Any, ClassVar, Literal, Optional

import pytest
import yaml
from pydantic import ConfigDict, Field

from copyhold.apis.crd import NotStructural, crd, structural
from copyhold.apis.kind import EVERY, NATIVE, Kind, kinds
from copyhold.apis.meta import Model
from copyhold.apis.rule import Rule, Ruled

MANIFESTS = Path(__file__).parents[2] / "deploy" / "crds"

every_kind = pytest.mark.parametrize("kind", kinds(EVERY), ids=str)


def place(kind: Kind) -> str:
    """The path of a kind's CRD. Each optional API group has its own folder."""
    name = f"{kind.group}_{kind.plural}.yaml"
    return name if kind.family in NATIVE else f"{kind.family}/{name}"


class Colour(StrEnum):
    """A colour."""

    RED = "Red"
    BLUE = "Blue"


class Leaf(Ruled):
    """A leaf."""

    rules: ClassVar[tuple[Rule, ...]] = (
        Rule("self.size > 0", "must grow: raise it", lambda self: self.size > 0, ("size",)),
        Rule("", "seen by Python only", lambda self: True),
    )

    size: int = 1
    """Its size,
    in cm."""
    colour: Colour = Colour.RED


class Open(Model):
    """Anything."""

    model_config = ConfigDict(extra="allow")

    name: str


def _field(annotation: Any, default: Any = ...) -> dict[str, Any]:
    """The schema of one field of this type."""
    model = type("Probe", (Model,), {"__annotations__": {"probe": annotation}, "probe": Field(default)})
    schema: dict[str, Any] = structural(model)["properties"]["probe"]
    return schema


@pytest.mark.parametrize(
    ("annotation", "default", "schema"),
    [
        pytest.param(str, ..., {"type": "string"}, id="text"),
        pytest.param(int, ..., {"type": "integer", "format": "int64"}, id="a whole number"),
        pytest.param(bool, False, {"type": "boolean", "default": False}, id="a default that is false"),
        pytest.param(str | None, None, {"type": "string"}, id="optional"),
        pytest.param(Optional[tuple[str, ...]], None, {"type": "array", "items": {"type": "string"}}, id="an optional list"),  # noqa: UP045
        pytest.param(tuple[str, ...], (), {"type": "array", "items": {"type": "string"}}, id="an empty default"),
        pytest.param(dict[str, str], ..., {"type": "object", "additionalProperties": {"type": "string"}}, id="a map"),
        pytest.param(dict[str, Any], ..., {"type": "object", "x-kubernetes-preserve-unknown-fields": True}, id="a raw object"),
        pytest.param(Literal["a"], ..., {"type": "string", "enum": ["a"]}, id="a constant"),
        pytest.param(
            Colour,
            Colour.BLUE,
            {"description": "A colour.", "type": "string", "enum": ["Red", "Blue"], "default": "Blue"},
            id="enum",
        ),
        pytest.param(
            Annotated[str, Field(min_length=1, max_length=3, pattern="^a$")],
            ...,
            {"type": "string", "pattern": "^a$", "minLength": 1, "maxLength": 3},
            id="length limits of a string",
        ),
        pytest.param(
            Annotated[tuple[int, ...], Field(max_length=3)],
            ...,
            {"type": "array", "maxItems": 3, "items": {"type": "integer", "format": "int64"}},
            id="size limit of a list",
        ),
        pytest.param(
            Annotated[dict[str, str], Field(max_length=3)],
            ...,
            {"type": "object", "maxProperties": 3, "additionalProperties": {"type": "string"}},
            id="size limit of a map",
        ),
        pytest.param(
            Annotated[tuple[str, ...], Field(json_schema_extra={"x-kubernetes-list-type": "set"})],
            ...,
            {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "set"},
            id="an x-kubernetes extension",
        ),
        pytest.param(
            Open,
            ...,
            {
                "description": "Anything.",
                "type": "object",
                "required": ["name"],
                "properties": {"name": {"type": "string"}},
                "x-kubernetes-preserve-unknown-fields": True,
            },
            id="an object that preserves unknown fields",
        ),
    ],
)
def test_a_type_has_a_structural_schema(annotation: Any, default: Any, schema: dict[str, Any]) -> None:
    assert _field(annotation, default) == schema


def test_default_of_an_object_omits_the_defaults_of_its_fields() -> None:
    assert _field(Leaf, Leaf())["default"] == {}
    assert _field(Leaf, Leaf(size=3))["default"] == {"size": 3}


def test_a_model_without_fields_has_no_properties() -> None:
    """The API server drops the empty map, and Argo CD would keep the CRD OutOfSync."""

    class Empty(Model):
        """Nothing."""

    assert _field(Empty) == {"description": "Nothing.", "type": "object"}


def test_docstrings_are_descriptions_on_one_line() -> None:
    assert structural(Leaf)["properties"]["size"]["description"] == "Its size, in cm."


def test_cel_rule_becomes_a_crd_validation() -> None:
    assert structural(Leaf)["x-kubernetes-validations"] == [
        {"rule": "self.size > 0", "message": "must grow: raise it", "reason": "FieldValueInvalid", "fieldPath": ".size"}
    ]


def test_schema_shares_no_objects_between_fields() -> None:
    """A YAML writer would turn shared objects into aliases, which kubectl does not read."""

    class Twice(Model):
        one: Leaf
        other: Leaf

    places = structural(Twice)["properties"]
    assert places["one"]["x-kubernetes-validations"] is not places["other"]["x-kubernetes-validations"]
    assert "&" not in yaml.safe_dump(places)


class Endless(Model):
    """A model that contains itself."""

    inner: Endless | None = None


class Union(Model):
    """A model with a field of two types."""

    port: int | str


class Keyed(Model):
    """A model with a bound on the keys of a map."""

    labels: dict[Annotated[str, Field(min_length=1)], str]


@pytest.mark.parametrize(
    ("model", "says"),
    [
        pytest.param(Endless, "contains itself", id="recursion"),
        pytest.param(Union, r"Union\.port: a field has one type", id="two types"),
        pytest.param(Keyed, r"Keyed\.labels: a structural schema has no propertyNames", id="keys"),
    ],
)
def test_non_structural_type_is_refused_with_its_path(model: type[Model], says: str) -> None:
    with pytest.raises(NotStructural, match=says):
        structural(model)


@every_kind
def test_crd_has_its_names_its_category_and_one_version(kind: Kind) -> None:
    definition = crd(kind)
    spec = definition["spec"]
    assert definition["metadata"]["name"] == f"{spec['names']['plural']}.{spec['group']}"
    assert spec["scope"] == ("Namespaced" if kind.namespaced else "Cluster")
    assert spec["names"]["categories"] == ["copyhold"]
    assert [(one["name"], one["served"], one["storage"]) for one in spec["versions"]] == [(kind.version, True, True)]
    assert ("subresources" in spec["versions"][0]) == kind.status


@every_kind
def test_no_kind_has_a_field_called_items(kind: Kind) -> None:
    """An API server would treat such objects as lists (specs/apiserver.md, 27)."""
    assert "items" not in _schema(kind)["properties"]


@every_kind
def test_a_condition_is_one_field_in_managed_fields(kind: Kind) -> None:
    """Otherwise the conditions are most of a parent's managedFields, which the API server parses in each write."""
    for place, schema in _fields(_schema(kind)):
        if place == "status.conditions":
            assert (schema["x-kubernetes-list-type"], schema["items"]["x-kubernetes-map-type"]) == ("map", "atomic")


@every_kind
def test_every_field_has_a_description(kind: Kind) -> None:
    assert [place for place, schema in _fields(_schema(kind)) if not schema.get("description")] == ["metadata"]


@every_kind
def test_the_manifests_in_deploy_are_not_stale(kind: Kind) -> None:
    """Run `make crds` if this fails."""
    text = (MANIFESTS / place(kind)).read_text(encoding="utf-8")
    assert yaml.load(text, yaml.CSafeLoader) == crd(kind)


def test_no_manifest_in_deploy_is_left_over() -> None:
    there = {str(path.relative_to(MANIFESTS)) for path in MANIFESTS.rglob("*.*")}
    assert there == {place(kind) for kind in kinds(EVERY)}


def _schema(kind: Kind) -> dict[str, Any]:
    schema: dict[str, Any] = crd(kind)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    return schema


def _fields(schema: dict[str, Any], place: str = "") -> Iterator[tuple[str, dict[str, Any]]]:
    """Every field below a schema, with its path."""
    for name, field in schema.get("properties", {}).items():
        here = f"{place}.{name}" if place else name
        yield here, field
        yield from _fields(field, here)
    if "items" in schema:
        yield from _fields(schema["items"], f"{place}[]")
