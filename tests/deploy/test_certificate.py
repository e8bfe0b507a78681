"""The chart's objects for cert-manager."""

import pytest

from tests.support.helm import Helm, named

pytestmark = pytest.mark.e2e


def test_the_charts_ca_keeps_its_key(helm: Helm) -> None:
    rendered = helm.rendered({"admission": {"certManager": {"enabled": True}}})
    leaf, ca = (named(rendered, "Certificate", name)["spec"] for name in ("copyhold-admission", "copyhold-admission-ca"))
    assert named(rendered, "Issuer", leaf["issuerRef"]["name"])["spec"] == {"ca": {"secretName": ca["secretName"]}}
    assert (ca["isCA"], ca["privateKey"]["rotationPolicy"]) == (True, "Never")


@pytest.mark.parametrize("issuer", [{}, {"name": "internal-ca", "kind": "ClusterIssuer"}], ids=["own CA", "issuerRef"])
def test_the_certificate_has_one_secret_with_any_issuer(helm: Helm, issuer: dict[str, str]) -> None:
    rendered = helm.rendered({"admission": {"certManager": {"enabled": True, "issuerRef": issuer}}})
    assert named(rendered, "Certificate", "copyhold-admission")["spec"]["secretName"] == "copyhold-admission-tls"


@pytest.mark.parametrize(("renew_before", "seconds"), [("720h", 604800), ("8h", 14400)])
def test_the_alert_fires_only_after_a_renewal_was_due(helm: Helm, renew_before: str, seconds: int) -> None:
    """Otherwise the alert would always fire for a short-lived certificate."""
    values = {"admission": {"certManager": {"enabled": True, "renewBefore": renew_before}}, "prometheusRule": {"enabled": True}}
    rules = named(helm.rendered(values), "PrometheusRule", "copyhold")["spec"]["groups"][0]["rules"]
    assert next(rule for rule in rules if rule["alert"] == "CopyholdCertificateExpiring")["expr"].endswith(f"< {seconds}")
