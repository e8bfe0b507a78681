"""The `copyhold` command group. Each command parses its options and calls one module to do the work.

An error is one line on stderr that includes the fix; `copyhold --debug COMMAND` adds the traceback. Usage errors exit with 2. In
`plan`, where 2 means that there are changes, and when no command is recognized, every error exits with 1.
"""

import sys
from datetime import UTC, datetime
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from typing import Any

import click
import yaml

from apis.crd import crd
from apis.intent import Identity
from apis.kind import EVERY, kinds
from manager.cli.common import (
    Commands,
    confirm,
    connect,
    context_option,
    default_account_option,
    failing_plainly,
    in_loop,
    kubeconfig_option,
    namespace_option,
    plain,
    say,
    timeout_option,
    yes_option,
)
from manager.cli.explain import explain
from manager.cli.family_options import (
    chart_addresses_option,
    family_option,
    helm_option,
    template_account_option,
    template_v2_account_option,
)
from manager.cli.permit.main import permit
from manager.cli.plan import plan
from manager.cli.run import run
from manager.cli.uninstall import uninstall
from policy.chart_addresses import Network

# What a command needs beyond this is imported by it: `copyhold crds` shall not load an HTTP client.


def own_version() -> str:
    """The version that was installed; sources that were not say so."""
    try:
        return version("copyhold")
    except PackageNotFoundError:
        return "of a source tree that is not installed"


# The commands.


