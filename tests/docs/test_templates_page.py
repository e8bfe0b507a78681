"""The reference of Jinja2 templates lists every variable, filter, function and test, and each example gives its result."""

import json
import re

import pytest

from copyhold.manager.render import functions, group, jinja
from copyhold.manager.render.taint import taint
from tests.docs.pages import DOCS, table

TEXT = (DOCS / "reference/templates.md").read_text()
ROWS = [row for head in ("Variable", "Example", "Filter", "Function", "Test") for row in table(TEXT, head)]
VARIABLES = {
    **functions.GLOBALS,
    **functions.RANDOM,
    "tenant": {
        "metadata": {"name": "solar", "labels": {"plan": "gold"}},
        "spec": {"owners": [{"kind": "User", "name": "alice"}, {"kind": "Group", "name": "sre"}]},
    },
    "namespace": {"metadata": {"labels": {"kubernetes.io/metadata.name": "solar-dev", "example.com/stage": "dev"}}},
    "parent": {"metadata": {"name": "baseline"}},
    "context": {"settings": [{"data": {"level": "info"}}], "missing": []},
    "item": {"metadata": {"name": "web"}},
    "params": {"user": "alice"},
    "request": {"username": "alice"},
    "now": "2030-01-31T12:00:00Z",
}


def code(cell: str) -> str:
    """The text of a cell that consists of one code span."""
    return cell.strip("`").replace("\\|", "|")


@pytest.mark.parametrize(("example", "result"), [(code(row[-2]), code(row[-1])) for row in ROWS])
def test_an_example_gives_its_result(example: str, result: str) -> None:
    written = jinja.compile_template(f"{{{{ ({example}) | tojson }}}}").value(VARIABLES)
    assert json.loads(str(written)) == json.loads(result)


@pytest.mark.parametrize(
    ("head", "names"),
    [
        ("Variable", group.KNOWN | {"now"}),
        ("Filter", functions.FILTERS),
        ("Function", functions.GLOBALS | functions.RANDOM),
        ("Test", jinja.VALUES.tests),
    ],
)
def test_the_tables_list_exactly_what_exists(head: str, names: set[str]) -> None:
    assert {name for row in table(TEXT, head) for name in re.findall(r"`(.+?)`", row[0])} == set(names)


def test_the_translations_of_go_templates_render() -> None:
    """They are rendered as in `template`, with untrusted values."""
    variables = VARIABLES | {name: taint(VARIABLES[name]) for name in group.FOREIGN}
    sources = [code(row[1]) for row in table(TEXT, "Go template, as in Helm and Capsule")]
    owners = json.dumps(VARIABLES["tenant"]["spec"], separators=(",", ":"))
    rendered = [jinja.compile_template(source, text=True).value(variables) for source in sources]
    assert rendered == ["solar", "dev", "info", '"alice"', owners, "alice-db", "yes", "alicesre"]
