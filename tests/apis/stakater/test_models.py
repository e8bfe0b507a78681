"""The models of Template Operator's kinds accept what it accepts, and explain what they refuse."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.kind import Kind, Parent, find
from copyhold.apis.meta import Manifest, split_api_version
from copyhold.apis.problems import Invalid
from copyhold.apis.stakater.v2template import Mode
from copyhold.apis.stakater.value import text
from tests.apis.mistakes import Mistake
from tests.apis.stakater.mistakes import MISTAKES
from tests.apis.stakater.objects import PUBLISHED, V2, cluster_instance, instance, template, v2_instance, v2_template
from tests.apis.strategies import JSON


def kind_of(manifest: Manifest) -> Kind:
    """The kind that a manifest names."""
    kind = find(split_api_version(manifest["apiVersion"])[0], manifest["kind"])
    assert kind is not None
    return kind


def judged(manifest: Manifest) -> Any:
    """The intent of a parent, or the model of any other object."""
    kind = kind_of(manifest)
    return Parent(kind, manifest).intent() if kind.lower else kind.parse(manifest)


@pytest.mark.parametrize("mistake", MISTAKES, ids=lambda mistake: mistake.id)
def test_a_mistake_is_named_with_object_field_and_remedy(mistake: Mistake) -> None:
    with pytest.raises(Invalid) as caught:
        judged(mistake.manifest)
    title, _, said = str(caught.value).partition(": ")
    assert title == kind_of(mistake.manifest).title(mistake.manifest)
    assert said.startswith(f"{mistake.field}: ")
    assert mistake.says in said
    assert "; " not in said, "one mistake must cause exactly one error"


@pytest.mark.parametrize("manifest", PUBLISHED, ids=lambda manifest: f"{manifest['apiVersion']} {manifest['metadata']['name']}")
def test_published_manifest_round_trips(manifest: Manifest) -> None:
    parsed = kind_of(manifest).parse(manifest).model_dump(mode="json", by_alias=True, exclude_unset=True)
    assert parsed == {part: value for part, value in manifest.items() if part in parsed}
    assert parsed.keys() == manifest.keys() - {"apiVersion", "kind", "metadata"}


@pytest.mark.e2e
@pytest.mark.parametrize("manifest", PUBLISHED, ids=lambda manifest: f"{manifest['apiVersion']} {manifest['metadata']['name']}")
@given(extra=st.dictionaries(st.from_regex(r"\Aunheard[A-Z]{1,3}\Z"), JSON, min_size=1, max_size=2))
def test_unknown_fields_are_ignored(manifest: Manifest, extra: Manifest) -> None:
    inside = {part: _with(value, extra) for part, value in manifest.items()}
    assert judged(inside | extra) == judged(manifest)


def _with(value: Any, extra: Manifest) -> Any:
    """The same value with these fields added to every object that a model describes."""
    if isinstance(value, list):
        return [_with(each, extra) for each in value]
    if not isinstance(value, dict) or "metadata" in value:
        return value  # an embedded manifest keeps all of its fields
    return {key: each if key in ("matchLabels", "metadata") else _with(each, extra) for key, each in value.items()} | (
        {} if "name" in value and "uid" in value else extra
    )


def test_parameters_outside_the_spec_are_ignored() -> None:
    """The documentation of the legacy group shows them there."""
    for make in (instance, cluster_instance):
        assert judged(make() | {"parameters": [{"name": "A", "value": "1"}]}) == judged(make())


def test_a_manifest_keeps_its_nulls() -> None:
    """A null removes a field from the target."""
    manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": {"securityContext": None}}
    assert judged(template(resources={"manifests": [manifest]})).resources.manifests == (manifest,)


@pytest.mark.parametrize(
    ("value", "says"),
    [
        pytest.param("03", "03", id="text as it is"),
        pytest.param("", "", id="empty text"),
        pytest.param(3, "3", id="a whole number"),
        pytest.param(-1.5, "-1.5", id="a number"),
        pytest.param(2.0, "2", id="a number without a fraction"),
        pytest.param(1e30, "1e+30", id="a number with an exponent"),
        pytest.param(True, "true", id="true"),
        pytest.param(False, "false", id="false"),
        pytest.param(None, None, id="nothing"),
    ],
)
def test_unquoted_value_becomes_the_text_that_was_written(value: Any, says: str | None) -> None:
    assert text(value) == says


@pytest.mark.parametrize("value", ["3", 3, 1.5, True, ""], ids=repr)
def test_a_declared_value_keeps_its_type(value: Any) -> None:
    (parameter,) = judged(v2_template(parameters=[{"name": "a", "value": value}])).spec.parameters
    assert (parameter.value, type(parameter.value)) == (value, type(value))


@pytest.mark.parametrize(
    ("spec", "mode"),
    [
        pytest.param({}, Mode.OFF, id="no sync field"),
        pytest.param({"sync": {}}, Mode.OFF, id="no mode field"),
        pytest.param({"sync": {"mode": "strict"}}, Mode.STRICT, id="strict"),
    ],
)
def test_sync_mode_is_off_by_default(spec: Manifest, mode: Mode) -> None:
    assert judged(v2_template(**spec)).spec.mode is mode


def test_a_message_never_shows_a_value() -> None:
    """A parameter may contain a password."""
    wrong = v2_instance({"name": "a", "value": ["hunter2"]}, {"name": "b", "value": "hunter2", "defaultValue": "hunter2"})
    assert wrong["apiVersion"] == V2
    with pytest.raises(Invalid) as caught:
        judged(wrong)
    assert "hunter2" not in str(caught.value)