@click.group(cls=Commands, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(own_version(), prog_name="copyhold")
@click.option("--debug", is_flag=True, help="Show the traceback of an error.")
def main(debug: bool) -> None:
    """Groups of rendered resources, applied under policy, recorded, and taken back exactly."""


@main.command()
@click.argument("groups", nargs=-1, metavar="[GROUP ...]")
@click.option(
    "--selectable-fields", is_flag=True, help="Add the fields for `kubectl get --field-selector`. Kubernetes 1.29 rejects them."
)
@failing_plainly
def crds(groups: tuple[str, ...], selectable_fields: bool = False) -> int:
    """Print the CustomResourceDefinitions of the native kinds, or those of these API groups, as YAML."""
    known = {kind.group for kind in kinds(EVERY)}
    unknown = sorted(set(groups) - known)
    if unknown:
        raise click.UsageError(f"no kind of ours is in {', '.join(unknown)}: the groups are {', '.join(sorted(known))}")
    wanted = set(groups) or {kind.group for kind in kinds()}
    for kind in kinds(EVERY):
        if kind.group in wanted:
            click.echo("---")
            click.echo(
                yaml.safe_dump(crd(kind, selectable=selectable_fields), sort_keys=False, width=120, allow_unicode=True), nl=False
            )
    return 0


@main.command()
@click.argument("kind")
@click.argument("name")
@click.option("-n", "--namespace", default="", metavar="NAMESPACE", help="The namespace of the object, if its kind has one.")
@click.option("--force", is_flag=True, help="Drop the marks of living parents too; they may take the object again.")
@kubeconfig_option
@context_option
@yes_option
@failing_plainly
def release(kind: str, name: str, namespace: str, force: bool, kubeconfig: str | None, context: str | None, yes: bool) -> int:
    """Free one object from parents that do not exist any more; its content stays.

    KIND is what kubectl takes: a kind, plural or short name, with .GROUP if it is not clear. The request is sent in your own
    name with the UID of the parent beside it, so that protection lets it pass and the audit log says who did it.

    \b
    Exit codes:
      0  done, or nothing to do
      1  error
      2  wrong usage, or not confirmed
    """
    from manager.install.release import check_parents, free, living, whoami
    from manager.kube.restmapper import resolve_kind

    async def work() -> int:
        async with connect(kubeconfig, context) as cluster:
            resource = await resolve_kind(cluster, kind)
            if resource.namespaced and not namespace:
                raise click.UsageError(f"{resource.kind} has a namespace: give it with -n")
            place = namespace if resource.namespaced else ""
            found = await cluster.get(resource, place, name, metadata=True)
            title = f"{resource.kind} {place}/{name}" if place else f"{resource.kind} {name}"
            if found is None:
                say(f"copyhold: {title} is not there: correct the name or the namespace")
                return 1
            held = check_parents(found, await living(cluster))
            for uid in held.dead:
                click.echo(f"{title}: drops the marks of parent {plain(uid)}, which does not exist")
            for uid, parent in held.living.items():
                what = "drops the marks of" if force else "keeps the marks of"
                click.echo(plain(f"{title}: {what} {parent} ({uid}), which exists{'' if force else ' (--force drops them too)'}"))
            uids = (*held.dead, *(held.living if force else ()))
            if not uids:
                click.echo(f"{title}: nothing to drop")
                return 0
            if not confirm("Drop them?", yes=yes):
                return 2
            staying = held.living.keys() - set(uids)
            await free(cluster, await whoami(cluster), resource, place, name, uids, staying.__contains__)
            click.echo(f"{title}: freed")
            return 0

    return in_loop(work())


@main.command()
@click.option("--load", multiple=True, metavar="DIR", type=click.Path(), help="A folder to apply. May be given several times.")
@click.option(
    "--data",
    metavar="DIR",
    type=click.Path(path_type=Path),
    help="Keep everything in this folder, and go on from what is there. Default: in memory.",
)
@click.option(
    "--port", type=click.IntRange(0, 65535), default=0, show_default="a free one", metavar="N", help="Where the server listens."
)
@click.option(
    "--kubeconfig",
    metavar="FILE",
    type=click.Path(path_type=Path),
    help="Where the kubeconfig is written. Default: a folder of your own, below $XDG_RUNTIME_DIR or ~/.local/state.",
)
@family_option
@template_account_option
@template_v2_account_option
@helm_option
@chart_addresses_option
@default_account_option
@namespace_option
@failing_plainly
def up(
    load: tuple[str, ...],
    data: Path | None,
    port: int,
    kubeconfig: Path | None,
    default_account: Identity | None,
    namespace: str,
    **templates: Any,
) -> int:
    """Run an embedded cluster and the manager on it, and show what happens, until SIGINT or SIGTERM.

    The first line is the command that points kubectl at it. On a terminal a live view follows, elsewhere a line for each thing
    that happens. A folder for --load holds parent.yaml, and in cluster/ what must be there before it.

    \b
    Exit codes:
      0  after a signal
      1  it could not go on
      2  wrong usage
    """
    from manager.cli.up import UpSettings
    from manager.cli.up import up as work
    from manager.telemetry.log import configure

    configure("error")
    return in_loop(work(UpSettings(load, data, port, kubeconfig, default_account, namespace, **templates)))


@main.command()
@click.argument("folders", nargs=-1, required=True, metavar="DIR ...", type=click.Path())
@click.option("-o", "--output", type=click.Choice(["text", "junit"]), default="text", show_default=True)
@click.option("--keep", is_flag=True, help="With a cluster of your own: use what is there, and leave everything at the end.")
@timeout_option(300, "How long what was made may take to go at the end: the parents, and after them the rest.")
@default_account_option
@template_account_option
@template_v2_account_option
@helm_option
@chart_addresses_option
@namespace_option
@click.option(
    "--kubeconfig", metavar="FILE", help="Run on the cluster of this kubeconfig. Default: an embedded one, made for the moment."
)
@context_option
@click.option(
    "--admission-url",
    metavar="URL",
    help="For permits on a cluster of your own: https://HOST:PORT, by which its API server reaches this machine. Default: a free"
    " port of 127.0.0.1.",
)
@failing_plainly
def test(
    folders: tuple[str, ...],
    output: str,
    keep: bool,
    timeout: float,
    default_account: Identity | None,
    template_account: Identity | None,
    template_v2_account: Identity | None,
    helm: tuple[str, ...],
    chart_addresses: tuple[Network, ...],
    namespace: str,
    admission_url: str | None,
    kubeconfig: str | None,
    context: str | None,
) -> int:
    """Run example folders: parent.yaml, cluster/*.yaml and the steps of expect.yaml, beside a manager in this process.

    Each folder begins with an empty cluster; on a cluster of your own it creates what it names, and removes it at the end.

    \b
    Exit codes:
      0  every expectation came true
      1  something failed
      2  wrong usage: a folder cannot be read, or a step of expect.yaml is wrong
    """
    from manager.admission.serve import serving
    from manager.app.local_webhook import LOOPBACK
    from manager.cli.test import read_all, run_examples
    from manager.examples.runner import RunOptions
    from manager.telemetry.log import configure
    from policy.account import by_family

    configure("error")
    examples = read_all(folders)
    admission = serving(admission_url or "", "", "", "") or LOOPBACK
    accounts = by_family(template_account, template_v2_account)
    run_options = RunOptions(keep, default_account, namespace, admission, accounts, helm, chart_addresses, leaving=timeout)
    return in_loop(run_examples(examples, output, run_options, kubeconfig, context))


@main.command()
@click.argument("expression")
@click.option(
    "--var",
    "assignments",
    multiple=True,
    metavar="NAME=VALUE",
    help="A variable, as YAML; NAME=@FILE reads a file, NAME=@- standard input. May be given several times.",
)
@click.option(
    "--type",
    "declarations",
    multiple=True,
    metavar="NAME=TYPE",
    help="The type of a variable: int, timestamp, list(string), map(string, dyn) ... Default: dyn. May be given several times.",
)
@click.option("-o", "--output", type=click.Choice(["yaml", "json"]), default="yaml", show_default=True)
@failing_plainly
def cel(expression: str, assignments: tuple[str, ...], declarations: tuple[str, ...], output: str) -> int:
    """Evaluate a CEL expression, and show its type, its value and its cost.

    What conditions see is there: `now`, unless it is given, and `object` as soon as it is. An expression that begins with a minus
    stands behind `--`.

    \b
    Example:
      copyhold cel 'object.spec.replicas > 1' --var object=@deployment.yaml

    \b
    Exit codes:
      0  a value
      1  the evaluation failed, or cost more than it may
      2  the expression does not compile, or wrong usage
    """
    from manager.cli.cel import answer, complaint, failure, parse_variables, serialize, to_document
    from policy import cel as language

    def failed(error: language.CelError, code: int) -> int:
        for line in complaint(error, expression):
            click.echo(line, err=True)
        if output == "json":
            click.echo(serialize(failure(error), output))
        return code

    variables = parse_variables(assignments, declarations, datetime.now(UTC), sys.stdin.buffer.read)
    try:
        program = language.compile(expression, variables.kinds)
    except language.CelError as error:
        return failed(error, 2)
    try:
        found = answer(program, variables.values)
    except language.CelError as error:
        return failed(error, 1)
    click.echo(serialize(to_document(found), output))
    return 0


main.add_command(explain)
main.add_command(permit)
main.add_command(plan)
main.add_command(run)
main.add_command(uninstall)
