"""Pulling charts from repositories: logins, versions and the cache."""

import asyncio
import os
import shutil
import stat
from collections.abc import Callable
from pathlib import Path
from ssl import SSLContext
from typing import Any

import pytest
from structlog.testing import capture_logs

from copyhold.apis.problems import Invalid, Problem
from copyhold.manager.render.helm.charts import ChartRef, Charts, Release
from copyhold.manager.render.helm.pull import job as pulling
from tests.manager.render.helm.refusals import RIGHT, WRONG, refused
from tests.support.charts import Answer, Host, Login, Repository, chart, served

pytestmark = pytest.mark.soak

Hello = Callable[..., Release]
Start = Callable[..., Charts]


async def test_a_login_reaches_the_repository(charts: Charts) -> None:
    repository = Repository(RIGHT)
    repository.add(chart())
    with served(repository) as host:
        await charts.check(ChartRef(f"http://127.0.0.1:{host.port}/", "hello", "1.0.0", RIGHT.username, RIGHT.password))
    assert host.seen == [RIGHT.header, RIGHT.header]


@pytest.mark.parametrize(
    ("login", "said"),
    [(WRONG, "refuses the credentials; check"), (Login("", ""), "requires credentials; put them into a Secret")],
)
async def test_a_wrong_login_is_unauthorized(charts: Charts, login: Login, said: str) -> None:
    repository = Repository(RIGHT)
    repository.add(chart())
    with served(repository) as host:
        asked = ChartRef(f"http://127.0.0.1:{host.port}", "hello", "1.0.0", login.username, login.password)
        problem = await refused(charts, asked)
    assert f"unauthorized (401): the repository {said}" in problem.message


async def test_login_is_not_sent_to_another_host(charts: Charts, host: Host, repository: Repository) -> None:
    elsewhere = Repository()
    elsewhere.add(chart())
    with served(elsewhere) as other:
        repository.add(chart(), url=f"http://127.0.0.1:{other.port}/charts/hello-1.0.0.tgz")
        await charts.check(ChartRef(f"http://127.0.0.1:{host.port}", "hello", "1.0.0", RIGHT.username, RIGHT.password))
    assert host.seen == [RIGHT.header]
    assert other.seen == [None]


async def test_a_redirect_to_another_host_loses_the_login(charts: Charts, host: Host, repository: Repository) -> None:
    elsewhere = Repository()
    elsewhere.add(chart())
    with served(elsewhere) as other:
        repository.add(chart())
        there = f"http://127.0.0.1:{other.port}/charts/hello-1.0.0.tgz"
        repository.special["/charts/hello-1.0.0.tgz"] = lambda _: Answer(302, headers={"Location": there})
        await charts.check(ChartRef(f"http://127.0.0.1:{host.port}", "hello", "1.0.0", RIGHT.username, RIGHT.password))
    assert other.seen == [None]


async def test_a_redirect_to_tls_keeps_the_login(charts: Charts, tls: SSLContext) -> None:
    repository = Repository(RIGHT)
    repository.add(chart())
    with served(repository, tls) as secure, served(lambda request: Answer(302, headers={"Location": there(request)})) as plain:

        def there(request: Any) -> str:
            return f"https://127.0.0.1:{secure.port}{request.path}"

        await charts.check(ChartRef(f"http://127.0.0.1:{plain.port}", "hello", "1.0.0", RIGHT.username, RIGHT.password))
    assert secure.seen == [RIGHT.header, RIGHT.header]


@pytest.mark.parametrize(
    ("version", "expected"),
    [("", "1.10.0"), ("~1.2", "1.2.9"), ("1.2.9", "1.2.9"), ("v1.2.0", "1.2.0"), (">=1.0.0-0", "2.0.0-rc.1")],
)
async def test_a_version_is_chosen_as_helm_does(
    charts: Charts, repository: Repository, hello: Hello, version: str, expected: str
) -> None:
    for each in ("1.2.0", "1.10.0", "1.2.9", "2.0.0-rc.1", "not-a-version"):
        template = "kind: A\nmetadata: {name: '{{ .Chart.Version }}'}\n"
        repository.add(chart(version=each, templates={"a.yaml": template}), version=each)
    assert expected in await charts.render(hello(version=version))


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"name": "other"}, "the repository has no chart 'other'"),
        ({"version": "9.9.9"}, "the repository has no version '9.9.9' of it"),
    ],
)
async def test_missing_chart_is_retried_later(
    charts: Charts, repository: Repository, hello: Hello, given: dict[str, str], said: str
) -> None:
    repository.add(chart())
    problem = await refused(charts, hello(**given).chart)
    assert said in problem.message
    assert problem.retry_after == 60


async def test_invalid_version_is_a_spec_error(charts: Charts, repository: Repository, hello: Hello) -> None:
    repository.add(chart())
    with pytest.raises(Invalid, match="version 'newest!' is neither a version"):
        await charts.check(hello(version="newest!").chart)


