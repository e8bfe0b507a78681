"""Hostile templates stop at the limits, with an error that has a position."""

import re

import pytest

from copyhold.manager.render.gotemplate.bounds import SOURCE, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import Exceeded, TemplateError
from copyhold.manager.render.gotemplate.template import parse
from copyhold.manager.render.gotexts import ALL


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("{{range 1000000000}}{{end}}", "too many steps"),
        ("{{range 100000}}{{range 100000}}{{.}}{{end}}{{end}}", "too many steps"),
        ('{{define "r"}}{{template "r" .}}{{end}}{{template "r" .}}', "exceeded maximum template depth"),
        ('{{define "r"}}{{if 1}}{{with 1}}{{range 1}}{{template "r"}}{{end}}{{end}}{{end}}{{end}}{{template "r"}}', "depth"),
        ('{{define "r"}}{{template "r"}}{{template "r"}}{{end}}{{template "r"}}', "depth"),
        ('{{$x := "abcdefgh"}}{{range 100}}{{$x = printf "%s%s" $x $x}}{{end}}', "4194304 are allowed"),
        ('{{range 100}}{{printf "%1000000d" 1}}{{end}}', "output is too long"),
        ('{{range 1000000}}{{$x := printf "%1000000d" 1}}{{end}}', "too many steps"),
        ('{{$x := printf "%1000000d" 1}}{{range 10000000}}{{if eq $x $x}}{{end}}{{end}}', "too many steps"),
        ('{{"\\xff"}}', "the output is not valid UTF-8"),
        ('{{slice "é" 0 1}}', "the output is not valid UTF-8"),
    ],
)
def test_execution_stops_at_its_limits(text: str, message: str) -> None:
    with pytest.raises(TemplateError, match=message) as failed:
        parse("hostile", text).execute(None, budget=ExecutionBudget(steps=500_000))
    assert re.match(r"template: hostile(:1:\d+: executing|: the output)", failed.value.message)


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("{{" + "(" * 5000 + "1" + ")" * 5000 + "}}", "max expression depth exceeded"),
        ("{{if 1}}" * 5000 + "{{end}}" * 5000, "blocks are nested too deeply"),
        ('{{block "b" .}}' * 5000, "blocks are nested too deeply"),
        ("{{if 1}}" + "{{else if 1}}" * 5000 + "{{end}}", "blocks are nested too deeply"),
        ("{{$a := 1}}" * 5000, "more than 1000 variables"),
        ("x" * (SOURCE + 1), f"the text has more than {SOURCE} bytes"),
    ],
)
def test_template_text_beyond_the_limits_is_refused(text: str, message: str) -> None:
    with pytest.raises(TemplateError, match=message):
        parse("hostile", text)


def test_execution_uses_up_the_budget_of_the_caller() -> None:
    budget = ExecutionBudget(steps=100, output=10)
    parse("small", "0123456789").execute(None, budget=budget)
    assert budget.output == 0
    with pytest.raises(TemplateError, match="output is too long"):
        parse("small", "x").execute(None, budget=budget)


@pytest.mark.soak
def test_a_long_node_is_cut_in_a_message() -> None:
    with pytest.raises(TemplateError) as failed:
        parse("long", "{{len (print " + '"x" ' * 10_000 + "1) 2}}" + "{{index (print " + '"x" ' * 10_000 + ") nil}}").execute(
            None
        )
    assert len(failed.value.message) < 2000


@pytest.mark.parametrize("function", ["hasKey $map `a`", "get $map `a`", "default dict $map", "dig `a` 1 $map", "len $map"])
def test_a_lookup_costs_the_same_in_a_large_map(function: str) -> None:
    """Loops over namespaces keep maps with thousands of keys."""
    template = parse("t", f"{{{{ $map := . }}}}{{{{ $_ := {function} }}}}", ALL)
    small, large = ExecutionBudget(), ExecutionBudget()
    template.execute({}, budget=small)
    template.execute(dict.fromkeys(map(str, range(5000))), budget=large)
    assert small.steps == large.steps


def test_the_nodes_after_continue_are_not_charged() -> None:
    budget = ExecutionBudget()
    parse("t", "{{range 1000}}{{if true}}{{continue}}{{end}}" + "{{print 1}}" * 500 + "{{end}}").execute(None, budget=budget)
    assert budget.limit - budget.steps < 10_000


def test_slow_functions_have_a_limit_of_their_own() -> None:
    budget = ExecutionBudget(steps=10**12)
    budget.slow(400_000)
    budget.slow(400_000)
    with pytest.raises(Exceeded, match="keys, certificates and password hashes need too many steps"):
        budget.slow(400_000)


def test_the_step_limit_is_reported_at_the_loop() -> None:
    with pytest.raises(TemplateError) as failed:
        parse("t", "a\n{{ range $i := 1000 }}\n  {{ end }}").execute(None, budget=ExecutionBudget(steps=100))
    assert failed.value.message == (
        'template: t:2:9: executing "t" at <$i := 1000>: the template needs too many steps: the limit is 100; shorten its loops,'
        " or ask an administrator to raise --max-template-steps (chart value maxTemplateSteps)"
    )
