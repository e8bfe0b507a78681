"""Unlike in Go, the Sprig functions have limits, use UTC, and get the time and randomness from the caller."""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta, timezone
from random import Random
from typing import Any

import pytest

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.functions import FUNCTIONS as BUILTIN
from copyhold.manager.render.gotemplate.sprig import ABSENT, FUNCTIONS
from copyhold.manager.render.gotemplate.template import parse
from copyhold.manager.render.gotemplate.value import decoded
from copyhold.manager.render.wire import WorkerLimits

NOON = datetime(2026, 11, 30, 12, tzinfo=UTC)
CYCLE = '{{ $d := dict }}{{ $_ := set $d "self" $d }}'
LONG = '{{ $x := repeat 1000000 "%s" }}'
DOUBLED = "{{ $l := list 1 }}{{ range until 60 }}{{ $l = concat $l $l }}{{ end }}"


def rendered(text: str, data: Mapping[str, Any] | None = None, **given: Any) -> str:
    """The output of a template that has sprig's functions."""
    return parse("test", text, {**BUILTIN, **FUNCTIONS}).execute(decoded(data or {}), **given)


def refusal(text: str, **given: Any) -> str:
    """The error of a template."""
    with pytest.raises(TemplateError) as refused:
        rendered(text, **given)
    return refused.value.message


@pytest.mark.parametrize("name", sorted(ABSENT))
def test_omitted_functions_are_not_defined(name: str) -> None:
    assert refusal(f"{{{{ {name} }}}}") == f'template: test:1: function "{name}" not defined'
    assert ABSENT[name]


def test_function_has_its_name_for_error_messages() -> None:
    assert {name: function.name for name, function in FUNCTIONS.items()} == {name: name for name in FUNCTIONS}


def test_time_is_that_of_the_execution_in_utc() -> None:
    east = NOON.astimezone(timezone(timedelta(hours=5)))
    text = (
        '{{ now }} {{ now | date "15:04 MST" }} {{ ago 0 }} {{ now | dateModify "-36h" | durationRound }} {{ date "2006" "x" }}'
    )
    expected = "2026-11-30 12:00:00 +0000 UTC 12:00 UTC 498900h0m0s 1d 2026"
    assert rendered(text, now=NOON) == expected
    assert rendered(text, now=east) == expected


@pytest.mark.parametrize("call", ["now", "ago 0", 'htmlDate "x"', 'durationRound (toDate "2006" "2020")'])
def test_time_functions_fail_without_a_given_time(call: str) -> None:
    assert "the time is not available here" in refusal(f"{{{{ {call} }}}}")


DRAWN = (
    "{{ randAlphaNum 12 }} {{ randAlpha 5 }} {{ randNumeric 5 }} {{ randAscii 5 | b64enc }} {{ randInt -5 500 }} "
    '{{ randBytes 6 }} {{ shuffle "abcdef" }} {{ uuidv4 }} {{ encryptAES "k" "text" }}'
)


def test_randomness_comes_from_the_given_source() -> None:
    texts = [rendered(DRAWN, random=Random(seed).randbytes) for seed in (1, 1, 2)]
    assert texts[0] == texts[1]
    assert not set(texts[0].split()) & set(texts[2].split())


@pytest.mark.parametrize(
    "call",
    [
        *(
            "randAlpha 1",
            "randInt 0 9",
            "randBytes 1",
            'shuffle "ab"',
            "uuidv4",
            'encryptAES "k" "x"',
            'bcrypt "x"',
            'htpasswd "u" "x"',
        ),
        *('genPrivateKey "ed25519"', 'genCA "x" 1', 'genCAWithKey "x" 1 "key"', 'genSelfSignedCert "x" nil nil 1'),
        *('genSelfSignedCertWithKey "x" nil nil 1 "key"',),
    ],
)
def test_random_functions_fail_without_a_source(call: str) -> None:
    assert "random values are not available here" in refusal(f"{{{{ {call} }}}}")


