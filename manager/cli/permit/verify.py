"""`copyhold permit verify` and `export`: verify a permit's audit trail, with or without a cluster."""

import click

from apis.copyhold.duration import extended_seconds
from manager.cli.common import in_loop, put, say
from manager.cli.permit.options import (
    DONE,
    FAILED,
    Access,
    as_json,
    everywhere_option,
    keys_namespace_option,
    length,
    permit_command,
)


@click.command()
@click.argument("permit", metavar="NAME|FILE")
@click.option("--keys", metavar="FILE", help="The public keys: the ConfigMap, or an export. Default: those in the cluster.")
@click.option("--known", default="", metavar="HASH", help="A hash that an Event or the log names: it must be in the trail.")
@keys_namespace_option
@permit_command
def verify(access: Access, permit: str, keys: str | None, known: str, keys_namespace: str) -> int:
    """Check that every step of a permit was signed by the manager, and that nothing was changed, left out or put in between.

    A FILE is what `export` or `kubectl get -o json` has written; a word with a slash, and one that is a file here, means a file.
    `-` is standard input. In JSON lines, every line is checked, and one bad line fails the whole file.

    With --keys it is checked without a cluster; keys that an export holds are only used when it is named there, because whoever
    makes up a permit can make up keys.
    """
    from manager.cli.permit import client
    from manager.cli.permit import export as exports
    from manager.cli.permit.trail import verdict, verdict_of_lines

    async def work() -> int:
        archive = exports.read_archive(permit) if exports.is_file(permit) else None
        lines = archive.lines if archive else ()
        found = exports.permit_in(archive.objects, permit) if archive and not lines else None
        public = None
        if keys:  # standard input can be read only once
            public = exports.keys_in(archive.objects if archive and keys == permit else exports.read(keys), keys)
        if public is None or archive is None:
            async with access.connect() as connection:
                if archive is None:
                    found = await client.fetch(connection, permit)
                if public is None:
                    source = exports.keys_place(keys_namespace)
                    public = exports.keys_in([await exports.read_public_keys(connection.cluster, keys_namespace)], source)
        said = verdict_of_lines(lines, public, known=known) if found is None else verdict(found, public, known=known)
        put(said.lines)
        if said.broken:
            say(f"copyhold: {permit}: {said.broken}" if lines else f"copyhold: ResourcePermit {said.broken}")
        return FAILED if said.broken else DONE

    return in_loop(work())


@click.command()
@click.argument("name", required=False)
@everywhere_option
@click.option(
    "--since",
    type=length,
    metavar="DURATION",
    help="Only permits that had a transition in this time, such as 30d, or that still grant access.",
)
@keys_namespace_option
@permit_command
def export(access: Access, name: str | None, keys_namespace: str, everywhere: bool = False, since: str | None = None) -> int:
    """Print permits with the public keys, for an archive. `verify FILE --keys FILE` checks the output without a cluster.

    With NAME, the output is one JSON document. Without it, the output is JSON lines: one such document for each permit.
    """
    from manager.cli.permit import client
    from manager.cli.permit.export import read_public_keys
    from manager.permits.export import bundle
    from manager.permits.status import is_recent

    if name is not None and (everywhere or since):
        raise click.UsageError("-A and --since select several permits: leave out NAME")

    async def work() -> int:
        async with access.connect() as connection:
            if name is not None:
                permits = [await client.fetch(connection, name)]
            else:
                permits = await client.list_permits(connection, everywhere=everywhere)
            if since:
                permits = [each for each in permits if is_recent(each, extended_seconds(since), connection.now())]
            if not permits:
                say("no permits to export" if everywhere else f"no permits to export in namespace {connection.namespace}")
                return DONE
            # Read after the permits, so that a key that was rotated in meanwhile is included.
            keys = await read_public_keys(connection.cluster, keys_namespace)
            for each in permits:
                click.echo(as_json(bundle(each, keys), indent=None if name is None else 2))
            return DONE

    return in_loop(work())
