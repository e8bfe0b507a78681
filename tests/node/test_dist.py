"""The files of `make dist` alone install a working controller."""

from pathlib import Path

import pytest

from tests.node.cluster import NAMESPACE, Cluster
from tests.node.workload import (
    BINDING,
    HOME,
    PARENTS,
    TARGETS,
    TEMPLATE,
    VERSION,
    assert_distributes,
    assert_revokes,
    exists,
    populate,
    ready,
)
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.rbac import allowed

pytestmark = pytest.mark.soak

ADMISSION = "admissionregistration.k8s.io/v1"
REFUSED = f"cannot impersonate ServiceAccount {HOME}/{{}}: use another ServiceAccount, or grant the verb impersonate"


def reports(api: Api, parent: Manifest, status: str, text: str = "") -> bool:
    condition = next(each for each in api.get(parent).expect(200).body["status"]["conditions"] if each["type"] == "Ready")
    assert (condition["status"], text in condition["message"]) == (status, True), condition
    return True


def test_install_yaml(cluster: Cluster, dist: Path) -> None:
    cluster.kubectl(f"apply --server-side -f {dist}/accounts-namespace.yaml -f {dist}/install.yaml")
    cluster.wait_for_rollout()
    populate(cluster.api)
    assert_distributes(cluster.api, "solar-prod")
    assert_revokes(cluster)


def test_a_parent_outside_the_limit_reports_it_until_its_service_account_is_listed(cluster: Cluster, chart: Path) -> None:
    cluster.install("watch.secrets=false", "serviceAccount.name=own", chart=chart)
    api = cluster.api
    populate(api)
    assert_distributes(api, "solar-prod")
    api.create(ref("v1", "ServiceAccount", "other", HOME)).expect(201)
    admins = api.get(ref("rbac.authorization.k8s.io/v1", "RoleBinding", "admins", HOME)).expect(200).body
    subjects = [{"kind": "ServiceAccount", "name": "other", "namespace": HOME}]
    for namespace in (HOME, "solar-prod"):
        api.create(admins | {"metadata": {"name": "other", "namespace": namespace}, "subjects": subjects}).expect(201)
    target = ref("v1", "Secret", "token")
    spec = {"serviceAccount": {"name": "other"}, "resources": [{"targets": [target]}]}
    parent = api.create(ref(VERSION, "TenantResource", "outside", HOME) | {"spec": spec}).expect(201).body
    eventually(lambda: reports(api, parent, "False", "set spec.serviceAccount.name to copyhold-runner"))

    cluster.helm("upgrade", str(chart), "--reuse-values", f"--set=impersonation.namespaces={{{HOME}}}")

    eventually(lambda: reports(api, parent, "True"), timeout=90)
    assert exists(api, ref("v1", "Secret", "token", HOME))
    assert_revokes(cluster)
    cluster.helm("uninstall")
    eventually(lambda: not api.list(ADMISSION, "ValidatingAdmissionPolicy").expect(200).body["items"])


def test_a_later_limit_keeps_the_targets_and_still_ends_access(cluster: Cluster, chart: Path) -> None:
    cluster.install("impersonation.serviceAccounts={*/*}", chart=chart)
    api = cluster.api
    populate(api)
    cluster.helm("upgrade", str(chart), "--set-json=impersonation.serviceAccounts=[]")
    controller = api.as_user(f"system:serviceaccount:{NAMESPACE}:copyhold")
    subjects = [{"kind": "ServiceAccount", "name": "copyhold", "namespace": NAMESPACE}]
    admins = ref("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "cluster-admin")
    eventually(lambda: controller.merge_patch(admins, {"subjects": subjects}, dryRun="All").expect(403))

    assert_revokes(cluster)
    api.merge_patch(TEMPLATE, {"spec": {"impersonation": {"name": "default"}}}).expect(200)
    api.create(ref("v1", "ServiceAccount", "default", HOME)).expect(201, 409)
    eventually(lambda: reports(api, TEMPLATE, "False", "may not impersonate"), timeout=30)
    api.delete(PARENTS[1]).expect(200)
    eventually(lambda: reports(api, PARENTS[1], "False", REFUSED.format("copyhold-runner")), timeout=30)
    assert all(exists(api, each) for each in TARGETS)

    cluster.helm("upgrade", str(chart), f"--set=impersonation.serviceAccounts={{{HOME}/copyhold-runner}}")
    eventually(lambda: not exists(api, PARENTS[1]), timeout=90)
    assert not exists(api, TARGETS[1])


def test_a_finalizer_does_not_prolong_access_under_limited_impersonation(cluster: Cluster, chart: Path) -> None:
    cluster.install(chart=chart)
    api = cluster.api
    populate(api)
    api.merge_patch(BINDING, {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)

    cluster.copyhold("permit", "expire", "debug", "--namespace", HOME)

    eventually(lambda: not api.get(BINDING).expect(200).body.get("subjects"), timeout=30)


@pytest.mark.parametrize("may_bind", [True, False])
def test_a_pinned_binding_ends_if_its_runner_is_no_longer_allowed(cluster: Cluster, chart: Path, *, may_bind: bool) -> None:
    """With `bind`, the controller empties the binding. Otherwise, it removes the finalizer."""
    cluster.install(chart=chart)
    api = cluster.api
    populate(api)
    api.merge_patch(BINDING, {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200)
    cluster.helm("upgrade", str(chart), "--set-json=impersonation.serviceAccounts=[]", f"--set=permits.bind={may_bind}")
    controller = f"system:serviceaccount:{NAMESPACE}:copyhold"
    eventually(
        lambda: (
            not allowed(api, controller, verb="impersonate", resource="serviceaccounts", namespace=HOME, name="copyhold-runner")
        )
    )

    cluster.copyhold("permit", "expire", "debug", "--namespace", HOME)
    eventually(lambda: not api.get(BINDING).expect(200, 404).body.get("subjects"), timeout=30)
    assert exists(api, BINDING) is may_bind


def test_the_limited_controller_cannot_point_its_webhooks_at_other_kinds(cluster: Cluster, chart: Path) -> None:
    cluster.install("families={stakater-v1,stakater-legacy,stakater-v2}", chart=chart)
    api = cluster.api
    populate(api)
    controller = api.as_user(f"system:serviceaccount:{NAMESPACE}:copyhold")
    for kind in ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"):
        webhooks = api.get(ref(ADMISSION, kind, "copyhold")).expect(200).body["webhooks"]
        webhooks[0]["rules"][0] |= {"apiGroups": [""], "resources": ["secrets"]}
        refusal = controller.merge_patch(ref(ADMISSION, kind, "copyhold"), {"webhooks": webhooks}).expect(403)
        assert "may match only the kinds that it serves" in refusal.message
    controller.delete(ref(ADMISSION, "ValidatingAdmissionPolicyBinding", "copyhold-controller-webhooks")).expect(403)
    assert len(api.list(ADMISSION, "ValidatingWebhookConfiguration").expect(200).body["items"]) == 6
    collection = ref(ADMISSION, "ValidatingWebhookConfiguration", "copyhold-stakater-v1-collection")
    (webhook,) = api.get(collection).expect(200).body["webhooks"]
    controller.merge_patch(collection, {"webhooks": [webhook | {"matchConditions": []}]}).expect(403)
    assert ready(api)