def test_random_integers_cover_exactly_their_range() -> None:
    drawn = rendered("{{ range until 400 }}{{ randInt 3 7 }} {{ end }}", random=Random(1).randbytes).split()
    assert set(drawn) == {"3", "4", "5", "6"}


def test_keys_and_values_are_sorted() -> None:
    """Go's order is random, but the output must be stable to be compared with the previous one."""
    data = {"m": {"b": 2, "a": 1, "c": 0}}
    assert rendered("{{ keys .m }} {{ values .m }} {{ pick .m `c` `a` | keys }}", data) == "[a b c] [1 2 0] [a c]"


HOSTILE = {
    "a giant repeat": '{{ repeat 1000000000 "a" }}',
    "a repeat of repeats": '{{ repeat 1000000 "a" | repeat 1000000 }}',
    "giant indents": '{{ repeat 1000 "\\n" | indent 1000000 }}',
    "a replacement that explodes": LONG % "a" + '{{ replace "a" $x $x }}',
    "a join that explodes": LONG % "a" + "{{ until 1000 | join $x }}",
    "a million numbers": "{{ until 1000000 }}",
    "a list too large for memory": "{{ untilStep -9223372036854775807 9223372036854775807 1 }}",
    "a giant sequence": "{{ seq 1 1000000000 }}",
    "a list doubled over and over": DOUBLED,
    "a map in itself, printed": CYCLE + "{{ $d }}",
    "a map in itself, as JSON": CYCLE + "{{ toPrettyJson $d }}",
    "a map in itself, copied": CYCLE + "{{ deepCopy $d }}",
    "a map in itself, compared": CYCLE + '{{ $e := dict "self" $d }}{{ deepEqual $d $e }}',
    "a map in itself, merged": CYCLE + '{{ $e := dict }}{{ $_ := set $e "self" $e }}{{ merge $d $e }}',
    "infinitely nested JSON": '{{ repeat 500000 "[" | mustFromJson }}',
    "a pattern that is too large": '{{ regexMatch (repeat 100000 "(a|b)") "x" | ternary "" (repeat -1 "") }}',
    "a match at every position": LONG % "a" + '{{ regexReplaceAll "" $x "-" }}',
    "a slow pattern over a long text": LONG % "a" + '{{ range until 100 }}{{ regexFind "(a?){500}(a?){500}b" $x }}{{ end }}',
    "a search to the end from every position": LONG % "a" + '{{ regexReplaceAll "a.*b|a" $x "" }}',
    "a product with too many digits": "{{ mulf " + "1e300 " * 5000 + "}}",
    "a long layout": '{{ $l := repeat 200000 "January" }}{{ date $l 0 }}',
    "a long date": '{{ $l := repeat 100000 "2006 " }}{{ toDate $l $l }}',
    "a long constraint": '{{ semverCompare (repeat 100000 "1 - 2 ") "1" }}',
    "words of a long text": LONG % "aB " + "{{ range until 100 }}{{ snakecase $x }}{{ end }}",
    "a million parts": LONG % "a," + '{{ split "," $x }}',
    "many passwords": '{{ range until 100 }}{{ derivePassword 1 "pin" "a" "b" "c" }}{{ end }}',
    "many hashes": '{{ range until 100 }}{{ bcrypt "a" }}{{ end }}',
    "many large keys": '{{ range until 100 }}{{ genPrivateKey "rsa" }}{{ end }}',
    "many keys": '{{ range until 10000 }}{{ genPrivateKey "ecdsa" }}{{ end }}',
    "many authorities": '{{ range until 100 }}{{ genCA "a" 1 }}{{ end }}',
    "many certificates": '{{ $k := genPrivateKey "ed25519" }}{{ range until 10000 }}{{ genCAWithKey "a" 1 $k }}{{ end }}',
    "a certificate of a long text": LONG % "a" + '{{ range until 100 }}{{ buildCustomCert $x "" }}{{ end }}',
    "a key of a long text": LONG % "-----BEGIN A-----\\n-----END A:\\n"
    + '{{ range until 100 }}{{ genCAWithKey "a" 1 $x }}{{ end }}',
    "a long random text": "{{ randAscii 100000000 }}",
    "Base64 of Base64": LONG % "a" + "{{ range until 50 }}{{ $x = b64enc $x }}{{ end }}",
    "repeated quoting": '{{ $x := `"` }}{{ range until 50 }}{{ $x = quote $x }}{{ end }}',
}


