"""Runs `copyhold console` as a process, and uses it without a browser."""

import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import httpx

from tests.support.api import Manifest
from tests.support.tether import tethered
from tests.support.timeouts import scaled

MARKUP = "\"'></textarea><img src=x onerror=alert(1)><script>alert(2)</script>{{ 7 * 7 }}"
"""Text that breaks out of an attribute, an element or a template unless it is escaped."""


@dataclass
class Console:
    """A running console, and the address that it printed."""

    process: subprocess.Popen[str]
    address: str


@contextmanager
def running(kubeconfig: Path) -> Iterator[Console]:
    """A console that must end with code 0, and must have printed no error."""
    command = tethered(sys.executable, "-m", "copyhold", "console", "--kubeconfig", str(kubeconfig))
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            yield Console(process, process.stdout.readline().strip())
        finally:
            process.terminate()
        errors = process.communicate(timeout=scaled(20))[1]
    assert process.returncode == 0, errors
    expected = ("Open this address", "copyhold: note: the controller's settings are unknown")  # a stage publishes none
    assert all(line.startswith(expected) for line in errors.splitlines()), errors


def root_of(address: str) -> str:
    """The address without its token."""
    return address.partition("?")[0]


@contextmanager
def signed_in(address: str) -> Iterator[httpx.Client]:
    """A client with a session."""
    origin = "/".join(address.split("/")[:3])
    with httpx.Client(
        base_url=root_of(address), headers={"Origin": origin}, follow_redirects=True, trust_env=False, timeout=scaled(30)
    ) as client:
        assert client.get(address, follow_redirects=False).status_code == 303
        yield client


def path_of(permit: Manifest) -> str:
    """The path of a permit's page, below the root."""
    return f"permits/{permit['metadata']['namespace']}/{permit['metadata']['name']}"


def press(client: httpx.Client, shown: httpx.Response, action: str, **fields: str) -> httpx.Response:
    """Press a button of a permit's page, with the hidden fields of that page."""
    assert f'name="action" value="{action}"' in shown.text
    hidden = dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', shown.text))
    return client.post(shown.url, data=hidden | fields | {"action": action})
