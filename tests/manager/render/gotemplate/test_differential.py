"""Random templates, compared with Go."""

import re

import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from copyhold.manager.render.gotemplate.functions import FUNCTIONS
from copyhold.manager.render.gotemplate.sprig import FUNCTIONS as SPRIG
from tests.support.gotemplate import Case, Go, ours
from tests.support.gotemplategrammar import DATA, broken, templates

pytestmark = pytest.mark.soak

# Deliberate differences: complex numbers, addresses, and the indexes of `slice`, which Go does not accept from fields.
_APART = re.compile(r"[0-9.]i\b|%[^a-zA-Z\"]*p|slice")
_RUN = settings(max_examples=1000, deadline=None, derandomize=True, suppress_health_check=list(HealthCheck))


@_RUN
@given(templates(), st.sampled_from(["default", "zero", "error"]))
@example("{{range 2}}a{{range 0}}{{else}}b{{break}}c{{end}}d{{end}}", "default")
def test_template_has_the_same_result_as_in_go(go: Go, template: str, missingkey: str) -> None:
    _compare(go, Case(template, DATA, missingkey))


@_RUN
@given(templates(sprig=True), st.sampled_from(["default", "zero", "error"]))
def test_template_with_sprig_functions_has_the_same_result_as_in_go(go: Go, template: str, missingkey: str) -> None:
    case = Case(template, DATA, missingkey, plain=False)
    assert ours(case, {**FUNCTIONS, **SPRIG}) == go.outcome(case)


@_RUN
@given(broken())
def test_broken_template_has_the_same_error_as_in_go(go: Go, template: str) -> None:
    if not _APART.search(template):
        _compare(go, Case(template, DATA))


def _compare(go: Go, case: Case) -> None:
    assert ours(case) == go.outcome(case)
