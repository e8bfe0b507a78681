"""`copyhold permit activity` for all permits of a namespace and a period."""

import json
from pathlib import Path

import pytest

from apis.meta import Manifest
from tests.manager.cli.permit.test_activity import BEGUN, EXPIRED, at, event, lines, report, run
from tests.manager.permits.lifecycle import Life
from tests.support.permits import role_binding

LOG = lines(event(15), event(25), event(35), event(16, "own/mail"))


def ended_permit(name: str, namespace: str, start: int) -> Manifest:
    """A permit of ten minutes with the binding `own`."""
    made = json.loads(json.dumps(Life().active().permit).replace("solar", namespace))
    made["metadata"] |= {"name": name, "uid": name}
    status = made["status"]
    status["request"]["resources"][0]["targets"] = [role_binding("own", namespace, "admin", "alice")]
    changes = (BEGUN | {"timestamp": at(start), "until": at(start + 10)}, EXPIRED | {"timestamp": at(start + 10)})
    status["transitions"] = [status["transitions"][0] | each for each in changes]
    return made


@pytest.fixture(autouse=True)
def archive(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("permit.json").write_bytes(
        lines(ended_permit("late", "shop", 30), ended_permit("early", "shop", 10), ended_permit("mail", "mail", 11))
    )


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ("-A", {"early": ["25", "15"], "mail": ["16"], "late": ["35"]}),
        ("-n shop --since 2026-03-01", {"early": ["25", "15"], "late": ["35"]}),
        (f"-n shop --until {at(29)}", {"early": ["25", "15"]}),
        ("--user dave", {}),
        ("--approver dave", {}),
        ("--template other", {}),
    ],
)
def test_each_selected_permit_has_only_its_own_requests(flags: str, expected: dict[str, list[str]]) -> None:
    found = report(LOG, *flags.split())["permits"]
    assert {each["permit"]["name"]: [request["time"][14:16] for request in each["requests"]] for each in found} == expected


def test_a_damaged_permit_does_not_hide_the_others() -> None:
    Path("permit.json").write_bytes(lines(ended_permit("good", "shop", 10), ended_permit("bad", "shop", 30) | {"spec": 1}))
    result = run(LOG, "-A")
    assert result.exit_code == 1
    assert result.stdout.startswith("ResourcePermit shop/good: from")
    assert "shop/bad" in result.stderr


@pytest.mark.parametrize(("flags", "message"), [("--since soon", "is not a time"), ("--name early -A", "remove the name")])
def test_wrong_filters_are_refused(flags: str, message: str) -> None:
    result = run(LOG, *flags.split())
    assert (result.exit_code, message in result.stderr) == (2, True)