@pytest.mark.parametrize("text", HOSTILE.values(), ids=HOSTILE.keys())
@pytest.mark.soak
def test_hostile_template_ends_with_an_error(text: str) -> None:
    budget = ExecutionBudget(steps=1_000_000)
    assert refusal(text, budget=budget, now=NOON, random=Random(1).randbytes).startswith("template: test:1:")


@pytest.mark.parametrize(
    ("call", "least"),
    [
        ('printf "%q" (repeat 1000 "a")', 1000),
        ('printf "%x" (repeat 1000 "a")', 1000),
        ('printf "%#v" (repeat 1000 "a")', 1000),
        ('semverCompare ">1 <2 || 3" "1.2.3"', 80),
        ('semver "1.2.3"', 8),
        ("addf 1 2 3 4", 16),
        ('regexMatch "\\\\pL{50}" "x"', 1000),
        ('regexMatch "\\\\pL{900}" "x"', 10_000),
        ('regexMatch "(" "x"', 10_000),
        ("deepEqual (list 1 2 3) (list 1 2 3)", 12),
        ('toDate "2006-01-02" "2026-11-30"', 20),
        ('htmlDateInZone 0 "No/Where"', 8),
        ('bcrypt "x"', 50_000),
        ('htpasswd "u" "x"', 50_000),
        ('genPrivateKey "ecdsa"', 200),
        ('genCAWithKey "x" 1 (genPrivateKey "ed25519")', 600),
        ('genCA "x" 1', 50_000),
    ],
)
def test_slow_functions_cost_more_steps(call: str, least: int) -> None:
    """A million steps must take only a few seconds with any function, so that a loop ends with an error at its line."""
    budget = ExecutionBudget()
    rendered(f"{{{{ $x := {call} }}}}", budget=budget, now=NOON, random=Random(1).randbytes)
    assert ExecutionBudget().steps - budget.steps >= least


def test_template_of_common_size_stays_far_below_the_limits() -> None:
    text = (
        "{{ range $i := until 1000 }}{{ $n := printf `%s-%d` $.name $i | lower | trunc 63 | trimSuffix `-` }}"
        "{{ dict `name` $n `labels` (merge (dict `a` `b`) $.labels) | toJson | indent 2 | quote }}"
        "{{ default `x` $.none }}{{ end }}"
    )
    budget = ExecutionBudget()
    rendered(text, {"name": "Some-Name", "labels": {"app": "web"}}, budget=budget)
    assert budget.limit - budget.steps < WorkerLimits().short_steps


def test_a_long_text_may_be_searched_line_by_line() -> None:
    """A realistic manifest can have 100 KB and 2,500 lines."""
    budget, text = ExecutionBudget(), ("x" * 39 + "\n") * 2500
    assert rendered('{{ regexReplaceAll "(?m)^ *#.*$" .s "" | len }}', {"s": text}, budget=budget) == "100000"
    assert rendered('{{ regexFindAll "x+\\n" .s -1 | len }}', {"s": text}, budget=budget) == "2500"
    assert budget.limit - budget.steps < WorkerLimits().short_steps


def test_error_that_quotes_invalid_bytes_is_valid_text() -> None:
    """The error is logged and written to the status."""
    refusal('{{ fail "\\xff" }}').encode()
