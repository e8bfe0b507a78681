"""Finds the installed helm binaries, and runs `helm template` with limits and without this process's environment."""

import asyncio
import errno
import os
import re
import resource
import shutil
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Final

from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common import processes
from copyhold.manager.common.confine import confine_child
from copyhold.manager.render.helm.chart import Release
from copyhold.manager.render.helm.lookup import Lookup
from copyhold.policy.withheld import withhold

MIB: Final = 1 << 20
NAMES: Final = ("helm", "helm3", "helm4")
"""The program names that are searched on PATH."""

OLDEST: Final = (3, 16)
"""The oldest version with all options that Copyhold uses. The newest of them is --skip-schema-validation."""

MESSAGE: Final = 1024
"""The maximum number of characters of helm's error output in a message."""

_OUTPUT_DIR: Final = "output"


@value_class
class HelmLimits:
    """The limits of one run of helm. Sizes are in bytes, times in seconds."""

    wall: float = 30.0
    cpu: int = 60  # the kernel enforces this, even if the controller has exited
    data: int = 512 * MIB  # writable memory; RLIMIT_AS is useless for Go, which reserves far more than it uses
    output: int = 16 * MIB
    errors: int = MIB // 4  # stderr beyond this size is dropped


@value_class
class _Result:
    code: int
    output: bytes
    errors: str


class _OutputTooLarge(Exception):
    """The output exceeds its limit."""


class Programs:
    """The helm programs that were configured, or else those on PATH. The version of each is read once."""

    def __init__(self, named: Sequence[str] = (), limits: HelmLimits | None = None) -> None:
        self._named = tuple(named)
        self._limits = limits or HelmLimits()
        self._versions: dict[str, tuple[int, int]] = {}
        self._version_lock = asyncio.Lock()

    async def of(self, major: int | None) -> str:
        """Return the path of a helm with this major version (any if None) that is not older than `OLDEST`. Raises Blocked."""
        found = self._candidates()
        async with self._version_lock:
            for path in found:
                if path not in self._versions:
                    self._versions[path] = await self._read_version(path)
                version = self._versions[path]
                if version >= OLDEST and major in (None, version[0]):
                    return path
        what = "helm" if major is None else f"helm {major}"
        if major in (None, OLDEST[0]):
            what += f" ({_format_version(OLDEST)} or newer)"
        others = ", ".join(f"{path} is version {_format_version(self._versions[path])}" for path in found)
        raise Blocked(
            Reason.HELM_FAILED,
            f"there is no {what} here{f' ({others})' if others else ''}:"
            f" install it on the controller's PATH{f' as helm{major}' if major else ''}, or name it with --helm PATH",
        )

    def major(self, program: str) -> int:
        """The major version of a program that `of` has returned."""
        return self._versions[program][0]

    def _candidates(self) -> list[str]:
        if not self._named:
            return [path for name in NAMES if (path := shutil.which(name))]
        found = {name: shutil.which(name) for name in self._named}
        if missing := [name for name, path in found.items() if path is None]:
            raise Blocked(Reason.HELM_FAILED, f"--helm {missing[0]} is not an executable file; pass the path of helm")
        return [path for path in found.values() if path]

    async def _read_version(self, path: str) -> tuple[int, int]:
        with tempfile.TemporaryDirectory(prefix="copyhold-helm-") as folder:
            try:
                said = await run([path, "version", "--template", "{{.Version}}"], folder, self._limits)
            except (OSError, TimeoutError, _OutputTooLarge) as error:
                raise Blocked(Reason.HELM_FAILED, f"{path} cannot be run ({type(error).__name__}); is it helm?") from None
        found = re.match(rb"v?(\d+)\.(\d+)\.", said.output)
        if said.code != 0 or found is None:
            raise Blocked(Reason.HELM_FAILED, f"{path} does not report a helm version; is it helm?")
        return int(found[1]), int(found[2])


def _format_version(version: tuple[int, int]) -> str:
    return ".".join(map(str, version))


