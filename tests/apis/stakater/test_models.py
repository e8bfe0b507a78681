"""What the models of the published kinds refuse, in which words, and what they let pass as the original does."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from apis.kind import Kind, Parent, find
from apis.meta import Manifest, split_api_version
from apis.problems import Invalid
from apis.stakater.v2template import Mode
from apis.stakater.value import text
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
    """What is made of an object: its intent where it is a parent, else the model."""
    kind = kind_of(manifest)
    return Parent(kind, manifest).intent() if kind.lower else kind.parse(manifest)


@pytest.mark.parametrize("mistake", MISTAKES, ids=lambda mistake: mistake.id)
def test_a_mistake_is_named_with_object_field_and_remedy(mistake: Mistake) -> None:
    """The message begins with the object, then the path as in YAML, then what to do."""
    with pytest.raises(Invalid) as caught:
        judged(mistake.manifest)
    title, _, said = str(caught.value).partition(": ")
    assert title == kind_of(mistake.manifest).title(mistake.manifest)
    assert said.startswith(f"{mistake.field}: ")
    assert mistake.says in said
    assert "; " not in said, "one mistake is one error"


@pytest.mark.parametrize("manifest", PUBLISHED, ids=lambda manifest: f"{manifest['apiVersion']} {manifest['metadata']['name']}")
def test_a_published_manifest_is_read_whole(manifest: Manifest) -> None:
    """Every field of it is a field of the model: what is written out again is what was read."""
    parsed = kind_of(manifest).parse(manifest).model_dump(mode="json", by_alias=True, exclude_unset=True)
    assert parsed == {part: value for part, value in manifest.items() if part in parsed}
    assert parsed.keys() == manifest.keys() - {"apiVersion", "kind", "metadata"}


@pytest.mark.e2e
@pytest.mark.parametrize("manifest", PUBLISHED, ids=lambda manifest: f"{manifest['apiVersion']} {manifest['metadata']['name']}")
@given(extra=st.dictionaries(st.from_regex(r"\Aunheard[A-Z]{1,3}\Z"), JSON, min_size=1, max_size=2))
def test_what_a_server_would_prune_means_nothing(manifest: Manifest, extra: Manifest) -> None:
    """An unknown field, on top or below: the object is the same without it."""
    inside = {part: _with(value, extra) for part, value in manifest.items()}
    assert judged(inside | extra) == judged(manifest)


def _with(value: Any, extra: Manifest) -> Any:
    """The same value with these fields in every object that is a model's."""
    if isinstance(value, list):
        return [_with(each, extra) for each in value]
    if not isinstance(value, dict) or "metadata" in value:
        return value  # an embedded manifest keeps all of its fields
    return {key: each if key in ("matchLabels", "metadata") else _with(each, extra) for key, each in value.items()} | (
        {} if "name" in value and "uid" in value else extra
    )


def test_parameters_beside_the_spec_are_not_given() -> None:
    """As the documents of the legacy group put them (L2): the Template's own values are used."""
    for make in (instance, cluster_instance):
        assert judged(make() | {"parameters": [{"name": "A", "value": "1"}]}) == judged(make())


def test_a_manifest_keeps_its_nulls() -> None:
    """They say which fields are to go."""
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
def test_a_value_without_quotes_is_the_text_that_was_written(value: Any, says: str | None) -> None:
    """Templates see text, and `true` is not `True`."""
    assert text(value) == says


@pytest.mark.parametrize("value", ["3", 3, 1.5, True, ""], ids=repr)
def test_a_declared_value_keeps_its_type(value: Any) -> None:
    """A boolean is no number, and a number no text."""
    (parameter,) = judged(v2_template(parameters=[{"name": "a", "value": value}])).spec.parameters
    assert (parameter.value, type(parameter.value)) == (value, type(value))


@pytest.mark.parametrize(
    ("spec", "mode"),
    [
        pytest.param({}, Mode.OFF, id="nothing said"),
        pytest.param({"sync": {}}, Mode.OFF, id="no mode said"),
        pytest.param({"sync": {"mode": "strict"}}, Mode.STRICT, id="strict"),
    ],
)
def test_drift_is_left_alone_unless_a_template_says_otherwise(spec: Manifest, mode: Mode) -> None:
    """The default mode is off."""
    assert judged(v2_template(**spec)).spec.mode is mode


def test_a_message_never_shows_a_value() -> None:
    """A parameter may hold a password."""
    wrong = v2_instance({"name": "a", "value": ["hunter2"]}, {"name": "b", "value": "hunter2", "defaultValue": "hunter2"})
    assert wrong["apiVersion"] == V2
    with pytest.raises(Invalid) as caught:
        judged(wrong)
    assert "hunter2" not in str(caught.value)
