"""The functions that `engine: gotemplate` adds. The YAML texts and UUIDs were compared with the output of Capsule v0.14.0."""

import os
from typing import Any

import pytest

from copyhold.manager.render import gogroup, gotexts
from copyhold.manager.render.gotemplate import capsule
from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.template import parse
from copyhold.manager.render.gotemplate.value import decoded

YAML = [
    (None, "null"),
    ([{}, [], True, 1, 1.5, 1e6], "- {}\n- []\n- true\n- 1\n- 1.5\n- 1e+06"),
    ({"b": {"c": 1}, "a": [{"k": [1], "l": {"m": 2}}]}, "a:\n    - k:\n        - 1\n      l:\n        m: 2\nb:\n    c: 1"),
    ([[1, 2], [3]], "- - 1\n  - 2\n- - 3"),
    (dict.fromkeys(["a10", "a2", "B", "a", "_", "a02"], 0), "_: 0\nB: 0\na: 0\na2: 0\na02: 0\na10: 0"),
    *((text, f'"{text}"') for text in ("", "123", "1e3", "0x1F", "yes", "null", "1:30", "2024-02-29", "2026-01-31T08:00:00Z")),
    *((text, f"'{text}'") for text in ("*", "a: b", "a #b", " a", "- a", "---", "{a}")),
    *((text, text) for text in ("system:masters", "2023-02-29", "10.0.0.0/8", "it's", "é", "word " * 30 + "end")),
    ("'a'", "'''a'''"),
    ("a\tb\x01😀", '"a\\tb\\x01\\U0001F600"'),
    ("a \nb", '"a \\nb"'),
    ({"a": "x\n\ny", "b": " x\n", "c": "x\n\n"}, "a: |-\n    x\n\n    y\nb: |4\n     x\nc: |+\n    x\n"),
    ({"k" * 129: [1]}, f"? {'k' * 129}\n:   - 1"),
]


def result(action: str, value: Any = None) -> str:
    """The output of one action, with the value as `.v`."""
    data = decoded({"v": value, "map": {"a": 1, "null": None, "x.y": 2}})
    return parse("t", f"{{{{ {action} }}}}", gogroup.FUNCTIONS).execute(data, missingkey="zero", random=os.urandom)


@pytest.mark.parametrize(("value", "text"), YAML)
def test_yaml_has_the_bytes_that_capsule_writes(value: Any, text: str) -> None:
    """The text can be the value of a ConfigMap, which a migration must not change."""
    assert result("toYAML .v", value) == text


@pytest.mark.parametrize(
    ("action", "text"),
    [
        ('deterministicUUID " solar " "db"', "7D94115E-F281-550C-A047-391E7A6AC746"),
        ('b64dec "/w==" | mustToYaml', "!!binary /w=="),
        ('repeat 5000 "1" | toYaml | len', "5000"),
        (r'fromYAML "a: yes\nb: 1000000\nc: 1e7\nd: true" | toYaml', 'a: "yes"\nb: 1000000\nc: 1e+07\nd: true'),
        ('list (semver "1.2.3") (toDate "2006" "2020") | toYaml', "- 1.2.3\n- 2020-01-01T00:00:00Z"),
        ('fromYaml ""', "map[]"),
        ('fromYamlArray "[yes, 10000000]"', "[true 1e+07]"),
        ('fromJsonArray "[1, {}]"', "[1 map[]]"),
        ('list (get .map "a") (.map | get "a") (get .absent "a")', "[1 1 ]"),
        ('list (hasKey .map "a") (.map | hasKey "b") (.absent | hasKey "a")', "[true false false]"),
        ("list (append (list 1) 2) (list 1 | append 2) (append (list 1) (list 2))", "[[1 2] [1 2] [1 [2]]]"),
        ('list (dig "a" "b" 0 .map) (dig "null" 0 .map) (dig "a" 0 .absent) (dig "x.y" 0 .map)', "[0 0 0 2]"),
        ('"a" | toUpper | base64Encode | base64Decode | toJSON', '"A"'),
        ("list (trunc 15 generateAgeKey.Identity) (trunc 4 generateAgeKey.Recipient)", "[AGE-SECRET-KEY- age1]"),
        ("generateAgeKey | toYaml | fromYaml | keys", "[identity recipient]"),
    ],
)
def test_a_function_gives_its_result(action: str, text: str) -> None:
    assert result(action) == text


@pytest.mark.parametrize(
    ("action", "message"),
    [
        ('fromYaml "a: ["', "of the YAML text"),
        ('mustFromYaml "[1]"', "expected a map"),
        ('fromYamlArray "a: 1"', "expected a list"),
        ('fromJsonArray "["', "error calling fromJsonArray"),
        ("get .map 1", "expected a string"),
        ('dig "a" .map', "a default and a map"),
        ('toYaml (set .map "self" .map)', "nested more than 100 levels"),
        (r'toYaml (repeat 1000000 "a\n")', "are allowed"),
    ],
)
def test_a_function_reports_its_error(action: str, message: str) -> None:
    """Capsule would continue with an empty value."""
    with pytest.raises(TemplateError, match=message):
        result(action)


OBJECTS = [
    {"metadata": {"name": "a"}, "n": 1},
    {"metadata": {"name": "b", "namespace": "x"}, "n": 2},
    {"metadata": {"name": "b", "namespace": "y"}, "n": 3},
]


@pytest.mark.parametrize(
    ("action", "text"),
    [
        ('list (getResourceByName "a" .v).n (.v | mustGetResourceByName "a").n', "[1 1]"),
        ('list (getResourceByNamespacedName "y" "b" .v).n (getResourceByNamespacedName "" "a" .v).n', "[3 1]"),
        ('list (getResourceByName "c" .v) (getResourceByName "a" .absent)', "[map[] map[]]"),
    ],
)
def test_an_object_is_found_by_its_name(action: str, text: str) -> None:
    assert result(action, OBJECTS) == text


@pytest.mark.parametrize(
    ("action", "message"),
    [
        ('getResourceByName "b" .v', "several objects"),
        ('mustGetResourceByName "c" .v', "no object has this name"),
        ('getResourceByName "a" .map', "expected a list"),
        ('getResourceByName "a" (list 1)', "item 0 of the list"),
    ],
)
def test_a_search_by_name_reports_its_error(action: str, message: str) -> None:
    with pytest.raises(TemplateError, match=message):
        result(action, OBJECTS)


def test_template_operator_keeps_the_functions_of_sprig() -> None:
    shared = capsule.FUNCTIONS.keys() & gotexts.ALL.keys()
    assert shared == {"get", "hasKey", "append", "dig"}
    assert all(gotexts.ALL[name] is not capsule.FUNCTIONS[name] for name in shared)
