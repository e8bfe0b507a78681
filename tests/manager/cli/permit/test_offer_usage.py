"""`copyhold permit offer` refuses wrong usage before it reads a cluster."""

import shlex

import pytest
from click.testing import CliRunner

from manager.cli.commands import main


@pytest.mark.parametrize(
    ("line", "remedy"),
    [
        ("edit -n shop", "--to, or with --auto"),
        ("edit -n shop --to devs", "--to needs --approvers"),
        ("edit -n shop -l a=b --auto oncall", "either with -n or with --selector"),
        ("edit -l '' --auto oncall", "--selector is empty"),
        ("edit -n shop --auto devs,", "a value is empty"),
        ("edit -n shop --auto user:", "lacks a name"),
        ("edit -n shop --auto '{{ request.username }}'", "template syntax"),
        ("'{{ request.name }}' -n shop --auto oncall", "template syntax"),
        ("edit -n shop --auto oncall --name Edit", "set --name"),
        ("edit -n shop --auto oncall --max-duration 4", "--max-duration"),
    ],
)
def test_wrong_usage_names_the_remedy(line, remedy):
    result = CliRunner().invoke(main, ["permit", "offer", *shlex.split(line)])
    assert result.exit_code == 2
    assert remedy in result.output
