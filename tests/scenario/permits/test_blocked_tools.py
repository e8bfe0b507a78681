"""The preview of an exception says which deploying tool it blocks."""

import pytest

from tests.scenario.permits.actions import expire, given
from tests.support.permit.earlier_values import limits, offer
from tests.support.permit.exceptions import FORCED, quota
from tests.support.permit.follow_ups import TERMS
from tests.support.stage import group

SUSPEND = {"kustomize.toolkit.fluxcd.io/reconcile": "disabled"}
RELEASE = {"meta.helm.sh/release-name": "app", "meta.helm.sh/release-namespace": "shop"}


def annotated(target, annotations):
    return target | {"metadata": target["metadata"] | {"annotations": annotations}}


@pytest.mark.e2e(but="argocd-controller-Argo CD")
@pytest.mark.parametrize(("manager", "tool"), [("argocd-controller", "Argo CD"), ("kustomize-controller", "Flux")])
def test_a_protected_exception_on_a_value_from_git_fails_and_the_remedies_work(permits, manager, tool):
    permits.stage.api.apply(quota(permits.home, pods="10"), manager=manager).expect(201)
    permits.stage.manager(permits=True)
    message = permits.asked(offer(permits, quota(pods="50")), "Failed")["status"]["failure"]["message"]
    assert f"takes from {tool}" in message
    remedies = {"policy.protect: false": group(quota(pods="50"), policy=FORCED | {"protect": False})}
    if tool == "Flux":
        remedies["reconcile: disabled"] = group(annotated(quota(pods="50"), SUSPEND), policy=FORCED)
    for number, (words, followed) in enumerate(remedies.items()):
        assert words in message
        permit = given(permits, permits.global_template(f"remedy-{number}", followed, **TERMS))
        assert (limits(permits), "blocks" in permit["status"]["preview"][0]) == ({"pods": "50"}, False)
        expire(permits, permit)
        assert (limits(permits), permits.stage.read(quota(permits.home))["metadata"].get("annotations")) == ({"pods": "10"}, None)


@pytest.mark.e2e(but="replaced")
@pytest.mark.parametrize(
    ("manager", "hard", "protect", "blocks"),
    [
        pytest.param("helm", {"pods": "50"}, True, "each upgrade and rollback of Helm release shop/app will fail", id="replaced"),
        pytest.param("terraform-provider-helm", {"pods": "50"}, True, "each upgrade and rollback of Helm", id="Terraform"),
        pytest.param("helm", {"secrets": "5"}, True, "Helm release shop/app will fail if it changes the object", id="added"),
        pytest.param(
            "helm",
            {"pods": "50"},
            False,
            "each upgrade and rollback of Helm release shop/app will fail until the end, unless",
            id="unprotected",
        ),
        pytest.param("helm", {"secrets": "5"}, False, "", id="added, and unprotected"),
        pytest.param("kustomize-controller", {"secrets": "5"}, True, "Flux will fail if it changes the object", id="flux"),
    ],
)
def test_the_preview_names_the_tool_that_will_fail(permits, manager, hard, protect, blocks):
    chart = annotated(quota(permits.home, pods="10"), RELEASE if manager.endswith("helm") else {})
    permits.stage.api.apply(chart, manager=manager).expect(201)
    permits.stage.manager(permits=True)
    (row,) = permits.asked(offer(permits, quota(**hard), protect=protect))["status"]["preview"]
    assert [text[: len(blocks)] for text in row.get("blocks", ())] == ([blocks] if blocks else [])
