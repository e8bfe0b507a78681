"""`copyhold permit offer` without a cluster: wrong usage, and the export."""

import shlex

import pytest
import yaml
from click.testing import CliRunner

from copyhold.manager.cli.commands import main


@pytest.fixture(autouse=True)
def _no_kubeconfig(monkeypatch, tmp_path):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "absent"))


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
        ("edit -n shop- --auto oncall", "removes a namespace"),
        ("edit -n shop --auto oncall --local", "add --export"),
        ("edit -l a=b --auto oncall --cluster-wide", "a selector cannot limit"),
        ("edit -n shop --auto oncall --cluster-wide --fail-safe", "choose one of them"),
    ],
)
def test_wrong_usage_names_the_remedy(line, remedy):
    result = CliRunner().invoke(main, ["permit", "offer", *shlex.split(line)])
    assert result.exit_code == 2
    assert remedy in result.output


@pytest.mark.e2e
def test_an_export_needs_no_cluster():
    line = "permit offer edit --to devs --approvers sre --export -n"
    result = CliRunner().invoke(main, [*line.split(), "shop"])
    assert (result.exit_code, "no cluster is read" in result.stderr) == (0, True)
    kinds = [each["kind"] for each in yaml.safe_load_all(result.stdout)]
    assert kinds[-3:] == ["ServiceAccount", "GlobalResourcePermitTemplate", "GlobalTenantResource"]
    result = CliRunner().invoke(main, [*line.split(), "kube-system"])
    assert (result.exit_code, result.stdout, "no request in namespace kube-system can work" in result.stderr) == (1, "", True)
