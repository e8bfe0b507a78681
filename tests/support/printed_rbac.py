"""Runs `copyhold rbac` and reads its output."""

from typing import NamedTuple

import orjson
from click.testing import CliRunner

from apis.meta import Manifest
from manager.cli.commands import main
from manager.dryrun.files import parse


class Printed(NamedTuple):
    """The objects on standard output, and the text on standard error."""

    objects: list[Manifest]
    warnings: str

    @property
    def grants(self) -> set[str]:
        """Each rule as `NAMESPACE RESOURCE[NAMES] VERBS`. The namespace of a ClusterRole is `all`, or `watch`."""
        return {
            f"{'watch' if role['metadata']['name'].endswith(':watch') else role['metadata'].get('namespace', 'all')} "
            f"{(rule.get('resources') or rule['nonResourceURLs'])[0]}[{','.join(rule.get('resourceNames', ()))}] "
            f"{','.join(rule['verbs'])}"
            for role in self.objects
            for rule in role.get("rules", ())
        }


def printed_rbac(*words: str, given: list[Manifest] | None = None) -> Printed:
    """The result of a run that succeeds. `given` is its standard input. No output ever has a wildcard."""
    text = None if given is None else b"\n".join(map(orjson.dumps, given))
    result = CliRunner().invoke(main, ["--debug", "rbac", *words, *(["-f", "-"] if text else [])], text, catch_exceptions=False)
    assert result.exit_code == 0, result.output
    assert "*" not in result.stdout
    return Printed([manifest for _, manifest in parse("output", result.stdout) if manifest], result.stderr)
