"""Watches one object for a command, and shows the user each interruption."""

from functools import partial

from copyhold.manager.common.frontends import report_retry
from copyhold.manager.kube import first_version as watch

first_version = partial(watch.first_version, on_retry=report_retry)
