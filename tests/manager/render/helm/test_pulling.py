"""Charts from repositories: logins, versions, and what is kept of them."""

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

from apis.problems import Invalid, Problem
from manager.render.helm.charts import ChartRef, Charts, Release
from manager.render.helm.pull import job as pulling
from tests.manager.render.helm.refusals import RIGHT, WRONG, refused
from tests.support.charts import Answer, Host, Login, Repository, chart, served

Hello = Callable[..., Release]
Start = Callable[..., Charts]


async def test_a_login_reaches_the_repository(charts: Charts) -> None:
    """The index and the archive are asked for with the same header."""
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
    """The message says that it is the login, and what to do; neither the login nor the server's page is in it."""
    repository = Repository(RIGHT)
    repository.add(chart())
    with served(repository) as host:
        asked = ChartRef(f"http://127.0.0.1:{host.port}", "hello", "1.0.0", login.username, login.password)
        problem = await refused(charts, asked)
    assert f"unauthorized (401): the repository {said}" in problem.message


async def test_a_login_is_for_the_repository_alone(charts: Charts, host: Host, repository: Repository) -> None:
    """An archive that the index puts on another host is asked for without it."""
    elsewhere = Repository()
    elsewhere.add(chart())
    with served(elsewhere) as other:
        repository.add(chart(), url=f"http://127.0.0.1:{other.port}/charts/hello-1.0.0.tgz")
        await charts.check(ChartRef(f"http://127.0.0.1:{host.port}", "hello", "1.0.0", RIGHT.username, RIGHT.password))
    assert host.seen == [RIGHT.header]
    assert other.seen == [None]


async def test_a_redirect_to_another_host_loses_the_login(charts: Charts, host: Host, repository: Repository) -> None:
    """It is followed, and the header stays behind."""
    elsewhere = Repository()
    elsewhere.add(chart())
    with served(elsewhere) as other:
        repository.add(chart())
        there = f"http://127.0.0.1:{other.port}/charts/hello-1.0.0.tgz"
        repository.special["/charts/hello-1.0.0.tgz"] = lambda _: Answer(302, headers={"Location": there})
        await charts.check(ChartRef(f"http://127.0.0.1:{host.port}", "hello", "1.0.0", RIGHT.username, RIGHT.password))
    assert other.seen == [None]


async def test_a_redirect_to_tls_keeps_the_login(charts: Charts, tls: SSLContext) -> None:
    """A host that is asked in the open and wants to be asked in secret is the same host."""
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
    """None is the latest that is no pre-release; a constraint is satisfied by the highest."""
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
async def test_what_the_repository_does_not_have_may_come(
    charts: Charts, repository: Repository, hello: Hello, given: dict[str, str], said: str
) -> None:
    """A chart that is not published yet is asked for again later."""
    repository.add(chart())
    problem = await refused(charts, hello(**given).chart)
    assert said in problem.message
    assert problem.retry_after == 60


async def test_what_is_neither_version_nor_constraint_is_the_authors_mistake(
    charts: Charts, repository: Repository, hello: Hello
) -> None:
    """Asking again would give the same."""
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
async def test_a_url_that_cannot_be_pulled_from_is_the_authors_mistake(charts: Charts, url: str, said: str) -> None:
    """It is named without what may be secret in it."""
    with pytest.raises(Invalid, match=said) as caught:
        await charts.check(ChartRef(url, "hello", "1.0.0"))
    assert "word-of-mouth" not in caught.value.message


@pytest.mark.parametrize("body", [b"<html>", b"entries: [1]", b"entries: {hello: &a [*a]}", b"a: b: c", b"", b"[" * 5000])
async def test_what_is_no_index_is_told(charts: Charts, repository: Repository, hello: Hello, body: bytes) -> None:
    """Whatever a server sends instead, it is the repository that is named."""
    repository.special["/index.yaml"] = lambda _: Answer(body=body)
    problem = await refused(charts, hello().chart)
    assert "is not the index of a chart repository" in problem.message


async def test_an_archive_is_the_one_that_the_index_tells_of(charts: Charts, repository: Repository, hello: Hello) -> None:
    """What was exchanged on the way is not used."""
    repository.add(chart())
    repository.special["/charts/hello-1.0.0.tgz"] = lambda _: Answer(body=chart(values={"greeting": "other"}))
    assert "does not match the digest" in (await refused(charts, hello().chart)).message


@pytest.mark.parametrize("path", ["/index.yaml", "/charts/hello-1.0.0.tgz"])
async def test_an_answer_that_breaks_off_is_none(charts: Charts, repository: Repository, hello: Hello, path: str) -> None:
    """Of an index that is cut another version would be taken for the latest; and what is cut today is whole tomorrow."""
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


