"""Which names a selector or an item decides."""

import pytest

from copyhold.apis.intent import Group, Query
from copyhold.policy.plan.ownership.selected_names import is_selected

ALL = Query("", "v1", "Secret")
NAMED, RENAMED = Query("", "v1", "Secret", name="a"), Query("", "v1", "Secret", copy_name="a")
LITERAL, TEMPLATED = ({"metadata": {"name": name}} for name in ("a", "{{ item.metadata.name }}"))


@pytest.mark.parametrize(
    ("group", "is_copy", "expected"),
    [
        pytest.param(Group("", copies=(ALL,)), True, True, id="a selector"),
        pytest.param(Group("", copies=(NAMED,)), True, False, id="a named source"),
        pytest.param(Group("", copies=(RENAMED,)), True, False, id="a named copy"),
        pytest.param(Group("", copies=(ALL, NAMED)), True, False, id="a named source beside a selector"),
        pytest.param(Group("", copies=(ALL,), targets=(TEMPLATED,)), False, False, id="a target beside a selector"),
        pytest.param(Group("", template="text", context=(ALL,)), False, True, id="a selector in the context"),
        pytest.param(Group("", template="text", context=(NAMED,)), False, False, id="a name in the context"),
        pytest.param(Group("", targets=(LITERAL,), for_each=ALL), False, False, id="a literal name for an item"),
        pytest.param(Group("", targets=(TEMPLATED,), for_each=ALL), False, True, id="an expression for an item"),
        pytest.param(Group("", template="text", for_each=ALL), False, True, id="a template for an item"),
        pytest.param(Group("", copies=(ALL,), targets=(LITERAL,), for_each=ALL), True, True, id="a copy for an item"),
    ],
)
def test_a_name_is_fixed_only_if_the_group_states_it(group, is_copy, expected):
    assert is_selected(group, LITERAL, is_copy=is_copy) == expected
