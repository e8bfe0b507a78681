"""Runs `copyhold uninstall`."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main
from copyhold.manager.kube.client import ApiCluster
from tests.realserver.access import Access
from tests.support.real import connect


def within[T](server: Access, work: Callable[[ApiCluster], Coroutine[Any, Any, T]]) -> T:
    """Run `work` with an administrator's client."""

    async def all_of_it() -> T:
        cluster = connect(server)
        try:
            return await work(cluster)
        finally:
            await cluster.client.close()

    return asyncio.run(all_of_it())


def call(*words: str) -> Result:
    """Run a command in this process."""
    return CliRunner().invoke(main, list(words), prog_name="copyhold")
