"""docs/reference/copies.md lists exactly the rules that the code applies."""

from copyhold.policy.copies import IN_EVERY_NAMESPACE, RULES, CopyRule
from tests.docs.pages import DOCS, table

PAGE = (DOCS / "reference/copies.md").read_text()


def code(words: tuple[str, ...]) -> str:
    """A list of names as the page writes it."""
    return ", ".join(f"`{word}`" for word in words)


def row(rule: CopyRule) -> list[str]:
    """The cells that the page must have for a rule."""
    kinds = ", ".join(kind.partition(".")[0] for kind in rule.kinds) or "all kinds"
    fields = f"entries named {code(rule.entries)} in {code(rule.fields)}" if rule.entries else code(rule.fields)
    return [
        rule.title,
        kinds + (f", if {rule.when.text}" if rule.when else ""),
        code(rule.keys) or "none",
        (fields or "none") + (" (sticky)" if rule.sticky else ""),
    ]


def test_the_table_has_one_row_for_each_rule() -> None:
    assert table(PAGE, "Rule") == [row(rule) for rule in RULES]


def test_the_page_names_the_objects_that_a_query_for_a_whole_kind_skips() -> None:
    assert [name for kind, name in IN_EVERY_NAMESPACE if f"{kind} `{name}`" not in PAGE] == []
