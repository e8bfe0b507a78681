"""Finding the programs, and the error if they are unavailable."""

from pathlib import Path

import pytest

from tests.realserver.assets import PROGRAMS, Unavailable, find, version


def install(folder: Path, *programs: str) -> Path:
    """Put empty programs into a folder."""
    folder.mkdir(parents=True)
    for program in programs:
        (folder / program).touch(mode=0o755)
    return folder


def test_kubebuilder_assets_takes_precedence_over_the_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = install(tmp_path / "given", *PROGRAMS)
    install(tmp_path / "copyhold" / "realserver" / version(), *PROGRAMS)
    monkeypatch.setenv("KUBEBUILDER_ASSETS", str(folder))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert find() == folder


def test_incomplete_kubebuilder_assets_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBEBUILDER_ASSETS", str(install(tmp_path / "given", "etcd", "kube-apiserver", "kubectl")))
    with pytest.raises(Unavailable, match="lacks kube-controller-manager: add them, or unset it"):
        find()


def test_cache_is_used_without_running_go(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = install(tmp_path / "copyhold" / "realserver" / version(), *PROGRAMS)
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setenv("PATH", "")
    assert find() == folder


def test_without_go_one_line_says_what_to_install(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setenv("PATH", "")
    with pytest.raises(Unavailable, match=r"install Go 1\.27 or newer, or set KUBEBUILDER_ASSETS") as error:
        find()
    assert "\n" not in str(error.value)


def test_a_build_that_failed_leaves_nothing_behind(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    go = tmp_path / "bin" / "go"
    go.parent.mkdir()
    go.write_text("#!/bin/sh\necho no network >&2\nexit 1\n")
    go.chmod(0o755)
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(go.parent))
    with pytest.raises(Unavailable, match="failed: no network"):
        find()
    assert [each.name for each in (tmp_path / "copyhold" / "realserver").iterdir()] == [f"{version()}.lock"]
