"""The forms of index.yaml that helm reads, and what happens if a digest in the index is stale."""

import json
import subprocess
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

import pytest
from structlog.testing import capture_logs

from copyhold.manager.render.helm.charts import Charts, Release
from copyhold.manager.render.helm.pull.errors import Unreachable
from copyhold.manager.render.helm.pull.index import IndexEntry, entries
from tests.manager.render.helm.refusals import refused
from tests.support.charts import Answer, Repository, chart, served

ARCHIVE = chart()
DIGEST = sha256(ARCHIVE).hexdigest()
ENTRY = "name: hello, version: 1.0.0, urls: [a.tgz]"
NEWER = "version: 2.0.0, urls: [b.tgz]"
AS_JSON = {"name": "hello", "description": "\N{ROCKET}", "version": "1.0.0", "urls": ["a.tgz"], "digest": None}


def index(text: str) -> bytes:
    """An index with this text below `entries`."""
    return f"apiVersion: v1\nentries:\n  {text}\n".encode()


INDEXES = {
    "null digest": index(f"hello: [{{{ENTRY}, digest: null}}]"),
    "tilde digest": index(f"hello: [{{{ENTRY}, digest: ~}}]"),
    "empty digest": index(f"hello: [{{{ENTRY}, digest: ''}}]"),
    "null fields": index(f"other:\n  hello: [{{{ENTRY}, type: null, maintainers: null, created: null}}]"),
    "alias of a dropped field": index(f"hello: [{{{ENTRY}, keywords: &k [a], sources: *k}}]"),
    "alias into another chart": index(
        "a: [{sources: &u [a.tgz], appVersion: &v 1.0.0}]\n  hello: [{name: hello, version: *v, urls: *u}]"
    ),
    "alias of an entry": index(f"a: [&e {{{ENTRY}}}]\n  hello: [*e]"),
    "alias of all versions": index(f"a: &all [{{{ENTRY}}}]\n  hello: *all"),
    "merge key": index("a: [&e {name: hello, urls: [a.tgz]}]\n  hello: [{<<: *e, version: 1.0.0}]"),
    "list of merges": index("a: [&e {name: hello}, &f {urls: [a.tgz]}]\n  hello: [{version: 1.0.0, <<: [*e, *f]}]"),
    "merged charts": index(f"<<: {{hello: [{{{ENTRY}}}]}}"),
    "invalid entries": index(f"hello: [null, {{{NEWER}}}, {{name: hello, type: x, {NEWER}}}, {{name: hello}}, {{{ENTRY}}}]"),
    "BOM and CRLF": b"\xef\xbb\xbf" + index(f"hello: [{{{ENTRY}}}]").replace(b"\n", b"\r\n"),
    "JSON": json.dumps({"apiVersion": "v1", "entries": {"hello": [AS_JSON]}}, indent="\t").encode(),
    "flow style": f"{{apiVersion: v1, entries: {{hello: [{{{ENTRY}}}]}}}}".encode(),
}


@pytest.mark.parametrize("name", INDEXES)
def test_every_index_that_helm_accepts_is_parsed(name: str) -> None:
    assert entries(INDEXES[name], "hello") == [IndexEntry("1.0.0", "a.tgz", "")]


@pytest.mark.soak
@pytest.mark.parametrize("name", INDEXES)
def test_helm_pulls_the_same_version(helm_programs: dict[int, str], tmp_path: Path, name: str) -> None:
    """The table above describes helm 3 and helm 4."""
    answers = {"/index.yaml": INDEXES[name], "/a.tgz": ARCHIVE}
    with served(lambda request: Answer(body=answers.get(request.path, b""))) as host:
        for program in helm_programs.values():
            command = [program, "pull", "hello", "--repo", f"http://127.0.0.1:{host.port}"]
            subprocess.run(command, cwd=tmp_path, env={"HOME": str(tmp_path)}, check=True)
    assert host.count("a.tgz") == len(helm_programs)


@pytest.mark.parametrize("digest", [DIGEST, DIGEST.upper(), f"sha256:{DIGEST}", f"SHA256:{DIGEST}", f"' {DIGEST} '"])
def test_a_digest_is_normalized(digest: str) -> None:
    assert entries(index(f"hello: [{{{ENTRY}, digest: {digest}}}]"), "hello")[0].digest == DIGEST


def test_own_keys_win_over_merged_keys_and_numbers_stay_text() -> None:
    """As a float, version 1.10 would be 1.1."""
    text = index(f"hello: [&e {{{ENTRY}}}, {{version: 1.10, <<: *e}}]")
    assert [entry.version for entry in entries(text, "hello")] == ["1.0.0", "1.10"]


@pytest.mark.parametrize("text", [b"entries:", b"entries: {hello: null}", b'{"entries": null}', b"apiVersion: v1"])
def test_an_index_without_the_chart_has_no_versions(text: bytes) -> None:
    assert entries(text, "hello") == []


@pytest.mark.parametrize("level", ["[*a{0}, *a{0}, *a{0}]", "{{<<: [*a{0}, *a{0}], urls: [*a{0}, *a{0}]}}"])
def test_an_alias_bomb_is_not_expanded(level: str) -> None:
    """Expanded, it would have more than 2**200 nodes."""
    bomb = "".join(f"b{n + 1}: &a{n + 1} {level.format(n)}\n  " for n in range(200))
    text = index(f"b0: &a0 {{name: x}}\n  {bomb}hello: [*a200, {{{ENTRY}, digest: *a200, type: *a200}}, {{{ENTRY}}}]")
    assert entries(text, "hello") == [IndexEntry("1.0.0", "a.tgz", "")]


@pytest.mark.parametrize("text", ["hello: *missing", "hello: [{<<: text}]", "a: &l [{}]\n  hello: [{<<: *l}]"])
def test_an_invalid_alias_or_merge_is_refused(text: str) -> None:
    """Helm refuses these too."""
    with pytest.raises(Unreachable, match="not the index"):
        entries(index(text), "hello")


@pytest.mark.soak
async def test_a_stale_digest_needs_the_flag(
    start: Callable[..., Charts], repository: Repository, hello: Callable[..., Release]
) -> None:
    repository.add(chart(version="2.0.0"), version="2.0.0")
    repository.add(chart(values={"greeting": "old"}))
    repository.special["/charts/hello-1.0.0.tgz"] = lambda _: Answer(body=ARCHIVE)
    assert "--allow-chart-digest-mismatch" in (await refused(start(), hello().chart)).message
    lenient = start(allow_digest_mismatch=True)
    with capture_logs() as lines:
        await lenient.check(hello(version="2.0.0").chart)
        await lenient.check(hello().chart)
    assert [line["digest"] for line in lines if "does not match" in line["event"]] == [DIGEST]


@pytest.mark.soak
async def test_a_pull_ignores_the_proxy_variables(
    charts: Charts, repository: Repository, hello: Callable[..., Release], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A proxy would resolve the host itself, so the address filter could not check it."""
    repository.add(chart())
    with served(lambda _: Answer(502)) as proxy:
        monkeypatch.setenv("HTTP_PROXY", f"http://127.0.0.1:{proxy.port}")
        await charts.check(hello().chart)
        assert "do not use HTTPS_PROXY" in (await refused(charts, hello(version="3.0.0").chart)).message
    assert proxy.asked == []
