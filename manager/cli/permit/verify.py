"""`copyhold permit verify` and `export`: verify a permit's audit trail, with or without a cluster."""

from contextlib import ExitStack

import click

from copyhold.manager.cli.permit.options import (
    DONE,
    FAILED,
    Access,
    Named,
    as_json,
    everywhere_option,
    keys_namespace_option,
    length,
    permit_command,
)
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.options import FILE
from copyhold.manager.cli.shared.terminal import put, say, say_warning


@click.command(cls=Named)
@click.argument("permit", type=FILE, metavar="NAME|FILE")
@click.option(
    "--keys",
    type=FILE,
    metavar="FILE",
    multiple=True,
    help="A file with the public keys: their ConfigMap, or an export. Can be repeated. Default: the keys in the cluster.",
)
@click.option(
    "--known", default="", metavar="HASH", help="A hash from an Event or from the log, which the audit trail must contain."
)
@keys_namespace_option
@permit_command
def verify(access: Access, permit: str, keys: tuple[str, ...], known: str, keys_namespace: str) -> int:
    """Verify that a permit's audit trail is signed by Copyhold, complete and unchanged.

    FILE is the output of `export` or of `kubectl get -o json`, or - for standard input. An argument that contains a slash or
    names an existing file is read as a file. In JSON Lines, every line is checked, and one bad line fails the whole file.

    With a FILE and --keys, no cluster is needed. The keys inside an export are used only if you pass the export to --keys,
    because a forged export can contain forged keys. A permit that was open when the keys were replaced needs both sets.

    \b
    Examples:
      copyhold permit verify pod-reader-x7k2p -n shop
      copyhold permit verify archive.jsonl --keys keys.yaml
      copyhold permit verify archive.jsonl --keys replaced-keys.yaml --keys keys.yaml
    """
    from copyhold.manager.cli.permit.trail import LineVerdicts, verdict
    from copyhold.manager.client.permits import export as exports
    from copyhold.manager.client.permits import records
    from copyhold.manager.client.permits.trail import cluster_keys
    from copyhold.manager.permits.signing.verify import lacks_only_keys

    async def work(stack: ExitStack) -> int:
        public: dict[str, bytes] = {}
        read = stack.enter_context(exports.rereadable(permit)) if permit in keys else lambda: exports.read_archive(permit)
        for file in keys:
            public |= exports.keys_in(exports.distinct(read().all_objects()) if file == permit else exports.read(file), file)
        archive = read() if exports.is_file(permit) else None
        lines = archive.lines if archive else None
        found = exports.permit_in(archive.objects, permit) if archive and not lines else {}
        if not keys or archive is None:
            async with access.connect(needs_controller=False) as connection:
                if archive is None:
                    found = await records.fetch(connection, permit)
                if not keys:
                    public |= await cluster_keys(connection.cluster, keys_namespace)
        if lines:
            verdicts = LineVerdicts()
            put(verdicts.of(lines, public, known=known))
            if verdicts.broken:
                say(f"copyhold: {permit}: {verdicts.broken}")
            return FAILED if verdicts.broken else DONE
        said = verdict(found, public, known=known)
        put(said.lines)
        if said.broken:
            say(f"copyhold: ResourcePermit {said.broken}")
        if lacks_only_keys(found, public):
            say("If the keys were replaced, pass both sets: --keys REPLACED --keys CURRENT")
        return FAILED if said.broken else DONE

    with ExitStack() as files:
        return in_loop(work(files))


@click.command(cls=Named)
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
    """Print permits and the public keys as JSON, for an archive.

    With NAME, the output is one JSON document. Without it, the output is JSON Lines, with one document for each permit. The
    command `verify` can check the output without a cluster.

    \b
    Example:
      copyhold permit export -A --since 30d >> archive.jsonl
    """
    from copyhold.apis.copyhold.duration import extended_seconds
    from copyhold.manager.client.permits import records
    from copyhold.manager.client.permits.export import read_public_keys
    from copyhold.manager.permits.export import bundle
    from copyhold.manager.permits.status import is_recent

    if name is not None and (everywhere or since):
        raise click.UsageError("-A and --since select several permits: remove NAME")

    async def work() -> int:
        async with access.connect(needs_controller=False) as connection:
            if name is not None:
                permits = [await records.fetch(connection, name)]
            else:
                permits, gap = await records.all_permits(connection, everywhere=everywhere)
                if gap:
                    say_warning(gap)
            if since:
                permits = [each for each in permits if is_recent(each, extended_seconds(since), connection.now())]
            if not permits:
                say("no permits to export" if everywhere else f"no permits to export in namespace {connection.namespace}")
                return DONE
            # The keys are read after the permits, so that they include a key from a rotation in the meantime.
            keys = await read_public_keys(connection.cluster, keys_namespace)
            for each in permits:
                click.echo(as_json(bundle(each, keys), indent=None if name is None else 2))
            return DONE

    return in_loop(work())