async def test_the_query_of_a_repository_goes_to_what_is_relative_to_it(charts: Charts) -> None:
    """Some have their token in it; no message shows it, and what the index puts elsewhere does not get it."""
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


async def test_a_url_is_escaped_where_that_is_left_to_us(charts: Charts, repository: Repository, hello: Hello) -> None:
    """An index may name an archive with a space or another alphabet."""
    repository.add(chart(), url="für uns/hello-1.0.0.tgz")
    repository.special["/f%C3%BCr%20uns/hello-1.0.0.tgz"] = lambda _: Answer(body=chart())
    await charts.check(hello().chart)


async def test_a_server_that_is_silent_has_a_bound(start: Start, repository: Repository, hello: Hello) -> None:
    """The pull ends without an answer of the server."""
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


async def test_many_who_ask_at_once_are_one_pull(charts: Charts, repository: Repository, host: Host, hello: Hello) -> None:
    """Whoever asks while a pull is under way shares it, and one who gives up takes it from nobody."""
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
async def test_only_what_may_move_is_pulled_again(
    start: Start, repository: Repository, host: Host, hello: Hello, version: str, latest: float, pulls: int
) -> None:
    """A latest version is good for a while, an exact one for good."""
    repository.add(chart())
    charts = start(latest=latest)
    for _ in range(2):
        await charts.check(hello(version=version).chart)
    assert host.count(".tgz") == pulls


async def test_archives_leave_room_for_what_is_pulled_next(
    charts: Charts, repository: Repository, hello: Hello, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """They are kept in memory, as large as somebody made it: half of it is theirs, and the least used go first."""
    made = {f"{number}.0.0": chart(version=f"{number}.0.0") for number in (1, 2, 3)}
    usage = shutil.disk_usage(folder)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: usage._replace(total=5 * max(map(len, made.values()))))
    for version, archive in made.items():
        repository.add(archive, version=version)
        await charts.check(hello(version=version).chart)
    (kept,) = (Path(entry.path) for entry in os.scandir(folder))
    assert {file.read_bytes() for file in kept.iterdir()} == {made["2.0.0"], made["3.0.0"]}


async def test_an_archive_that_cannot_be_kept_says_so(charts: Charts, repository: Repository, hello: Hello, folder: Path) -> None:
    """It is no fault of the repository, and tried again."""
    repository.add(chart())
    await charts.check(hello().chart)
    (kept,) = (Path(entry.path) for entry in os.scandir(folder))
    kept.rename(folder / "away")
    try:
        problem = await refused(charts, hello(version="").chart)
    finally:
        (folder / "away").rename(kept)
    assert "the chart cannot be stored (No such file or directory): free some disk space" in problem.message


async def test_another_login_is_another_pull(charts: Charts) -> None:
    """Who has no login gets nothing out of what another one pulled."""
    repository = Repository(RIGHT)
    repository.add(chart())
    with served(repository) as host:
        url = f"http://127.0.0.1:{host.port}"
        await charts.check(ChartRef(url, "hello", "1.0.0", RIGHT.username, RIGHT.password))
        await refused(charts, ChartRef(url, "hello", "1.0.0"))


async def test_what_was_pulled_is_for_us_alone(charts: Charts, repository: Repository, hello: Hello, folder: Path) -> None:
    """The folder and the archive have no rights for others."""
    repository.add(chart())
    await charts.check(hello().chart)
    (kept,) = map(Path, (entry.path for entry in os.scandir(folder)))
    assert stat.S_IMODE(kept.lstat().st_mode) == 0o700
    assert [stat.S_IMODE(entry.stat().st_mode) for entry in os.scandir(kept)] == [0o600]


async def test_closing_ends_pulls_that_are_under_way(start: Start, repository: Repository, hello: Hello) -> None:
    """Nobody waits for them any more, and nothing stays."""
    charts = start()
    repository.add(chart())
    task = asyncio.create_task(charts.check(hello().chart))
    await asyncio.sleep(0)
    await charts.close()
    await charts.close()
    assert isinstance((await asyncio.gather(task, return_exceptions=True))[0], asyncio.CancelledError | Problem)


async def test_a_pull_is_one_line_of_the_log(charts: Charts, repository: Repository, hello: Hello) -> None:
    """It tells the chart, where from, its digest and size, and no credential."""
    repository.add(chart())
    with capture_logs() as lines:
        await charts.check(hello(username=RIGHT.username, password=RIGHT.password).chart)
    (line,) = lines
    assert {"event", "chart", "digest", "bytes", "seconds"} <= set(line)
    assert RIGHT.password not in repr(line)


async def test_no_credential_is_an_argument_of_a_process(charts: Charts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Arguments can be seen by everybody on the host, and the environment by whoever is the same user."""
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