async def template(
    program: str,
    release: Release,
    archive: Path,
    limits: HelmLimits,
    *,
    skip_schema: bool,
    lookup: Lookup | None = None,
    major: int = OLDEST[0],
) -> str:
    """Return the output of `helm template` for a release, with CRDs and hooks but without tests. Raises Invalid, OSError.

    Helm runs in a folder next to the archive. `skip_schema` disables the validation of the values, during which helm might fetch
    the schema's external references.
    """
    from copyhold.manager.render.helm.api_stub import ApiStub  # its HTTP server takes long to import

    stub = ApiStub(release.capabilities, lookup) if release.capabilities else None
    async with AsyncExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="copyhold-helm-", dir=archive.parent))
        os.link(archive, Path(folder, "chart.tgz"))  # the link survives if the archive is evicted meanwhile
        schema = ["--skip-schema-validation"] if skip_schema else []
        try:
            options = [*_options(release, folder), *schema]
            if stub is not None:
                options += _server_options(await stack.enter_async_context(stub.serving()), folder, major)
            said = await run([program, "template", *options, "--", release.name, "./chart.tgz"], folder, limits)
            output = await asyncio.to_thread(_written_output, folder, said.output, limits.output) if stub else said.output
        except ValueError:
            raise _invalid(release, "a value contains a NUL character") from None
        except TimeoutError:
            raise _invalid(release, f"helm did not finish within {limits.wall:g} s, and was stopped") from None
        except _OutputTooLarge:
            raise _invalid(release, f"helm prints more than {limits.output} bytes, and was stopped") from None
        except OSError as error:
            if error.errno != errno.E2BIG:
                raise
            raise _invalid(release, "a value to set is longer than an argument can be; put it into `values`") from None
    if stub is not None and stub.problem is not None:
        raise stub.problem
    if said.code != 0 and "no space left on device" in said.errors:  # another chart has filled the folder, so a retry can work
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
    if said.code != 0:
        withheld = release.withheld | stub.withheld if stub else release.withheld
        raise _invalid(release, summarize_error(said.code, said.errors, withheld, limits))
    try:
        return output.decode()
    except UnicodeDecodeError:
        raise _invalid(release, "the output of helm is not UTF-8") from None


def _server_options(kubeconfig: str, folder: str, major: int) -> list[str]:
    """The options with which helm asks a server.

    Without --validate, helm 3 offers APIs that Kubernetes has removed. Without --output-dir, helm also checks the objects against
    the server, and rejects a custom resource beside its CRD.
    """
    _write_private(Path(folder, "kubeconfig"), kubeconfig)
    validate = ["--validate"] if major == OLDEST[0] else []
    return ["--kubeconfig=kubeconfig", "--dry-run=server", f"--output-dir={_OUTPUT_DIR}", *validate]


def _written_output(folder: str, printed: bytes, bound: int) -> bytes:
    """The files in the output folder, in the order in which helm has announced them. Raises _OutputTooLarge."""
    files = [path for path in Path(folder, _OUTPUT_DIR).rglob("*") if path.is_file()]
    if sum(path.stat().st_size for path in files) >= bound:
        raise _OutputTooLarge
    order = {line: number for number, line in enumerate(dict.fromkeys(printed.splitlines()))}
    files.sort(key=lambda path: order.get(b"wrote " + bytes(path.relative_to(folder)), len(order)))
    return b"".join(_with_own_headers(path.read_bytes(), bytes(path.relative_to(Path(folder, _OUTPUT_DIR)))) for path in files)


def _with_own_headers(text: bytes, name: bytes) -> bytes:
    """A file in `crds/` may itself be output of helm. Its comments must not pass for the start of the templates."""
    return re.sub(rb"(?m)^---\n# Source: (?!%b$)" % re.escape(name), b"---\n# From: ", text)


def _write_private(path: Path, text: str) -> None:
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as file:
        file.write(text)


