"""The exit code and the output of a soak of several areas."""

import sys

import pytest

from tests import soak


@pytest.mark.parametrize(("failing", "code"), [("none", 0), ("a", 1)])
def test_every_area_runs_and_a_failed_one_fails_the_soak(tmp_path, monkeypatch, capsys, failing, code):
    monkeypatch.setattr(soak, "LOGS", tmp_path)
    monkeypatch.setattr(soak, "_command", lambda area, _: [sys.executable, "-c", f"print('ran'); exit({area == failing})"])
    assert soak.main(["a", "b", "c"], []) == code
    output = capsys.readouterr().out
    assert output.count("\nran\n") == 3
    assert output.endswith(f"failed areas: {failing}\n")
