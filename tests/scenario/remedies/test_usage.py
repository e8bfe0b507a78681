"""A command line is accepted after the change that its usage error advises."""

from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main

FAMILY = "--family stakater-v1"
UID = "5c1f0f6e-7d0b-4a55-9c58-2f6f4f3b8a11"
HAND_OVER = "import capsule --service-account platform/replicator"


@pytest.mark.parametrize(
    ("wrong", "advice", "right"),
    [
        ("uninstall", "--keep-parents, --orphan or --remove", "uninstall --keep-parents"),
        ("uninstall --hand-over", "add --family", f"uninstall --hand-over {FAMILY}"),
        (f"uninstall --hand-over {FAMILY} --stop copyhold", "leave it out", f"uninstall --hand-over {FAMILY}"),
        ("uninstall --remove --keep-permits", "leave out --keep-permits", "uninstall --remove"),
        ("uninstall --keep-parents --crds", "leave out --crds", "uninstall --keep-parents"),
        (f"uninstall --orphan --crds {FAMILY}", "leave out --crds", f"uninstall --orphan {FAMILY}"),
        (f"uninstall --hand-over --crds {FAMILY}", "leave out --crds", f"uninstall --hand-over {FAMILY}"),
        ("release", "exactly one of KIND NAME, --all and --parent", "release configmap settings"),
        ("release configmap settings --all", "exactly one of KIND NAME, --all and --parent", "release --all"),
        (f"release --all --parent {UID}", "exactly one of KIND NAME, --all and --parent", f"release --parent {UID}"),
        ("release configmap", "write KIND NAME or KIND/NAME", "release configmap/settings"),
        ("release --all --delete", "--delete works only with --parent", f"release --parent {UID} --delete"),
        ("release --all --force", "leave it out", "release --all"),
        ("rbac", "`copyhold rbac gtr/baseline`", "rbac gtr/baseline"),
        ("permit list --as-group sre", "add --as", "permit list --as-group sre --as alice"),
        (f"{HAND_OVER} --hand-over gtr/a --rbac", "print them with --rbac-only", f"{HAND_OVER} gtr/a --rbac-only"),
    ],
)
def test_the_corrected_command_reads_its_kubeconfig(tmp_path: Path, wrong: str, advice: str, right: str) -> None:
    """The kubeconfig is empty, so the command ends there."""
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text("{apiVersion: v1, kind: Config, current-context: absent}")

    def run(line: str) -> Result:
        return CliRunner().invoke(main, [*line.split(), "--kubeconfig", str(kubeconfig)])

    before, after = run(wrong), run(right)
    assert (before.exit_code, advice in before.output) == (2, True), before.output
    assert (after.exit_code, "absent" in after.output) == (1, True), after.output
