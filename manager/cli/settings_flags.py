"""Collects the controller's flags of a command in one `ControllerSettings`."""

from collections.abc import Callable
from functools import wraps
from typing import Any

import click
from click.core import ParameterSource


def with_settings[T](*, assumed: bool = False) -> Callable[[Callable[..., T]], Callable[..., T]]:
    """Pass the options that are named like a setting to the command as one argument, `controller`.

    `assumed` is for a command that predicts a controller instead of running one.
    """

    def decorate(command: Callable[..., T]) -> Callable[..., T]:
        @wraps(command)
        def collect(**given: Any) -> T:
            from copyhold.policy.settings import FLAGS, ControllerSettings, assumed_settings

            source = click.get_current_context().get_parameter_source
            flags = {name: given.pop(name) for name in FLAGS.intersection(given)}
            explicit = {name: value for name, value in flags.items() if source(name) is not ParameterSource.DEFAULT}
            base = assumed_settings() if assumed else ControllerSettings()
            return command(controller=base.with_flags(**explicit).with_defaults(**flags), **given)

        return collect

    return decorate