def _options(release: Release, folder: str) -> Iterable[str]:
    """Yield the options for a release. Its values are written to a file, because every user of the host can see arguments."""
    yield from ("--include-crds", "--skip-tests", f"--namespace={release.namespace}")
    if release.values.strip():
        _write_private(Path(folder, "values.yaml"), release.values)
        yield "--values=values.yaml"
    for name, value, as_string in release.sets:
        yield f"--set{'-string' if as_string else ''}={name}={value}"


def _invalid(release: Release, why: str) -> Invalid:
    return Invalid(Reason.HELM_FAILED, f"{release.chart}: {why}")


def summarize_error(code: int, errors: str, withheld: Iterable[str], limits: HelmLimits) -> str:
    """Return helm's error as one line of at most `MESSAGE` characters, without warnings and without the `withheld` strings."""
    if code != 1:  # helm reports errors with 1; any other code means that it crashed or was killed
        how = f"was ended by signal {-code}" if code < 0 else f"ended with code {code}"
        more = "; raise the controller's memory limit" if limits.data < HelmLimits().data else ""
        return f"helm {how}: the chart may need more than {limits.data} bytes of memory or {limits.cpu} s of CPU{more}"
    said = withhold(errors, withheld)
    _, mark, told = said.partition("Error: ")
    text = " ".join((told if mark else said).split()).removesuffix("Use --debug flag to render out invalid YAML").strip()
    if "failed to parse values.yaml" in text:
        text = f"the values are not a YAML mapping: {text}"
    return text if len(text) <= MESSAGE else text[: MESSAGE - 3] + "..."


async def run(command: Sequence[str], folder: str, limits: HelmLimits) -> _Result:
    """Run helm with `folder` as its home. Raises OSError, TimeoutError and _OutputTooLarge.

    The process is always ended, also after an error or a cancellation.
    """
    process = await processes.start(
        *command,
        environment=_environment(folder, limits),
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
        cwd=folder,
    )
    try:
        sizes = {resource.RLIMIT_DATA: limits.data, resource.RLIMIT_FSIZE: limits.output, resource.RLIMIT_CORE: 0}
        confine_child({**sizes, resource.RLIMIT_CPU: limits.cpu}, process.pid)
        if process.stdout is None or process.stderr is None:
            raise OSError("no pipes")
        async with asyncio.timeout(limits.wall), asyncio.TaskGroup() as group:
            output = group.create_task(_read_all(process.stdout, limits.output))
            errors = group.create_task(_read_truncated(process.stderr, limits.errors))
            ended = group.create_task(process.wait())
        return _Result(ended.result(), output.result(), errors.result().decode(errors="replace"))
    except ExceptionGroup as failed:
        raise failed.exceptions[0] from None
    finally:
        await processes.end(process)


def _environment(folder: str, limits: HelmLimits) -> Mapping[str, str]:
    homes = {f"HELM_{name}_HOME": str(Path(folder, name.lower())) for name in ("CACHE", "CONFIG", "DATA")}
    # An unreachable proxy stops helm from fetching a chart's references. Go uses no proxy for loopback addresses; `remote_schema`
    # covers those.
    nowhere = dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY"), "http://0.0.0.0:1")
    memory = {"GOMEMLIMIT": str(limits.data * 3 // 4), "GOMAXPROCS": "2"}
    return {"PATH": os.environ.get("PATH", ""), "HOME": folder, "TMPDIR": folder, **homes, **nowhere, **memory}


async def _read_all(stream: asyncio.StreamReader, bound: int) -> bytes:
    parts: list[bytes] = []
    size = 0
    while part := await stream.read(MIB):
        parts.append(part)
        size += len(part)
        if size > bound:
            raise _OutputTooLarge
    return b"".join(parts)


async def _read_truncated(stream: asyncio.StreamReader, bound: int) -> bytes:
    kept = b""
    while part := await stream.read(MIB):
        kept += part[: bound - len(kept)]
    return kept
