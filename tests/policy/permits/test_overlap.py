"""Which other permits grant the same access as a permit that is requested or ended."""

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.request.overlap import overlap_warnings
from tests.policy.permits.build import ALICE, NOW, PODS, SECRETS, SUE, in_phase, permit, snapshot
from tests.support.permit.overlap import one

OTHER = {"kind": "GlobalResourcePermitTemplate", "name": "other"}
SAME, SOME = "the same access", "some of the same permissions to User/alice"
END = "2026-08-31T10:35:00Z"


def test_a_warning_names_the_permit_its_end_and_the_command() -> None:
    assert overlap_warnings(one("a", Phase.EXPIRED), [one("a", Phase.ACTIVE), one("b", Phase.ACTIVE)], NOW) == [
        f"ResourcePermit solar-prod/b is Active until {END} and grants the same access: "
        "end it with `copyhold permit expire b -n solar-prod`"
    ]


def test_a_warning_names_the_data_that_the_command_deletes() -> None:
    sandbox = [{"targets": [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "sandbox-b"}}]}]
    (warning,) = overlap_warnings(one("a", Phase.EXPIRED), [one("b", Phase.ACTIVE, request={"resources": sandbox})], NOW)
    assert "the data in Namespace sandbox-b" in warning


def test_two_sandboxes_of_one_user_are_not_the_same_access() -> None:
    def sandbox(name: str) -> Manifest:
        targets = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}]
        made = one(name, Phase.ACTIVE, request={"resources": [{"targets": targets}]})
        return made | {"status": made["status"] | {"grants": [row | {"namespace": name} for row in made["status"]["grants"]]}}

    assert not overlap_warnings(sandbox("a"), [sandbox("b")], NOW)
    assert not overlap_warnings(one("a", None) | {"status": {}}, [sandbox("b")], NOW)


@pytest.mark.parametrize("phase", [None, *Phase])
def test_only_a_permit_that_needs_no_further_decision_counts(phase: Phase | None) -> None:
    warned = overlap_warnings(one("a", Phase.EXPIRED), [one("b", phase)], NOW)
    assert bool(warned) == (phase in (Phase.APPROVED, Phase.ACTIVE, Phase.RETRYING))


