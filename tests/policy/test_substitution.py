"""`${X}` resolves to a predefined value, in any letter case, and otherwise to a parameter."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.substitution import Values

LABELS = {"environment": "dev", "stakater.com/kind": "build", "a.b/c.d": "dotted", "Case": "upper", "case": "lower"}
BUILD = Values(
    {"CIDR": "10.0.0.0/8", "NAMESPACE": "mine", "Tenant": "mine"}, "build", "alpha", LABELS, {"note": "a b", "empty": ""}
)


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        pytest.param("CIDR", "10.0.0.0/8", id="a parameter"),
        pytest.param("cidr", None, id="parameters are case-sensitive"),
        pytest.param("OTHER", None, id="undeclared"),
        pytest.param("", None, id="no name"),
        pytest.param("NAMESPACE", "build", id="a predefined value wins over a parameter"),
        pytest.param("namespace", "build", id="the namespace in any letter case"),
        pytest.param("Tenant", "alpha", id="the tenant in any case"),
        pytest.param("namespace.metadata.labels.environment", "dev", id="a label"),
        pytest.param("namespace.metadata.labels.stakater.com/kind", "build", id="a label key with dots and a slash"),
        pytest.param("namespace.metadata.labels.a.b/c.d", "dotted", id="dots on both sides of the slash"),
        pytest.param("NAMESPACE.Metadata.LABELS.ENVIRONMENT", "dev", id="a label in any case"),
        pytest.param("namespace.metadata.labels.case", "lower", id="the exact key wins over other letter cases"),
        pytest.param("namespace.metadata.annotations.note", "a b", id="an annotation"),
        pytest.param("namespace.metadata.annotations.empty", "", id="an empty annotation is a value"),
        pytest.param("namespace.metadata.name", None, id="nothing else of the metadata is predefined"),
        pytest.param("namespace.metadata.labels.", None, id="no key"),
        pytest.param("namespace.metadata.labels", None, id="the whole label map is not a value"),
    ],
)
def test_predefined_value_takes_precedence_over_a_parameter(name: str, expected: str | None) -> None:
    assert BUILD.of(name) == expected


@pytest.mark.parametrize(
    ("name", "said"),
    [
        pytest.param("TENANT", "namespace dev belongs to no tenant: add the label stakater.com/tenant", id="no tenant"),
        pytest.param("namespace.metadata.labels.x", "namespace dev has no label x: set it", id="no such label"),
        pytest.param("namespace.metadata.annotations.x", "namespace dev has no annotation x: set it", id="no such annotation"),
        pytest.param("namespace.metadata.labels.CASE", "has no label CASE", id="two labels that differ in case only"),
    ],
)
def test_missing_namespace_value_is_an_error_and_never_empty(name: str, said: str) -> None:
    values = Values({"TENANT": "given"}, "dev", labels={"Case": "1", "case": "2"})
    with pytest.raises(Blocked, match=said) as caught:
        values.of(name)
    assert caught.value.reason == Reason.PARAMETERS_UNRESOLVED
    assert f"${{{name}}}" in str(caught.value)


def test_go_template_gets_the_predefined_values_as_root_fields() -> None:
    metadata = {"name": "build", "labels": LABELS, "annotations": {"note": "a b", "empty": ""}}
    assert BUILD.roots == {
        "CIDR": "10.0.0.0/8",
        "NAMESPACE": "build",
        "TENANT": "alpha",
        "Tenant": "mine",
        "namespace": {"metadata": metadata},
    }


def test_a_go_template_of_a_namespace_without_tenant_has_no_tenant_field() -> None:
    assert "TENANT" not in Values({"TENANT": "given"}, "dev").roots


@given(st.dictionaries(st.text(min_size=1), st.text()), st.text())
def test_no_parameter_overrides_the_namespace(parameters: dict[str, str], name: str) -> None:
    values = Values({**parameters, "namespace": "x", "NAMESPACE": "x"}, "build")
    assert values.of("NAMESPACE") == values.of("namespace") == "build"
    assert name in parameters or name.lower() in ("namespace", "tenant") or values.of(name) is None
