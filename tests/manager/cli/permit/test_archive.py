"""`permit export` of many permits as JSON lines, and `permit verify` of such a file."""

import json
import tracemalloc
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path

import pytest
import yaml

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.manager.dryrun import files
from copyhold.manager.permits.export import bundle
from copyhold.manager.permits.status import is_recent
from copyhold.policy.permits.status.transition import Transition
from tests.manager.cli.permit.fake_cluster import NOW, PLACE, SYSTEM, Open, active, call, keys, permit, requested, went

EXPIRED = went(active(), Transition(Phase.EXPIRED, SYSTEM, "ExpiredBySystem"))
LINES = [json.dumps(bundle(each, keys())) for each in (requested("first"), active(), requested("last"))]


def names(output: str) -> list[str]:
    """The permit on each line of an export."""
    return [json.loads(line)["items"][0]["metadata"]["name"] for line in output.splitlines()]


def test_an_export_has_one_line_for_each_permit_and_verifies_from_standard_input(opened: Open) -> None:
    odd = permit("odd", reason="a\u2028b\x85c\x9b2J\nü")
    elsewhere = permit("elsewhere")
    elsewhere["metadata"]["namespace"] = "other"
    opened(active(), odd, elsewhere, keys())
    exported = call("export").stdout
    assert names(exported) == ["incident-1042", "odd"]
    assert exported.replace("\n", "").isprintable()
    assert names(call("export", "-A").stdout) == ["incident-1042", "odd", "elsewhere"]
    assert call("verify", "-", stdin=exported).exit_code == 0
    opened()
    result = call("verify", "-", "--keys", "-", stdin=exported)
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (0, "proved: all 2 lines")


@pytest.mark.parametrize(
    ("one", "days", "selected"),
    [
        pytest.param(EXPIRED, 30, True, id="a transition at the limit"),
        pytest.param(EXPIRED, 31, False, id="an older transition"),
        pytest.param(active(), 31, True, id="still Active"),
        pytest.param(EXPIRED | {"status": EXPIRED["status"] | {"processedItems": [{}]}}, 31, True, id="not revoked yet"),
        pytest.param(permit(), 1, True, id="no transition yet"),
    ],
)
def test_since_selects_permits_with_recent_transitions_or_remaining_access(one: Manifest, days: int, *, selected: bool) -> None:
    assert is_recent(one, 30 * 86400, NOW + timedelta(days=days)) is selected


def test_the_last_notification_of_a_permit_is_read_as_its_export(opened: Open) -> None:
    opened(permit(), keys())
    message = {"type": "permit.expired", "data": {"export": json.loads(call("export", "incident-1042").stdout)}}
    assert call("verify", "-", "--keys", "-", stdin=json.dumps(message)).exit_code == 0


def test_empty_export_does_not_verify(opened: Open) -> None:
    """`--since` leaves out the only permit, which is an hour old."""
    opened(permit(), keys())
    assert names(call("export", "--since", "2h").stdout) == ["incident-1042"]
    exported = call("export", "--since", "30m")
    assert (exported.exit_code, exported.stdout, exported.stderr) == (0, "", f"no permits to export in namespace {PLACE}\n")
    assert [call("verify", "-", stdin=text).exit_code for text in ("", "\r\n\r\n", "\ufeff")] == [1, 1, 1]


@pytest.mark.parametrize("words", [["-A"], ["--since", "1d"]])
def test_permit_name_cannot_be_combined_with_the_options_for_many_permits(words: list[str]) -> None:
    assert call("export", "incident-1042", *words).exit_code == 2


@pytest.mark.parametrize("number", [1, 3])
@pytest.mark.parametrize(
    ("spoil", "says"),
    [
        pytest.param(lambda line: line[:-9], "it is not JSON", id="truncated"),
        pytest.param(lambda _: "Warning: something", "it is not JSON", id="text"),
        pytest.param(lambda _: "[]", "contains 0 ResourcePermits", id="no permit"),
        pytest.param(lambda line: line.replace("INC-1042", "other"), "spec.requester.seal", id="changed"),
        pytest.param(lambda _: '{"kind": "ResourcePermit", "metadata": {}, "status": 1}', "seal is missing", id="malformed"),
        pytest.param(lambda _: '{"kind": "ConfigMap", "data": 1}', "contains 0 ResourcePermits", id="malformed keys"),
    ],
)
def test_one_bad_line_fails_the_file(number: int, spoil: Callable[[str], str], says: str) -> None:
    text = "\n".join(spoil(line) if at == number else line for at, line in enumerate(LINES, 1))
    result = call("verify", "-", "--keys", "-", stdin=text)
    assert result.exit_code == 1
    assert f"1 of 3 lines failed; the first is line {number}" in result.stderr
    assert says in result.stderr
    assert [line.split()[0] for line in result.stdout.splitlines()] == ["BROKEN" if at == number else "ok" for at in (1, 2, 3)]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    "text",
    [
        pytest.param("\n\n".join(LINES) + "\n", id="lines"),
        pytest.param("\n\ufeff".join(LINES), id="concatenated files"),
        pytest.param(LINES[0] + "\n", id="one line"),
        pytest.param(json.dumps(bundle(active(), keys()), indent=2), id="one document"),
        pytest.param(f"---\n{json.dumps(active())}\n---\n{json.dumps(keys())}\n", id="JSON in YAML documents"),
        pytest.param(f"applied: |\n  {LINES[0]}\n{yaml.safe_dump(bundle(active(), keys()))}", id="JSON in a YAML value"),
    ],
)
def test_a_file_from_windows_verifies(text: str, encoding: str, tmp_path: Path) -> None:
    path = tmp_path / "export"
    path.write_text(text, encoding=encoding, newline="\r\n")
    result = call("verify", str(path), "--keys", str(path))
    assert (result.exit_code, result.stderr) == (0, "")


def test_a_known_hash_must_be_on_one_of_the_lines() -> None:
    """This detects a line that was removed."""
    words = ("verify", "-", "--keys", "-", "--known", active()["status"]["transitions"][-1]["hash"])
    assert [call(*words, stdin="\n".join(lines)).exit_code for lines in (LINES, LINES[::2])] == [0, 1]


@pytest.mark.parametrize("command", ["report", "verify"])
def test_memory_does_not_follow_the_size_of_an_archive(command: str, tmp_path: Path) -> None:
    path, line = tmp_path / "archive.jsonl", json.dumps(bundle(permit(reason="x" * 100_000), keys())) + "\n"
    words = (command, str(path), "--keys", str(path))
    path.write_text(line * 2)
    call(*words)  # it imports the modules
    path.write_text(line * 100)
    tracemalloc.start()
    try:
        code, peak = call(*words).exit_code, tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert (code, peak < path.stat().st_size / 2) == (0, True)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16", "utf-32-be"])
def test_lines_are_the_same_text_wherever_a_piece_of_the_file_ends(encoding: str, tmp_path: Path, monkeypatch) -> None:
    path = tmp_path / "file"
    path.write_bytes("a\r\n\ufeffü漢\r\r\n\u2028😀\n\x1a".encode(encoding))
    for size in range(4, 12):
        monkeypatch.setattr(files, "_CHUNK", size)
        assert list(files.read_lines(str(path))) == files.read_text(str(path)).split("\n")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_a_late_line_that_is_not_text_is_named(encoding: str, tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.write_bytes(("\ufeff" + "abc\n" * 50_000 + "\udc00").encode(encoding, "surrogatepass"))
    with pytest.raises(Invalid, match="line 50001: is not text"):
        list(files.read_lines(str(path)))