@pytest.mark.parametrize(
    ("grant", "overlaps"),
    [
        pytest.param({"verbs": ["get", "list"]}, True, id="more verbs"),
        pytest.param({"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}, True, id="wildcards"),
        pytest.param({"namespace": ""}, True, id="cluster-wide"),
        pytest.param({"resourceNames": ["web"]}, True, id="one object"),
        pytest.param({"verbs": [], "unresolved": "the role is missing"}, True, id="unknown permissions"),
        pytest.param({"subject": "User/tom"}, False, id="another subject"),
        pytest.param({"namespace": "other"}, False, id="another namespace"),
        pytest.param({"verbs": ["delete"]}, False, id="another verb"),
        pytest.param(SECRETS, False, id="another resource"),
    ],
)
def test_the_grants_of_another_template_and_requester_are_compared(grant: Manifest, *, overlaps: bool) -> None:
    for mine, theirs in ((PODS, PODS | grant), (PODS | grant, PODS)):
        other = one("b", Phase.ACTIVE, theirs, template=OTHER, requester=SUE)
        assert [SOME in each for each in overlap_warnings(one("a", Phase.EXPIRED, mine), [other], NOW)] == [True] * overlaps


URLS = {"subject": "User/alice", "verbs": ["get"]}


@pytest.mark.parametrize(
    ("mine", "theirs", "overlaps"),
    [
        (SECRETS | {"resourceNames": ["a"]}, SECRETS | {"resourceNames": ["b"]}, False),
        (SECRETS | {"resourceNames": ["a"]}, SECRETS | {"resourceNames": ["a", "b"]}, True),
        (URLS | {"nonResourceURLs": ["/debug/*"]}, URLS | {"nonResourceURLs": ["/debug/pprof"]}, True),
        (URLS | {"nonResourceURLs": ["/debug/*"]}, URLS | {"nonResourceURLs": ["/metrics"]}, False),
        ({"subject": "*", "unresolved": "a webhook"}, {"subject": "*", "unresolved": "a webhook"}, False),
    ],
)
def test_resource_names_urls_and_unknown_subjects_are_compared(mine: Manifest, theirs: Manifest, *, overlaps: bool) -> None:
    """Two unknown subjects need not be the same."""
    other = one("b", Phase.ACTIVE, theirs, template=OTHER)
    assert bool(overlap_warnings(one("a", Phase.EXPIRED, mine), [other], NOW)) == overlaps


@pytest.mark.parametrize(
    ("mine", "theirs", "warned"),
    [
        pytest.param({}, {}, True, id="equal"),
        pytest.param({"params": {}}, {}, True, id="empty parameters"),
        pytest.param({"params": {"user": "tom"}}, {"params": {"user": "alice"}}, False, id="other parameters"),
        pytest.param({"template": OTHER}, {}, False, id="another template"),
        pytest.param({"requester": SUE}, {}, False, id="two requesters, each for their own access"),
        pytest.param({"requester": SUE, "params": {"users": ["alice"]}}, {"params": {"users": ["alice"]}}, True, id="for alice"),
        pytest.param({"requester": ALICE | {"name": "renamed"}}, {}, True, id="renamed"),
        pytest.param({"extends": "b", "startTime": END}, {}, False, id="its follow-up"),
        pytest.param({"startTime": "2026-08-31T12:30:00+02:00"}, {}, True, id="starts before the end"),
    ],
)
def test_a_request_without_a_name_or_a_status_is_compared_by_its_spec(mine: Manifest, theirs: Manifest, *, warned: bool) -> None:
    """Admission sees a request in that form."""
    new = one("", None, **mine) | {"metadata": {"namespace": "solar-prod", "generateName": "a-"}}
    assert [SAME in each for each in overlap_warnings(new, [one("b", Phase.ACTIVE, **theirs)], NOW)] == [True] * warned


def test_equal_targets_are_the_same_access_without_any_grant() -> None:
    """Two requesters share a custom resource, for example."""
    ended, other = (permit(in_phase(phase, snapshot(grants=())), name=phase) for phase in (Phase.EXPIRED, Phase.ACTIVE))
    assert overlap_warnings(ended, [other | {"spec": other["spec"] | {"requester": SUE}}], NOW)


def test_a_booked_permit_counts_unless_it_will_never_start() -> None:
    """A follow-up does not start after the permit that it extends was ended early."""
    booked = one("b", Phase.APPROVED, request={"startTime": END})
    follow_up = one("c", Phase.APPROVED, request={"startTime": END, "extends": "a"}, extends="a")
    others = [one("a", Phase.ACTIVE), booked, follow_up]
    [warning] = overlap_warnings(one("a", Phase.EXPIRED), others, NOW)
    assert f"solar-prod/b is approved to start at {END} and will grant {SAME}" in warning
    assert len(overlap_warnings(one("d", Phase.EXPIRED), others, NOW)) == 3


def test_a_permit_that_is_over_or_deleted_does_not_count() -> None:
    deleted = one("b", Phase.ACTIVE)
    deleted["metadata"]["deletionTimestamp"] = END
    assert not overlap_warnings(one("a", None), [deleted], NOW)
    assert not overlap_warnings(one("a", Phase.EXPIRED), [one("b", Phase.ACTIVE)], NOW.replace(hour=11))


@pytest.mark.parametrize("other", [{}, {"requester": SUE}, {"template": OTHER}, {"params": {"a": 1}}, {"startTime": END}])
def test_a_user_who_asks_twice_hears_of_the_waiting_request(other: Manifest) -> None:
    warnings = overlap_warnings(one("a", None), [one("b", Phase.REQUESTED, **other)], NOW)
    assert ["solar-prod/b is the same request" in each for each in warnings] == ([] if other else [True])


@pytest.mark.parametrize(("url", "overlaps"), [("/openid/v1/jwks", False), ("/metrics", True)])
def test_two_workloads_do_not_overlap_in_the_discovery_role_of_all_service_accounts(url: str, *, overlaps: bool) -> None:
    via = "Deployment solar-prod/web through ClusterRoleBinding system:service-account-issuer-discovery"
    grant = {"subject": "ServiceAccount/solar-prod/default", "verbs": ["get"], "nonResourceURLs": [url], "via": via}
    other = one("b", Phase.ACTIVE, grant, template=OTHER)
    assert bool(overlap_warnings(one("a", Phase.EXPIRED, grant), [other], NOW)) == overlaps
