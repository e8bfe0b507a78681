"""Which objects still need a step of the upgrade guide."""

import pytest

from copyhold.apis.meta import GROUP, OFFER
from copyhold.policy.findings.collect import findings
from copyhold.policy.findings.upgrade import application_findings, role_findings
from copyhold.policy.kube.argocd import COMPARE_OPTIONS, TRACKING_ID
from copyhold.policy.offer import Offer, offer_binder, offer_template
from copyhold.policy.rbac.generated import ENDS_WITH_PARENT, LABELS, MANAGED_BY, role_name
from copyhold.policy.rbac.root_binding import ROLE_LIST
from tests.support.policy.findings import NOW, READY, ago, subject

GLOBAL, LOCAL = subject(READY, metadata={"namespace": ""}), subject(READY, kind="TenantResource")
ROOT, EARLIER = "copyhold:globaltenantresource:p", {MANAGED_BY: "copyhold-rbac"}
APPLIED = {ENDS_WITH_PARENT: "true"}


@pytest.mark.parametrize(
    ("metadata", "place"),
    [
        pytest.param({}, "your files", id="kubectl"),
        pytest.param({"labels": {MANAGED_BY: "Helm"}, "annotations": {"meta.helm.sh/release-name": "a"}}, "Helm", id="Helm"),
        pytest.param({"annotations": APPLIED | {TRACKING_ID: "app:x"}}, "Argo CD", id="moved to Git"),
        pytest.param({"annotations": APPLIED}, "", id="copyhold apply"),
        pytest.param({"labels": LABELS}, "", id="printed again"),
        pytest.param({"labels": {}}, "", id="written by hand"),
        pytest.param({"name": f"{ROOT}:prune-0123"}, "", id="replaced prune role"),
        pytest.param({"namespace": "team"}, "", id="forged by a tenant"),
    ],
)
def test_only_an_earlier_main_binding_in_a_file_is_a_note(metadata, place):
    found = list(role_findings([GLOBAL, LOCAL], [{"metadata": {"name": ROOT, "labels": EARLIER} | metadata}]))
    assert [each.command for each in found] == ["copyhold rbac gtr/p"] * bool(place)
    assert all(place in each.remedy for each in found)


def test_the_roles_of_a_namespaced_parent_concern_only_their_namespaces_and_only_until_its_deletion():
    root = {"metadata": {"name": "copyhold:tenantresource:home:p", "namespace": "second", "labels": EARLIER}}
    [note] = role_findings([GLOBAL, LOCAL], [root])
    assert (note.command, *map(note.concerns, ("home", "second", "other"))) == ("copyhold rbac tr/home/p", True, True, False)
    assert not list(role_findings([subject(kind="TenantResource", metadata={"deletionTimestamp": ago(1)})], [root]))


@pytest.mark.parametrize(("bound", "expected"), [(GLOBAL, True), (LOCAL, False)])
def test_a_partial_list_of_bindings_may_lack_namespaces_of_a_namespaced_parent(bound, expected):
    root = {"metadata": {"name": role_name(bound), "namespace": bound.namespace, "labels": EARLIER}}
    [note] = role_findings([GLOBAL, LOCAL], [root], is_complete=False)
    assert note.places.complete is expected


@pytest.mark.parametrize(
    ("listed", "option"),
    [
        pytest.param("/grant-01,/prune-02", "", id="cluster"),
        pytest.param("/grant-01,/prune-02,platform/grant-03", "", id="cluster, with a source"),
        pytest.param("shop/grant-01,shop/prune-02", " --scope namespace", id="namespace"),
        pytest.param("/grant-01,/prune-02,shop/grant-03,shop/prune-04", " --scope namespace", id="namespace, with a selector"),
    ],
)
def test_the_command_keeps_roles_limited_to_their_namespaces(listed, option):
    [note] = role_findings([GLOBAL], [{"metadata": {"name": ROOT, "labels": EARLIER, "annotations": {ROLE_LIST: listed}}}])
    assert note.command == f"copyhold rbac gtr/p{option}"


def test_an_offer_gets_one_note_with_the_command_that_exports_all_its_objects():
    offer = Offer("look", "a role", ("shop",))
    parts = [offer_template(offer), offer_binder(offer)]
    [note] = role_findings(parts, [{"metadata": {"name": role_name(each), "labels": EARLIER}} for each in parts])
    assert note.command == "copyhold permit offer 'a role' --name look --export"


@pytest.mark.parametrize(
    ("options", "kinds", "count"),
    [
        ("ServerSideDiff=true", ["GlobalTenantResource", "TenantResource"], 1),
        ("ServerSideDiff=true,IncludeMutationWebhook=false", ["TenantResource"], 1),
        ("ServerSideDiff=true, IncludeMutationWebhook=true", ["TenantResource"], 0),
        ("", ["Tenant"], 0),
        ("", [], 0),
    ],
)
def test_an_application_with_parents_and_without_the_option_is_one_note(options, kinds, count):
    resources = [{"group": GROUP, "kind": kind, "name": "p"} for kind in kinds]
    resources = [each | {"namespace": "home"} if each["kind"] == "TenantResource" else each for each in resources]
    metadata = {"name": "app", "namespace": "argocd", "annotations": {COMPARE_OPTIONS: options}}
    application = {"metadata": metadata} | ({"status": {"resources": resources}} if kinds else {})
    found = application_findings([GLOBAL, LOCAL, subject(kind="Tenant", metadata={"namespace": ""})], [application])
    assert [each.command for each in found] == ["kubectl edit applications.argoproj.io/app -n argocd"] * count


@pytest.mark.parametrize(
    ("managers", "count"),
    [
        ("kubectl Apply spec, argocd-controller Apply spec", 1),
        ("kubectl Apply spec", 0),
        ("kubectl Apply metadata, argocd-controller Apply spec", 0),
        ("kubectl Apply spec, argocd-controller Update spec", 0),  # without the fields of kubectl, it would lose its spec
        ("kubectl-client-side-apply Update spec, argocd-controller Apply spec", 0),
    ],
)
def test_an_offer_is_a_note_while_kubectl_shares_its_spec_with_argo_cd(managers, count):
    words = (each.split() for each in managers.split(","))
    entries = [{"manager": name, "operation": verb, "fieldsV1": {f"f:{field}": {}}} for name, verb, field in words]
    metadata = {"namespace": "", "annotations": {OFFER: "p"}, "managedFields": entries}
    found = findings([subject(READY, kind="GlobalResourcePermitTemplate", metadata=metadata)], NOW)
    assert [each.command.split()[-1] for each in found] == ["--dry-run=server"] * count


@pytest.mark.parametrize("is_stalled", [True, False])
def test_a_parent_says_that_it_has_waited_for_its_dependency_since_the_upgrade(is_stalled):
    waits = [{"behaviour": "StrictWaits"}] * is_stalled
    [finding] = findings([subject("Ready False DependencyNotReady", waitsForEdit=waits, failures=[])], NOW)
    assert ("edit the spec of this parent" in finding.remedy) is is_stalled
