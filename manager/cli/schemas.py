"""The command `copyhold schemas`."""

import json
from pathlib import Path

import click

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.shared.exit_codes import failing_plainly


@click.command()
@click.argument("folder", metavar="DIR", type=click.Path(path_type=Path, file_okay=False))
@failing_plainly
def schemas(folder: Path) -> int:
    """Write the JSON schemas of Copyhold's kinds, for editors and kubeconform.

    Each kind gets the file DIR/GROUP/KIND_VERSION.json. The command needs no cluster.

    \b
    Example:
      copyhold schemas schemas
    """
    from copyhold.apis.json_schema import json_schema, schema_path
    from copyhold.apis.kind import EVERY, kinds

    for kind in kinds(EVERY):
        path = folder / schema_path(kind)
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(json.dumps(json_schema(kind), indent=2) + "\n", "utf-8")
        except OSError as error:
            raise Invalid(Reason.INVALID, f"{path}: cannot be written ({error.strerror}): choose another folder") from error
        click.echo(path)
    return 0
