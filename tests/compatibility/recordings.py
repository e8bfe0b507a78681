"""Finds the recordings: `releases/` has one folder for each release, which `record.py` writes and nothing edits."""

import tarfile
from pathlib import Path

import pytest

HERE = Path(__file__).parent
ROOT = HERE.parents[1]

DELETED = {line for line in (HERE / "deleted.txt").read_text().splitlines() if line and not line.startswith("#")}
"""The lines of the releases' `surface.txt` that Copyhold no longer offers."""


def numbers(version: str) -> list[int]:
    """The parts of a version, for comparisons."""
    return [int(part) for part in version.split(".")]


RELEASES = sorted((HERE / "releases").iterdir(), key=lambda folder: numbers(folder.name))


def each_release(file: str, *, since: str = "0.1.0", until: str = "", slow: bool = False) -> pytest.MarkDecorator:
    """Run a test for each release from `since` on, or up to `until`, with the path of its file as the parameter `recording`.

    A `slow` test runs for the newest release in `make test`, and for the others in `make e2e`.
    """
    cases = [
        pytest.param(each / file, id=each.name, marks=[pytest.mark.e2e] if slow and each != RELEASES[-1] else [])
        for each in RELEASES
        if numbers(since) <= numbers(each.name) <= numbers(until or each.name)
    ]
    return pytest.mark.parametrize("recording", cases, scope="module")


def files_in(path: Path) -> dict[str, bytes]:
    """The files of an archive, by their path in it."""
    with tarfile.open(path) as archive:
        return {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}
