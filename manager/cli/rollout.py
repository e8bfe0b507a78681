"""The command group `copyhold rollout`."""

import click

from manager.cli.common import Group, connect, context_option, failing_plainly, in_loop, kubeconfig_option


@click.group(cls=Group)
def rollout() -> None:
    """Follow the rollout of a GlobalTenantResource or TenantResource.

    \b
    Examples:
      copyhold rollout status baseline
    """


def _duration(text: str) -> float:
    from apis.copyhold.duration import seconds

    return seconds(f"{text}s" if text[-1:].isdigit() else text)


@rollout.command()
@click.argument("name", metavar="[KIND/]NAME")
@click.option("-n", "--namespace", default="", metavar="NAMESPACE", help="The namespace of a TenantResource.")
@click.option(
    "--timeout", type=_duration, metavar="DURATION", help="How long to wait, such as 90 (seconds) or 15m. Default: no limit."
)
@kubeconfig_option
@context_option
@failing_plainly
def status(name: str, namespace: str, timeout: float | None, kubeconfig: str | None, context: str | None) -> int:
    """Show the progress of a rollout until it ends.

    NAME is a GlobalTenantResource, or a TenantResource if you use -n. For a parent without spec.rollout, the command waits for
    the Ready condition. You need the permissions get, list and watch on the parent.

    \b
    Examples:
      copyhold rollout status baseline --timeout 30m
      copyhold rollout status tr/settings -n solar-dev

    \b
    Exit codes:
      0  the parent is Ready
      1  the rollout has halted or has ended with failures, the parent is blocked or cordoned, a timeout, or an error
      2  wrong usage
    """
    from manager.cli.rollout_status import find_parent, follow_rollout

    async def work() -> int:
        async with connect(kubeconfig, context, allow_as=True) as cluster:
            return await follow_rollout(cluster, await find_parent(cluster, name, namespace), timeout or None)

    return in_loop(work())
