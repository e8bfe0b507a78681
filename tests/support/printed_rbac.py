"""Runs `copyhold rbac` and reads its output."""

from pathlib import Path
from typing import NamedTuple

import orjson
from click.testing import CliRunner

from copyhold.apis.meta import Manifest, Ref
from copyhold.manager.cli.apply.rules.grants import role_of
from copyhold.manager.cli.commands import main
from copyhold.manager.dryrun.files import parse
from copyhold.policy.rbac.permissions import WATCH_LABEL
from copyhold.policy.rbac.prune_roles import is_prune_role
from tests.realserver.access import Access
from tests.support.rbac import in_force
from tests.support.stage import Stage


class Printed(NamedTuple):
    """The objects on standard output, and the text on standard error."""

    objects: list[Manifest]
    warnings: str

    @property
    def grants(self) -> set[str]:
        """Each rule as `NAMESPACE RESOURCE[NAMES] VERBS`. The namespace of a ClusterRoleBinding is `all`, and may be `watch`."""
        by_key = {Ref.of(each).key: each for each in self.objects}
        bound = [(key.namespace or "all", role_of(key, each)) for key, each in by_key.items() if "roleRef" in each]
        watched = [("watch", key) for key, each in by_key.items() if WATCH_LABEL in each["metadata"]["labels"]]
        return {
            f"{place} {(rule.get('resources') or rule['nonResourceURLs'])[0]}[{','.join(rule.get('resourceNames', ()))}] "
            f"{','.join(rule['verbs'])}"
            for place, role in (*bound, *watched)
            if not is_prune_role(role)  # it only repeats permissions
            for rule in by_key[role]["rules"]
        }


def printed_rbac(*words: str, given: list[Manifest] | None = None) -> Printed:
    """The result of a run that succeeds. `given` is its standard input. No output ever has a wildcard."""
    text = None if given is None else b"\n".join(map(orjson.dumps, given))
    result = CliRunner().invoke(main, ["--debug", "rbac", *words, *(["-f", "-"] if text else [])], text, catch_exceptions=False)
    assert result.exit_code == 0, result.output
    assert "*" not in result.stdout
    return Printed([manifest for _, manifest in parse("output", result.stdout) if manifest], result.stderr)


def follow_remedy(stage: Stage, server: Access, folder: Path, message: str, subject: Manifest) -> Printed:
    """Run the command that a message names for an object in the cluster, and apply the output."""
    name = message.partition("`copyhold rbac ")[2].partition("`")[0]
    assert name.endswith(f"/{Ref.of(subject).name}"), message
    return apply_printed(stage, printed_rbac(name, "--kubeconfig", str(server.kubeconfig(folder / "kubeconfig"))))


def apply_printed(stage: Stage, printed: Printed) -> Printed:
    """Apply the output. Its bindings are in force when this returns."""
    stored = [stage.api.apply(each, manager="kubectl").expect(200, 201).body for each in printed.objects]
    stage.made += stored
    in_force(stage.api, *(each for each in stored if "subjects" in each))
    return printed
