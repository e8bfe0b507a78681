"""The changes that a later preview adds to the reviewed one."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Manifest
from copyhold.manager.permits.snapshot.compare import describe_growth


def row(verb: str, *paths: str, name: str = "a", taken: tuple[str, ...] = ()) -> Manifest:
    """A row of a preview."""
    found: Manifest = {"version": "v1", "kind": "ConfigMap", "namespace": "solar", "name": name, "verb": verb}
    return found | ({"paths": list(paths)} if paths else {}) | ({"taken": list(taken)} if taken else {})


@pytest.mark.parametrize(
    ("before", "after", "words"),
    [
        pytest.param(row("Create"), row("Create"), "", id="still absent"),
        pytest.param(
            row("Create"), row("Adopt", ".data.x"), "ConfigMap solar/a: did not exist, and exists now", id="adopted now"
        ),
        pytest.param(row("Create"), row("Patch"), "", id="a leftover target that needs no change"),
        pytest.param(
            row("Create"),
            row("Patch", ".data.x"),
            "ConfigMap solar/a: changes .data.x, too",
            id="created by another permit with other data",
        ),
        pytest.param(row("Adopt", ".data.x"), row("Create"), "", id="deleted since the preview"),
        pytest.param(row("Adopt", ".data.x", ".data.y"), row("Adopt", ".data.y"), "", id="fewer changes"),
        pytest.param(
            row("Adopt", ".data.x"),
            row("Adopt", ".data.x", ".data.y"),
            "ConfigMap solar/a: changes .data.y, too",
            id="more changes",
        ),
        pytest.param(
            row("Adopt", ".data.x"),
            row("Adopt", ".data.x", taken=(".data.x",)),
            "ConfigMap solar/a: overwrites .data.x, too",
            id="a field is newly taken by force",
        ),
        pytest.param(row("Create"), row("Conflict"), "ConfigMap solar/a: has a conflict now", id="a new conflict"),
        pytest.param(row("Conflict"), row("Conflict"), "", id="an old conflict"),
        pytest.param(row("Create"), row("Forbidden"), "", id="a lost permission is not a new change"),
        pytest.param(row("Skip"), row("Adopt", ".data.x"), "", id="a reviewed condition is now true"),
        pytest.param(
            row("Create", name="b"), row("Create"), "ConfigMap solar/a: was not in the preview", id="not in the preview"
        ),
    ],
)
def test_only_changes_beyond_the_reviewed_preview_count(before: Manifest, after: Manifest, words: str) -> None:
    assert describe_growth([before], [after]) == words


ROWS = st.lists(
    st.builds(
        row,
        st.sampled_from(["Create", "Adopt", "Patch", "Skip", "Conflict", "Forbidden"]),
        st.sampled_from([".data.x", ".data.y"]),
        name=st.sampled_from("abc"),
    ),
    unique_by=lambda each: each["name"],
)


@given(ROWS)
def test_equal_previews_in_any_order_have_no_additions(found: list[Manifest]) -> None:
    assert describe_growth(found, list(reversed(found))) == ""
