"""Builds the images of the node, and caches them as archives."""

import json
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.deploy.image import ROOT, instructions
from tests.node.buildah import Buildah
from tests.node.programs import output
from tests.realserver.lock import held
from tests.support.conda import installed
from tests.support.debian import unpacked
from tests.support.programs import BUILD_TIMEOUT, Unavailable, cache

BUSYBOX = "busybox:local"
RELEASED = {"0.4.0": "5d52c2d6", "0.5.0": "e447070a", "0.6.0": "e7e639dd", "0.7.0": "53780f8"}
"""The commit of each release."""

KEPT_ARCHIVES = len(RELEASED) + 4


@dataclass(frozen=True)
class Image:
    """`name` is the one that the manifests use."""

    name: str
    archive: Path


def busybox() -> Image:
    """The image of the workloads. With its default command, it is the pause container."""

    def build(buildah: Buildah) -> None:
        with buildah.image(BUSYBOX, (), '--entrypoint=["/catatonit", "-P"]') as root:
            shutil.copy(unpacked("catatonit") / "usr/bin/catatonit", root)

    return _cached(BUSYBOX, [], build)


def copyhold(source: Path = ROOT) -> Image:
    """The result of `make image` for the Dockerfile of a checkout."""
    version = tomllib.loads((source / "pyproject.toml").read_text())["project"]["version"]
    paths = [source / "Dockerfile", source / ".dockerignore"]
    for copied in _copied(source):
        paths += [copied, *copied.rglob("*")]
    files = sorted(path for path in paths if path.is_file() and "__pycache__" not in path.parts)
    inputs = (bytes(path.relative_to(source)) + path.read_bytes() for path in files)
    return _cached(f"copyhold:{version}", inputs, lambda buildah: _make_image(buildah, source))


def checkout(release: str, folder: Path) -> Path:
    """Write the files of a release into a folder."""
    archive = subprocess.run(["git", "archive", RELEASED[release]], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        raise Unavailable(f"this checkout lacks the commit {RELEASED[release]}: run `git fetch --unshallow`")
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    return folder


def _copied(source: Path) -> list[Path]:
    copies = [words for name, words in instructions(source) if name == "COPY" and not words[0].startswith("--")]
    return [source / word for words in copies for word in words[:-1]]


def _cached(name: str, inputs: Iterable[bytes], build: Callable[[Buildah], None]) -> Image:
    builder = Path(__file__).with_name("buildah.py").read_bytes()
    digest = sha256(b"\0".join([builder, *inputs])).hexdigest()[:12]
    folder, stem = cache() / "images", name.replace(":", "-")
    folder.mkdir(parents=True, exist_ok=True)
    archive = folder / f"{stem}-{digest}.tar"
    with held(folder / f"{stem}.lock", timeout=BUILD_TIMEOUT):
        if not archive.exists():
            print(f"node: building {name}, in 1 to 9 minutes", file=sys.stderr, flush=True)
            with TemporaryDirectory(dir=folder) as scratch:
                buildah = Buildah(Path(scratch))
                build(buildah)
                output(buildah.program, "push", name, f"docker-archive:{scratch}/image:docker.io/library/{name}")
                Path(scratch, "image").rename(archive)
        archive.touch()
    with held(folder / "prune.lock", timeout=BUILD_TIMEOUT):
        for unused in sorted(folder.glob("*.tar"), key=lambda path: path.stat().st_mtime)[:-KEPT_ARCHIVES]:
            unused.unlink()
    return Image(name, archive)


def _make_image(buildah: Buildah, source: Path) -> None:
    bases = [word for name, words in instructions(source) if name == "FROM" for word in words if ":" in word]
    tags = dict(base.split(":") for base in bases)
    programs = installed("python", tags["python"].removesuffix("-slim"), ["python", "pip"])
    output(programs / "python", "-m", "compileall", "-q", *programs.parent.glob("lib/python3.??"))
    buildah.python(f"python:{tags['python']}", programs.parent)
    volumes = [f"{_download_wheels(programs / 'pip', source)}:/downloads:ro"]
    if "golang" in tags:
        buildah.golang(f"golang:{tags['golang']}")
        volumes += _go_volumes(source / "deploy/image/helm")
    options = " ".join(["--pull-never", *(f"--volume={volume}" for volume in volumes)])
    output("make", "-f", ROOT / "Makefile", "image", "IMAGE=copyhold", f"ENGINE={buildah.program}", f"ARGS={options}", cwd=source)


def _download_wheels(pip: Path, source: Path) -> Path:
    [lock] = [path for path in _copied(source) if path.suffix == ".lock"]
    folder = cache() / "images/wheels"
    with held(folder.with_suffix(".lock"), timeout=BUILD_TIMEOUT):
        output(pip, "download", "--require-hashes", "--no-deps", "--dest", folder, "--requirement", lock)
    return folder


def _go_volumes(module: Path) -> list[str]:
    if shutil.which("go") is None:
        raise Unavailable("building the image needs Go 1.27 or newer")
    output("go", "list", "-deps", "tool", cwd=module)  # downloads the modules
    go = json.loads(output("go", "env", "-json", "GOROOT", "GOMODCACHE", "GOCACHE", cwd=module))
    return [f"{go['GOROOT']}:/usr/local/go:ro", f"{go['GOMODCACHE']}:/modules", f"{go['GOCACHE']}:/cache"]
