"""Which fields a parent inherits from the other clients of an object."""

import pytest

from copyhold.apis.meta import ACCOUNT_PREFIX, TAKEN_FROM
from copyhold.policy.ssa.entries import own_entry
from copyhold.policy.ssa.fields import steps
from copyhold.policy.ssa.take_over import TakeOver
from copyhold.policy.ssa.transfer import inherited, transfer_patch
from copyhold.policy.ssa.writers import Role, role_of, writers_of
from tests.support.build import MANAGER, applied
from tests.support.policy.take_over import SECRET, fields, owned, stored, wanting, wrote

KYVERNO = ".metadata.labels[generate.kyverno.io/policy-name]"
LATER = {"time": "2026-01-02T00:00:00Z"}
KEEP = ".metadata.annotations[helm.sh/resource-policy]"


def taken(found, desired, unowned=""):
    return inherited(found, own_entry(MANAGER, "v1"), TakeOver(found, desired, MANAGER).from_previous_writer(fields(unowned)))


@pytest.mark.parametrize(
    ("entries", "expected"),
    [
        pytest.param([wrote("helm", f".data.old {KEEP}"), wrote("team", ".data.own")], ".data.old", id="a known tool"),
        pytest.param([wrote("kubectl", ".stringData.old", "Apply")], ".data.old", id="stringData"),
        pytest.param(
            [wrote("kubectl-create", ".data.x"), wrote("kubectl", ".data.y", "Apply")], ".data.x .data.y", id="two tools"
        ),
        pytest.param([wrote("z", f".data.old {KYVERNO}"), wrote("team", ".data.a .data.own")], ".data.a .data.old", id="tracked"),
        pytest.param([wrote("team", ".data.a .data.own"), wrote("z", ".data .data.x")], ".data .data.a .data.x", id="a creator"),
        pytest.param([wrote("team", ".data.own"), wrote("z", ".data.a .data.x", "Apply")], ".data.a .data.x", id="most fields"),
        pytest.param([wrote("helm", ".data.x"), wrote("team", ".data.a", "Apply")], ".data.x", id="a co-owner"),
        pytest.param([wrote("z", ".data.a"), wrote("kubectl", ".metadata.labels.x", "Apply")], ".data.a", id="only a label"),
        pytest.param([wrote("helm", ".data.x", subresource="status")], "", id="a subresource"),
        pytest.param([wrote("helm", ".data.x .type .metadata.finalizers.x")], ".data.x", id="fixed fields"),
        pytest.param([wrote("before-first-apply", ".data.x .metadata.labels.x")], ".data.x", id="an unknown writer"),
    ],
)
def test_the_previous_writer_passes_its_fields_once_and_third_parties_keep_theirs(entries, expected):
    after = taken(stored(*entries), SECRET)
    assert owned(after) == expected
    assert transfer_patch(after, taken(after, SECRET)) == []


@pytest.mark.parametrize(
    ("desired", "paths", "expected"),
    [
        (wanting(), ".data.password", ""),
        (wanting("PersistentVolumeClaim", spec={"resources": {}}), ".spec.volumeName .spec.resources", ".spec.resources"),
        (wanting("Service", spec={"clusterIP": "None"}), ".spec.clusterIP .spec.clusterIPs", ".spec.clusterIP"),
        (
            wanting("ServiceAccount", {"merge_lists": (".secrets",)}, secrets=[{}]),
            ".secrets .metadata.labels.x",
            ".metadata.labels.x",
        ),
    ],
)
def test_the_fields_that_the_manifest_leaves_to_others_stay(desired, paths, expected):
    assert owned(taken(stored(wrote("helm", paths)), desired)) == expected


def test_unowned_fields_pass_only_if_they_are_the_main_content():
    assert owned(taken(stored(wrote("team", ".data.own")), SECRET, ".data.a .data.x")) == ".data.a .data.x"
    assert owned(taken(stored(wrote("team", ".data.a")), SECRET, ".data.injected")) == ".data.a"


@pytest.mark.parametrize(
    ("desired", "expected"),
    [
        (SECRET, f"{KYVERNO} .metadata.ownerReferences[uid=1]"),
        (wanting("Namespace"), KYVERNO),
        (wanting(policy={"creation": "Owner"}), ""),
    ],
)
def test_tracking_keys_and_owners_pass_without_a_field_manager(desired, expected):
    found = stored(labels={steps(KYVERNO)[-1]: "x", "team": "a"}, ownerReferences=[{"uid": "1"}])
    assert owned(taken(found, desired)) == expected


@pytest.mark.parametrize(("name", "origin"), [("shop", "Helm release apps/shop"), ("x; rm -r", "helm")])
def test_only_a_valid_release_name_reaches_a_command(name, origin):
    annotations = {"meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": "apps"}
    assert (
        taken(stored(wrote("helm", ".data.a"), annotations=annotations), SECRET)["metadata"]["annotations"][TAKEN_FROM] == origin
    )


@pytest.mark.parametrize(
    ("client", "role"),
    [
        (wrote("kubectl-create", ".data.x"), Role.CREATOR),
        (wrote("helm", ".metadata.labels"), Role.CREATOR),
        (wrote("kubectl-client-side-apply", ".metadata.annotations"), Role.CREATOR),
        (wrote("kustomize-controller", ".data.x", "Apply"), Role.CREATOR),
        (wrote("kubectl", ".data.x", "Apply"), Role.CREATOR),
        (wrote("kubectl", ".data.x", "Apply") | LATER, Role.OTHER),
        (wrote("kubectl", ".data.x", "Apply") | {"time": "2025-01-01T00:00:00Z"}, Role.OTHER),
        (wrote("kubectl-client-side-apply", ".data.x"), Role.OTHER),
        (wrote("z", ".data .data.x"), Role.TOOL),
        (wrote("helm", f".data.x {KYVERNO}"), Role.OTHER),
        (wrote("velero-server", ".metadata.labels .data"), Role.OTHER),
        (wrote("kubectl-create", ".metadata.labels[copyhold.dev/managed]"), Role.OTHER),
        (wrote("kubectl-edit", ".data.x .metadata.ownerReferences"), Role.OTHER),
    ],
)
def test_an_entry_shows_whether_its_client_came_before_the_parent(client, role):
    found = stored(client, applied() | LATER, creationTimestamp="2026-01-01T00:00:00Z")
    assert role_of(found, client, fields(f".data.a .metadata.annotations[{ACCOUNT_PREFIX}1]"), is_child=False) is role


def test_a_message_names_the_outermost_fields_and_the_defaults_last():
    found = stored(wrote("z", ".spec.dnsPolicy .spec.probe .spec.probe.port .spec.image .spec.replicas .metadata.labels.x"))
    assert writers_of(found, fields(".spec.image")) == (("z", Role.OTHER, ".spec.probe, .spec.dnsPolicy", ""),)