@pytest.mark.parametrize(
    ("url", "said"),
    [
        ("https://robot:word-of-mouth@127.0.0.1:1", "contains credentials"),
        ("ftp://127.0.0.1:1", "not of the form https://HOST/PATH"),
        ("https://[::1", "is invalid"),
        ("oci://127.0.0.1:1/Upper", "not of the form oci://HOST/PATH"),
        ("file:///etc", "not of the form https://HOST/PATH"),
    ],
)
async def test_invalid_url_is_a_spec_error(charts: Charts, url: str, said: str) -> None:
    with pytest.raises(Invalid, match=said) as caught:
        await charts.check(ChartRef(url, "hello", "1.0.0"))
    assert "word-of-mouth" not in caught.value.message


@pytest.mark.parametrize("body", [b"<html>", b"entries: [1]", b"entries: {hello: &a [*a]}", b"a: b: c", b"", b"[" * 5000])
async def test_invalid_index_is_reported(charts: Charts, repository: Repository, hello: Hello, body: bytes) -> None:
    repository.special["/index.yaml"] = lambda _: Answer(body=body)
    problem = await refused(charts, hello().chart)
    assert "is not the index of a chart repository" in problem.message


async def test_archive_must_match_the_digest_in_the_index(charts: Charts, repository: Repository, hello: Hello) -> None:
    repository.add(chart())
    repository.special["/charts/hello-1.0.0.tgz"] = lambda _: Answer(body=chart(values={"greeting": "other"}))
    assert "does not match the digest" in (await refused(charts, hello().chart)).message


@pytest.mark.parametrize("path", ["/index.yaml", "/charts/hello-1.0.0.tgz"])
async def test_truncated_response_is_refused(charts: Charts, repository: Repository, hello: Hello, path: str) -> None:
    """With a truncated index, another version could seem to be the latest."""
    repository.add(chart())
    repository.add(chart(version="2.0.0"), version="2.0.0")
    archive = chart()
    index = (
        b"apiVersion: v1\nentries:\n  hello:\n  - {name: hello, version: 1.0.0, urls: [charts/hello-1.0.0.tgz]}\n"
        b"  - {name: hello, version: 2.0.0, urls: [charts/hello-2.0.0.tgz]}\n"
    )
    whole = {"/index.yaml": index, "/charts/hello-1.0.0.tgz": archive}[path]
    cut = whole[: whole.rindex(b"  - ")] if path == "/index.yaml" else whole[:100]
    repository.special[path] = lambda _: Answer(body=cut, headers={"Content-Length": str(len(whole))})
    problem = await refused(charts, hello(version="" if path == "/index.yaml" else "1.0.0").chart)
    assert "127.0.0.1 closed the connection during its response" in problem.message


async def test_query_of_a_repository_is_sent_only_to_relative_urls(charts: Charts) -> None:
    """Some repositories have a token in the query."""
    index = (
        b"apiVersion: v1\nentries:\n  hello:\n  - {name: hello, version: 1.0.0, urls: [hello-1.0.0.tgz]}\n"
        b"  - {name: hello, version: 2.0.0, urls: ['//127.0.0.2:1/hello-2.0.0.tgz']}\n"
    )
    answers = {"/team/index.yaml?sig=a%2Bb": index, "/team/hello-1.0.0.tgz?sig=a%2Bb": chart()}
    with served(lambda request: Answer(body=answers[request.path])) as host:
        url = f"http://127.0.0.1:{host.port}/team?sig=a%2Bb"
        await charts.check(ChartRef(url, "hello", "1.0.0"))
        problem = await refused(charts, ChartRef(url, "hello", "2.0.0"))
    assert "sig" not in problem.message
    assert host.asked == [*answers, "/team/index.yaml?sig=a%2Bb"]


async def test_unescaped_url_in_an_index_is_escaped(charts: Charts, repository: Repository, hello: Hello) -> None:
    repository.add(chart(), url="für uns/hello-1.0.0.tgz")
    repository.special["/f%C3%BCr%20uns/hello-1.0.0.tgz"] = lambda _: Answer(body=chart())
    await charts.check(hello().chart)


async def test_pull_from_a_silent_server_times_out(start: Start, repository: Repository, hello: Hello) -> None:
    over = asyncio.Event()
    loop = asyncio.get_running_loop()

    def silent(_: Any) -> Answer:
        asyncio.run_coroutine_threadsafe(over.wait(), loop).result()
        return Answer()

    repository.special["/index.yaml"] = silent
    try:
        problem = await refused(start(pulls=pulling.PullLimits(wall=1)), hello().chart)
    finally:
        over.set()
    assert "did not finish within 1 s" in problem.message


async def test_concurrent_requests_share_one_pull(charts: Charts, repository: Repository, host: Host, hello: Hello) -> None:
    repository.add(chart())
    release = hello()
    tasks = [asyncio.create_task(charts.check(release.chart)) for _ in range(10)]
    await asyncio.sleep(0)
    tasks[0].cancel()
    results = await asyncio.gather(*tasks, return_exceptions=True)
    assert isinstance(results[0], asyncio.CancelledError)
    assert results[1:] == [None] * 9
    await charts.check(release.chart)
    assert (host.count("index.yaml"), host.count(".tgz")) == (1, 1)


