"""A template that renders, but probably not what its author meant, keeps its result and gives a warning."""

from typing import Any

import pytest

from copyhold.manager.render import template_warnings
from copyhold.manager.render.group import BatchVariables, compile_group, render_job
from copyhold.manager.render.template_warnings import Warnings
from tests.support.manager.render_group import LIMITS, config, group

HEAD = "apiVersion: v1\nkind: ConfigMap\ndata:\n  a: "
TEMPLATE = "spec.resources[0].template"


def warnings_of(**parts: Any) -> list[tuple[str, str]]:
    """The warnings of a group whose `params.v` is 10Gi."""
    warnings = Warnings()
    job = {"variables": {"params": 0}, "copies": []}
    render_job(compile_group(group(**parts)), job, BatchVariables([{"v": "10Gi"}], ""), LIMITS, warnings)
    return list(warnings.found)


@pytest.mark.parametrize(
    ("parts", "place"),
    [
        ({"template": HEAD + "{{ params.v | int }}"}, f"{TEMPLATE}, line 4"),
        ({"template": HEAD + "{{ '10Gi' | float }}"}, f"{TEMPLATE}, line 4"),
        ({"template": "\n{% if params.v | int(base=8) > 5 %}{% endif %}"}, f"{TEMPLATE}, line 2"),
        (
            {"template": "{% macro m() %}\n{{ [params.v] | map('int') | sum }}{% endmacro %}\n{% set x = m() %}"},
            f"{TEMPLATE}, line 2",
        ),
        ({"targets": [config(a="{{ params.v | int }}")]}, "spec.resources[0].targets[0].data.a, line 1"),
        ({"targets": [config(a="{{ [params.v] | map('float') }}")]}, "spec.resources[0].targets[0].data.a"),
        ({"labels": {"a": "x{{ params.v | int }}"}}, "spec.resources[0].additionalMetadata.labels.a, line 1"),
    ],
)
def test_a_zero_for_a_value_that_is_not_a_number_is_reported(parts: dict[str, Any], place: str) -> None:
    ((where, message),) = warnings_of(**parts)
    assert where == place
    assert "returned 0 for a value that is not a number" in message


@pytest.mark.parametrize("expression", ["params.v | int(0)", "params.v | float(default=1)", "'0' | int", "params.v[:2] | int"])
def test_a_number_or_an_explicit_default_gives_no_warning(expression: str) -> None:
    assert warnings_of(template=f"{HEAD}{{{{ {expression} }}}}") == []


@pytest.mark.parametrize(
    ("scalar", "warns"),
    [
        ("http://db:<json>/x", True),
        ("'<json>'", True),
        ('"size <json>"', True),
        ("|-\n    url=http://db:<json>", True),
        ("|-\n    <json>.example.com", True),
        ("<json>", False),
        ("[<json>]", False),
        ("'{\"size\": <json>}'", False),
        ('|-\n    {"size":<json>}\n    SIZE=<json>', False),
        ("--sizes={{ [params.v] | tojson }}", False),
        ('echo "{{ params.v }}"', False),
    ],
)
def test_quotes_of_tojson_inside_a_string_are_reported(scalar: str, *, warns: bool) -> None:
    """Earlier releases advised `tojson` for every value."""
    place = f"{TEMPLATE}, line {5 if scalar[0] == '|' else 4} of the rendered text"
    found = warnings_of(template=HEAD + scalar.replace("<json>", "{{ params.v | tojson }}"))
    assert found == [(place, template_warnings.QUOTED)] * warns


@pytest.mark.parametrize(
    ("value", "warns"),
    [
        ("[{{ list | join(', ') }}]", True),
        ("[{a: b}, {{ ','.join(list) | lower }}]", True),
        ("[{{ params.v[:0].split() | join(', ') }}]", True),
        ("""["{{ list | join('", "') }}"]""", True),
        ("{{ list | tojson }}", False),
        ("""["{{ list | join(', ') }}"]""", False),
        ("[{{ list | map('tojson') | join(', ') }}]", False),
        ("[--sizes={{ list | join(',') }}]", False),
        ("[{a: {{ list | join(',') }} }]", False),
        ("\n  - {{ list | join(',') }}", False),
        ("[{{ params.v }}]", False),
    ],
)
def test_a_joined_list_that_stays_one_item_is_reported(value: str, *, warns: bool) -> None:
    found = warnings_of(template="{% set list = [params.v, params.v] %}" + HEAD + value)
    assert found == [(f"{TEMPLATE}, line 4 of the rendered text", template_warnings.ONE_ITEM)] * warns
