"""Resolving a kind from any of the names that kubectl accepts."""

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.dryrun.builtin_kinds import well_known
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.restmapper import the_one

SERVED = (
    Resource("", "v1", "Service", "services", True, short_names=("svc",)),
    Resource("apps", "v1", "Deployment", "deployments", True, short_names=("deploy",)),
    Resource("apps", "v1beta1", "Deployment", "deployments", True, short_names=("deploy",)),
    Resource("serving.knative.dev", "v1", "Service", "services", True, short_names=("ksvc",)),
)


@pytest.mark.parametrize(
    ("word", "found"),
    [
        pytest.param("Deployment", "apps/v1 Deployment", id="kind"),
        pytest.param("deployments", "apps/v1 Deployment", id="plural"),
        pytest.param("deploy", "apps/v1 Deployment", id="short name"),
        pytest.param("deployment.apps", "apps/v1 Deployment", id="with its group"),
        pytest.param("deployments.v1beta1.apps", "apps/v1beta1 Deployment", id="with version and group"),
        pytest.param("svc", "v1 Service", id="an unambiguous short name"),
        pytest.param("Service.v1", "v1 Service", id="of the core group"),
        pytest.param("service.serving.knative.dev", "serving.knative.dev/v1 Service", id="of another group"),
    ],
)
def test_a_kind_is_found_as_kubectl_finds_it(word: str, found: str) -> None:
    known = [one for one in SERVED if word != "Service.v1" or not one.group]
    assert f"{the_one(word, known).api_version} {the_one(word, known).kind}" == found


@pytest.mark.parametrize(
    ("word", "says"),
    [
        pytest.param("service", r"is ambiguous: use Service\.serving\.knative\.dev or Service\.v1", id="two groups"),
        pytest.param("gadget", "no such kind: correct the name, or install its CRD", id="none"),
        pytest.param("deployment.batch", r"no such kind: use Deployment\.apps", id="another group"),
        pytest.param(
            "templates.v2.stakater.com",
            r"use Template\.templates\.stakater\.com or Template\.templates\.v2\.stakater\.com or Template\.tenantoperator",
            id="an incomplete group",
        ),
    ],
)
def test_error_for_an_ambiguous_or_unknown_kind_suggests_valid_names(word: str, says: str) -> None:
    with pytest.raises(Invalid, match=says):
        the_one(word, SERVED if word[0] in "sgd" else well_known())
