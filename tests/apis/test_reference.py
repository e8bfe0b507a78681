"""The API reference is generated from the models, and is complete and current."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from copyhold.apis.crd import Schema, structural
from copyhold.apis.kind import EVERY, Kind, kinds
from copyhold.apis.reasons import Reason
from copyhold.apis.reference import pages

DOCS = Path(__file__).parents[2] / "docs"
PAGES = pages()
ROW = re.compile(r"^\| `(\S+)` \| (.*?) \| .*? \| .+ \|$", re.MULTILINE)

every_kind = pytest.mark.parametrize("kind", kinds(EVERY), ids=str)


def section(page: str, heading: str) -> str:
    """The text between a heading and the next one."""
    return re.split(rf"\n#+ {heading}\n", page)[1].split("\n##")[0]


def documented(page: str, heading: str, prefix: str = "") -> Iterator[str]:
    """The field paths that a reader finds in a section, following the links to shared types."""
    for path, type_ in ROW.findall(section(page, heading)):
        yield prefix + path
        if link := re.search(r"\[(\w+)\]", type_):
            yield from documented(page, link[1], f"{prefix}{path}.")


def served(schema: Schema, prefix: str = "") -> Iterator[str]:
    """The field paths of a CRD schema, without markers for lists and maps."""
    for name, field in schema.get("properties", {}).items():
        yield prefix + name
        yield from served(field, f"{prefix}{name}.")
    for key in ("items", "additionalProperties"):
        if key in schema:
            yield from served(schema[key], prefix)


def test_the_pages_are_current() -> None:
    """Run `make docs` if this fails."""
    assert {page.name: page.read_text() for page in (DOCS / "reference/api").iterdir()} == PAGES, "run make docs"


@every_kind
def test_every_field_of_a_crd_is_documented_once(kind: Kind) -> None:
    paths = [re.sub(r"\[\]|\.\*", "", path) for path in documented(PAGES[f"{kind.group}.md"], kind.kind)]
    assert paths == list(served(structural(kind.model)))


@every_kind
def test_every_kind_has_a_valid_example(kind: Kind) -> None:
    example = yaml.safe_load(section(PAGES[f"{kind.group}.md"], kind.kind).split("```")[1].removeprefix("yaml"))
    kind.parse(example)
    assert (example["apiVersion"], example["kind"]) == (kind.api_version, kind.kind)


@pytest.mark.parametrize("name", PAGES)
def test_the_contents_link_to_every_section(name: str) -> None:
    """GitHub and MkDocs number repeated headings differently, so each heading must be unique."""
    headings = [heading.lower() for heading in re.findall(r"^##+ (\w+)$", PAGES[name], re.MULTILINE)]
    assert re.findall(r"\(#(\w+)\)", PAGES[name].split("\n## ")[0]) == headings
    assert len(headings) == len(set(headings))


@pytest.mark.parametrize("name", PAGES)
def test_every_row_has_four_cells(name: str) -> None:
    assert {line.replace("\\|", "").count("|") for line in PAGES[name].splitlines() if line.startswith("|")} == {5}


def test_every_reason_is_explained() -> None:
    text = (DOCS / "guides/troubleshooting.md").read_text()
    assert [reason for reason in Reason if f"`{reason}`" not in text] == []
