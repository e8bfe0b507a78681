"""The `copyhold cel` command: inputs, the printed type, value and cost, and error positions."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main


def call(*words: str, stdin: bytes | None = None) -> Result:
    """Run the command in this process."""
    return CliRunner().invoke(main, ["cel", *words], input=stdin, prog_name="copyhold")


def value(*words: str) -> Any:
    """The value that the command shows."""
    result = call(*words)
    assert result.exit_code == 0, result.stderr
    return yaml.safe_load(result.stdout)["value"]


def test_type_value_and_cost_are_shown() -> None:
    result = call("object.spec.replicas > 1", "--var", "object={spec: {replicas: 3}}")
    assert (result.exit_code, result.stdout) == (0, "type: bool\nvalue: true\ncost: 5\n")


def test_dynamic_type_is_taken_from_the_value() -> None:
    shown = json.loads(call("object.a", "--var", "object={a: [1]}", "-o", "json").stdout)
    assert shown == {"type": "dyn", "valueType": "list", "value": [1], "cost": 2}


@pytest.mark.parametrize(
    ("words", "wanted"),
    [
        pytest.param(["x", "--var", "x=010"], 8, id="numbers as kubectl reads them"),
        pytest.param(["x", "--var", "x=null"], None, id="null"),
        pytest.param(["x", "--var", "x=a=b"], "a=b", id="an equals sign in a value"),
        pytest.param(["x + 1u", "--var", "x=1", "--type", "x=uint"], 2, id="an unsigned number"),
        pytest.param(["x / 2.0", "--var", "x=1", "--type", "x=double"], 0.5, id="a whole number for a double"),
        pytest.param(["x", "--var", "x=1h", "--type", "x=duration"], "3600s", id="a duration"),
        pytest.param(["size(x)", "--var", "x=AAEC", "--type", "x=bytes"], 3, id="bytes in base64"),
        pytest.param(["x", "--var", "x=2026-01-01T00:00:00+01:00", "--type", "x=timestamp"], "2025-12-31T23:00:00Z", id="a time"),
        pytest.param(
            ["now", "--var", "now=2026-01-01T00:00:00.000000001Z"], "2026-01-01T00:00:00.000000001Z", id="now is overridden"
        ),
        pytest.param(["x[0] + 1", "--var", "x=[1]", "--type", "x=list(int)"], 2, id="a list"),
        pytest.param(["now > timestamp('2026-01-01T00:00:00Z')"], True, id="now is the current time"),
        pytest.param(["b'abc'"], "YWJj", id="bytes are printed in base64"),
        pytest.param(["[optional.none(), optional.of(1)]"], [None, 1], id="optional values"),
        pytest.param(["{true: 1u, false: 2u}"], {"true": 1, "false": 2}, id="keys that are not strings"),
        pytest.param(["cidr('10.0.0.0/8')"], "10.0.0.0/8", id="a value of a library"),
        pytest.param(["type(1)"], "int", id="a type"),
        pytest.param(["--", "-1.0 / 0.0"], "-inf", id="infinity"),
    ],
)
def test_values_are_read_from_yaml_and_printed(words: list[str], wanted: Any) -> None:
    assert value(*words) == wanted


def test_a_value_comes_from_a_file_or_standard_input(tmp_path: Path) -> None:
    file = tmp_path / "object.yaml"
    file.write_text("kind: ConfigMap\ndata: {a: '1'}\n")
    assert value("object.data.a", "--var", f"object=@{file}") == "1"
    assert 'value: "2"' in call("object.data.a", "--var", "object=@-", stdin=b"data: {a: '2'}").stdout


def test_evaluation_error_exits_with_1_and_shows_the_position() -> None:
    result = call("1 == 1 &&\n  [1].all(x, x / 0 == 1)")
    assert (result.exit_code, result.stdout) == (1, "")
    assert result.stderr.splitlines() == [
        "copyhold: line 2, column 16: division by zero",
        "    [1].all(x, x / 0 == 1)",
        "                 ^",
    ]


def test_compile_error_exits_with_2() -> None:
    result = call("nothing == 1")
    assert (result.exit_code, result.stdout) == (2, "")
    assert result.stderr.startswith("copyhold: line 1, column 1: there is no variable `nothing`")


def test_caret_position_accounts_for_wide_characters() -> None:
    result = call("'\N{CAT FACE}\N{CAT FACE}' + 1")
    assert result.stderr.splitlines()[1:] == ["  '\N{CAT FACE}\N{CAT FACE}' + 1", "         ^"]


def test_long_line_is_cut_around_the_error() -> None:
    line, caret = call(" + ".join(["1"] * 200) + " + 'a' + 1 + " + " + ".join(["1"] * 200)).stderr.splitlines()[1:]
    assert line.startswith("  ...")
    assert line.endswith("...")
    assert len(line) < 120
    assert line[caret.index("^") :].startswith("+ 'a'")


def test_exceeding_the_cost_limit_is_an_evaluation_error() -> None:
    result = call("x.all(a, x.all(b, x.all(c, true)))", "--var", f"x={list(range(200))}")
    assert result.exit_code == 1
    assert "budget" in result.stderr


def test_errors_are_printed_as_json_on_request() -> None:
    shown = json.loads(call("1 +", "-o", "json").stdout)
    assert shown["error"].keys() == {"message", "line", "column"}
    assert (shown["error"]["line"], shown["error"]["column"]) == (1, 4)


@pytest.mark.parametrize(
    ("words", "said"),
    [
        pytest.param(["1", "--var", "x"], "NAME=VALUE", id="no value"),
        pytest.param(["1", "--var", "a-b=1"], "NAME=VALUE", id="no name"),
        pytest.param(["1", "--var", "x=@nothing.yaml"], "cannot be read", id="no file"),
        pytest.param(["1", "--var", "x={"], "--var x: the value line 1", id="no YAML"),
        pytest.param(["1", "--type", "x=strng"], "not a type", id="an unknown type"),
        pytest.param(["1", "--type", "x=list(strng)"], "not a type", id="an unknown item type"),
        pytest.param(["1", "--type", "x=list(int, int)"], "not a type", id="too many parameters"),
        pytest.param(["1", "--var", "x=a", "--type", "x=int"], "not of type int", id="a value of another type"),
        pytest.param(["1", "--var", "x=-1", "--type", "x=uint"], "not of type uint", id="a number below zero"),
        pytest.param(["1", "--var", "x=later", "--type", "x=timestamp"], "not of type google.protobuf.Timestamp", id="no time"),
        pytest.param(
            ["1", "--var", "x=1", "--type", "x=duration"], "not of type google.protobuf.Duration", id="a number for a duration"
        ),
        pytest.param(["1", "--var", "x=a", "--type", "x=bytes"], "not of type bytes", id="no base64"),
        pytest.param(["1", "--var", "x=true", "--type", "x=double"], "not of type double", id="a bool for a double"),
        pytest.param([], "EXPRESSION", id="no expression"),
    ],
)
def test_usage_error_exits_with_2(words: list[str], said: str) -> None:
    result = call(*words)
    assert result.exit_code == 2
    assert said in result.stderr
