"""The options `--platform` and `--trusted-role`."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

import click

if TYPE_CHECKING:
    from copyhold.policy.platforms import Preset

PLATFORMS = ("eks", "gke", "aks", "openshift", "none")
"""The keys of `PRESETS`, whose module is too slow to import for `--help`."""


def _preset(_context: click.Context, _param: click.Parameter, name: str | None) -> Preset | None:
    if name is None:
        return None
    from copyhold.policy.platforms import PRESETS

    return PRESETS[name]


def _role_pattern(text: str) -> str:
    if not re.fullmatch(r"[A-Za-z0-9_+=,.@*-]+", text):
        raise click.BadParameter(f"{text!r} is not the name of an IAM role: leave out its ARN and its path")
    return text


platform_option = click.option(
    "--platform",
    type=click.Choice(PLATFORMS),
    callback=_preset,
    help="The preset for a managed cluster. Default: only the reserved namespaces of the platform that the cluster's API shows.",
)
trusted_roles_option = click.option(
    "--trusted-role",
    "trusted_roles",
    type=_role_pattern,
    metavar="PATTERN",
    multiple=True,
    help="With --platform eks, an IAM role whose session names count as different reviewers. Can be repeated. "
    "Default: AWSReservedSSO_*.",
)


def chosen_preset(preset: Preset, trusted_roles: tuple[str, ...]) -> Preset:
    """The preset, with the settings that other flags replace."""
    from copyhold.policy.platforms import SET_IAM_SESSIONS

    if not trusted_roles:
        return preset
    if not preset.iam_sessions:
        raise click.UsageError(f"--trusted-role has no effect on this platform: remove it, or {SET_IAM_SESSIONS}")
    return preset.model_copy(update={"trusted_roles": trusted_roles})
