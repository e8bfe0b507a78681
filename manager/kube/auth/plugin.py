"""Runs the exec plugin of a kubeconfig user. Errors name the command, but not its arguments, environment or output."""

import asyncio
import base64
import contextlib
import errno
import json
import os
import re
import shutil
from datetime import datetime
from typing import Any

from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.common import processes
from copyhold.manager.kube.auth.entry import Entry
from copyhold.manager.kube.auth.files import parse

EXEC_TIMEOUT = 120.0
"""Seconds that a plugin may take. It may wait for a login in the browser."""

MODES = ("Never", "IfAvailable", "Always")
EXTENSION = "client.authentication.k8s.io/exec"
"""The cluster extension that is passed to the plugin."""


async def credentials(user: Entry, cluster: Entry) -> dict[str, Any]:
    """The `authorization`, `certificate`, `key` and `expires` that the plugin returns. Raises Invalid, Unavailable."""
    spec = user.child("exec")
    version, interactive = spec.required("apiVersion"), _interactive(spec)
    about = {"cluster": _cluster_info(cluster)} if spec.flag("provideClusterInfo") else {}
    request = {"kind": "ExecCredential", "apiVersion": version, "spec": {"interactive": interactive, **about}}
    try:
        information = json.dumps(request)
    except TypeError, ValueError:
        raise cluster.invalid("extensions", "cannot be converted to JSON; remove its YAML tags and aliases") from None
    variables = {each.required("name"): each.text("value") for each in spec.children("env")}
    output = await _run(spec, {**os.environ, **variables, "KUBERNETES_EXEC_INFO": information}, interactive=interactive)
    return _parse(spec, output)


def _interactive(spec: Entry) -> bool:
    mode = spec.text("interactiveMode") or "IfAvailable"
    if mode not in MODES:
        raise spec.invalid("interactiveMode", f"is not supported; set it to one of {', '.join(MODES)}")
    if mode == "Always" and not os.isatty(0):
        raise spec.invalid("interactiveMode", "is Always, but standard input is not a terminal; run the command in a terminal")
    return mode != "Never" and os.isatty(0)


def _cluster_info(cluster: Entry) -> dict[str, Any]:
    extensions = {each.text("name"): each.values.get("extension") for each in cluster.children("extensions")}
    info = {
        **{key: cluster.text(key) for key in ("server", "tls-server-name", "proxy-url")},
        **{key: cluster.flag(key) for key in ("insecure-skip-tls-verify", "disable-compression")},
        "certificate-authority-data": base64.b64encode((cluster.pem("certificate-authority") or "").encode()).decode(),
    }
    return {key: value for key, value in info.items() if value} | {"config": extensions.get(EXTENSION)}


async def _run(spec: Entry, environment: dict[str, str], *, interactive: bool) -> bytes:
    """The plugin's stdout. It shares stderr with this process, so that it can show a login prompt."""
    # The pipe is not asyncio's own: a child of the plugin could keep that one open, and `processes.end` would wait for it.
    reading, writing = os.pipe()
    output = asyncio.StreamReader()
    with open(reading, "rb", buffering=0) as source, open(writing, "wb", buffering=0) as sink:  # noqa: ASYNC230 - no disk access
        process = await _start(spec, environment, stdin=None if interactive else asyncio.subprocess.DEVNULL, stdout=sink.fileno())
        try:
            sink.close()
            pipe, _ = await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(output), source)
            with contextlib.closing(pipe):
                async with asyncio.timeout(EXEC_TIMEOUT):
                    printed, code = await output.read(), await process.wait()
        except TimeoutError:
            raise _failed(spec, f"did not finish within {EXEC_TIMEOUT:g} s") from None
        finally:
            await processes.end(process)
    if code:
        raise _failed(spec, f"failed with exit code {code}")
    return printed


async def _start(spec: Entry, environment: dict[str, str], **streams: int | None) -> asyncio.subprocess.Process:
    command, arguments = spec.required("command"), spec.texts("args")
    if any("\0" in text for text in (command, *arguments, *environment, *environment.values())):
        raise spec.invalid("command", "cannot be run, because it or one of `args` and `env` contains a NUL character; remove it")
    # As in kubectl, the PATH of this process is searched, and not a PATH in `env`.
    program = str(spec.file.parent / command) if os.sep in command else shutil.which(command)
    why = "not found in PATH"
    try:
        if program is not None:
            return await processes.start(program, *arguments, environment=environment, **streams)
    except (OSError, ValueError) as error:
        why = os.strerror(getattr(error, "errno", None) or errno.EINVAL)
    hint = "".join(each for each in " ".join(spec.text("installHint").split()) if each.isprintable())
    remedy = f"install the exec plugin, or correct the field. {hint}".removesuffix(". ")
    raise spec.invalid("command", f"{_name(spec)} cannot be run ({why}); {remedy}")


def _parse(spec: Entry, output: bytes) -> dict[str, Any]:
    try:
        response = parse(spec.file, output)  # kubectl accepts YAML as well as JSON
        status = response.child("status")
        version = response.text("apiVersion")
        token, certificate, key, end = map(
            status.text, ("token", "clientCertificateData", "clientKeyData", "expirationTimestamp")
        )
    except Invalid:
        raise _failed(spec, "did not print a valid ExecCredential") from None
    if not (token or certificate or key):
        raise _failed(spec, "returned neither a token nor a client certificate")
    if bool(certificate) != bool(key):
        raise _failed(spec, "returned only one of clientCertificateData and clientKeyData")
    if version and version != spec.text("apiVersion"):
        raise spec.invalid("apiVersion", "differs from the version that the exec plugin returns; set it to the plugin's version")
    try:
        expiry = datetime.fromisoformat(end) if end else datetime.min
    except ValueError:
        raise _failed(spec, "returned an expirationTimestamp that is not in RFC 3339 format") from None
    return {
        "authorization": f"Bearer {token.strip()}" if token else None,
        "certificate": certificate or None,
        "key": key or None,
        "expires": expiry.timestamp() if expiry.year > 1 else None,  # Go prints an unset time as the year 1
    }


def _name(spec: Entry) -> str:
    """The first word of the command. Arguments that were put there by mistake may contain a secret."""
    return repr(re.split(r"[\s=]", spec.text("command").strip())[0])


def _failed(spec: Entry, problem: str) -> Unavailable:
    return Unavailable(f"{spec}: the exec plugin {_name(spec)} {problem}; run it by hand to see why")