@pytest.mark.parametrize(("version", "latest", "pulls"), [("", 60.0, 1), ("", 0.0, 2), ("~1.0", 0.0, 2), ("1.0.0", 0.0, 1)])
async def test_exact_version_is_cached_and_the_latest_is_pulled_again(
    start: Start, repository: Repository, host: Host, hello: Hello, version: str, latest: float, pulls: int
) -> None:
    repository.add(chart())
    charts = start(latest=latest)
    for _ in range(2):
        await charts.check(hello(version=version).chart)
    assert host.count(".tgz") == pulls


async def test_the_last_archive_of_a_range_is_used_only_with_the_same_credentials(
    start: Start, repository: Repository, hello: Hello
) -> None:
    repository.add(chart())
    charts = start(latest=0.0)
    release = hello(version="~1.0")
    digest = (await charts.archive(release)).digest
    repository.special["/index.yaml"] = lambda _: Answer(429)
    assert (await charts.archive(release)).digest == digest
    assert "returned 429" in charts.outage(release.chart)
    await refused(charts, hello(version="~1.0", username="other", password="other").chart)

    repository.special.clear()
    await charts.check(release.chart)
    assert not charts.outage(release.chart)


async def test_least_recently_used_archives_are_evicted(
    charts: Charts, repository: Repository, hello: Hello, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The temporary folder is in memory, and the archives may use half of it."""
    made = {f"{number}.0.0": chart(version=f"{number}.0.0") for number in (1, 2, 3)}
    usage = shutil.disk_usage(folder)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: usage._replace(total=5 * max(map(len, made.values()))))
    for version, archive in made.items():
        repository.add(archive, version=version)
        await charts.check(hello(version=version).chart)
    (kept,) = (Path(entry.path) for entry in os.scandir(folder))
    assert {file.read_bytes() for file in kept.iterdir()} == {made["2.0.0"], made["3.0.0"]}


async def test_archive_that_cannot_be_stored_is_reported(
    charts: Charts, repository: Repository, hello: Hello, folder: Path
) -> None:
    repository.add(chart())
    await charts.check(hello().chart)
    (kept,) = (Path(entry.path) for entry in os.scandir(folder))
    kept.rename(folder / "away")
    try:
        problem = await refused(charts, hello(version="").chart)
    finally:
        (folder / "away").rename(kept)
    assert "the chart cannot be stored (No such file or directory): free some disk space" in problem.message


async def test_cache_is_not_shared_between_logins(charts: Charts) -> None:
    repository = Repository(RIGHT)
    repository.add(chart())
    with served(repository) as host:
        url = f"http://127.0.0.1:{host.port}"
        await charts.check(ChartRef(url, "hello", "1.0.0", RIGHT.username, RIGHT.password))
        await refused(charts, ChartRef(url, "hello", "1.0.0"))


async def test_pulled_files_are_readable_only_by_their_owner(
    charts: Charts, repository: Repository, hello: Hello, folder: Path
) -> None:
    repository.add(chart())
    await charts.check(hello().chart)
    (kept,) = map(Path, (entry.path for entry in os.scandir(folder)))
    assert stat.S_IMODE(kept.lstat().st_mode) == 0o700
    assert [stat.S_IMODE(entry.stat().st_mode) for entry in os.scandir(kept)] == [0o600]


async def test_closing_ends_pulls_that_are_under_way(start: Start, repository: Repository, hello: Hello) -> None:
    charts = start()
    repository.add(chart())
    task = asyncio.create_task(charts.check(hello().chart))
    await asyncio.sleep(0)
    await charts.close()
    await charts.close()
    assert isinstance((await asyncio.gather(task, return_exceptions=True))[0], asyncio.CancelledError | Problem)


async def test_a_pull_is_one_line_of_the_log(charts: Charts, repository: Repository, hello: Hello) -> None:
    repository.add(chart())
    with capture_logs() as lines:
        await charts.check(hello(username=RIGHT.username, password=RIGHT.password).chart)
    (line,) = lines
    assert {"event", "chart", "digest", "bytes", "seconds"} <= set(line)
    assert RIGHT.password not in repr(line)


async def test_no_credential_is_an_argument_of_a_process(charts: Charts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Every user on the host can read the arguments of a process, and the same user can read its environment."""
    started: list[str] = []
    create = asyncio.create_subprocess_exec

    async def watched(*command: str, **options: Any) -> asyncio.subprocess.Process:
        started.append(repr((command, options["env"])))
        return await create(*command, **options)

    monkeypatch.setattr(asyncio, "create_subprocess_exec", watched)
    repository = Repository(RIGHT)
    repository.add(chart())
    with served(repository) as host:
        asked = ChartRef(f"http://127.0.0.1:{host.port}", "hello", "1.0.0", RIGHT.username, RIGHT.password)
        await charts.render(Release(asked, "web", "shop", values="greeting: word-of-mouth"))
    assert len(started) > 1
    assert not any(part in text for text in started for part in (RIGHT.password, RIGHT.encoded, "word-of-mouth"))
