"""A permit puts back the values of any client, and no client prolongs it."""

from itertools import count

import pytest

from copyhold.apis.meta import OVERRIDDEN_PREFIX
from copyhold.policy.permits.exceptions.preview import lost_values, needs_controller
from copyhold.policy.ssa.origin import PERMIT_MANAGER
from copyhold.policy.ssa.ownership import entry_of
from tests.scenario.permits.actions import expire, given, pass_time, said
from tests.scenario.removal.manifests import claim
from tests.support.api import eventually, ref
from tests.support.faults import Faulty
from tests.support.permit.earlier_values import ENFORCE, limits, offer
from tests.support.permit.exceptions import FORCED, Baseline, quota
from tests.support.permit.follow_ups import TERMS, ends, overlap
from tests.support.permits import role_binding
from tests.support.rbac import allowed
from tests.support.servers import REAL
from tests.support.stage import config_map, group


@pytest.mark.essential
def test_a_label_of_kubectl_returns(permits):
    stage = permits.stage
    space = ref("v1", "Namespace", permits.home)
    stage.api.merge_patch(space, {"metadata": {"labels": {ENFORCE: "restricted"}}}).expect(200)
    stage.manager(permits=True)
    permit = given(permits, offer(permits, space | {"metadata": {"name": permits.home, "labels": {ENFORCE: "privileged"}}}))
    assert stage.read(space)["metadata"]["labels"][ENFORCE] == "privileged"
    expire(permits, permit)
    assert stage.read(space)["metadata"]["labels"][ENFORCE] == "restricted"
    assert OVERRIDDEN_PREFIX not in str(stage.read(space))


@pytest.mark.e2e
@pytest.mark.essential(only="global")
@pytest.mark.parametrize("local", [False, True], ids=["global", "local"])
def test_a_value_returns_to_helm_after_a_follow_up(permits, local):
    stage = permits.stage
    stage.api.apply(quota(permits.home, pods="10", services="3"), manager="helm").expect(201)
    manager = stage.manager(permits=True)
    template = offer(permits, quota(pods="50", secrets="7"), local=local)
    first = given(permits, template)
    assert "already overridden" in permits.asked(template, "Failed")["status"]["failure"]["message"]
    second = overlap(permits, manager, template, first)
    pass_time(manager, minutes=5)
    ends(permits, first)
    assert limits(permits) == {"pods": "50", "services": "3", "secrets": "7"}
    expire(permits, second)
    assert limits(permits) == {"pods": "10", "services": "3"}
    stage.api.apply(quota(permits.home, pods="11"), manager="helm").expect(200)
    assert limits(permits) == {"pods": "11"}


@pytest.mark.e2e
@pytest.mark.parametrize("force", [False, True])
def test_a_value_without_an_owner_returns(permits, force):
    stage = permits.stage
    stage.create(config_map("settings", {"level": "info", "other": "1"}, permits.home))
    settings = config_map("settings", None, permits.home)
    only_other = [
        {
            "manager": "a",
            "operation": "Update",
            "apiVersion": "v1",
            "fieldsType": "FieldsV1",
            "fieldsV1": {"f:data": {"f:other": {}}},
        }
    ]
    stage.api.merge_patch(settings, {"metadata": {"managedFields": only_other}}).expect(200)
    stage.manager(permits=True)
    expire(permits, given(permits, offer(permits, config_map("settings", {"level": "debug"}), force=force)))
    assert stage.read(settings)["data"] == {"level": "info", "other": "1"}


@pytest.mark.e2e
@pytest.mark.essential
def test_no_user_can_edit_the_record(permits):
    stage = permits.stage
    stage.api.apply(quota(permits.home, pods="10"), manager="helm").expect(201)
    stage.grant_user("mallory", [{"apiGroups": [""], "resources": ["resourcequotas"], "verbs": ["patch"]}], permits.home)
    stage.manager(permits=True, patience=0)
    permit = given(permits, offer(permits, quota(pods="50"), protect=False))
    forged = {"metadata": {"annotations": {OVERRIDDEN_PREFIX + permit["metadata"]["uid"]: "[]"}}}
    stage.api.as_user("mallory").merge_patch(quota(permits.home), forged).expect(403)
    expire(permits, permit)
    assert limits(permits) == {"pods": "10"}


@pytest.mark.e2e
def test_the_preview_says_that_the_value_of_a_secret_does_not_return(permits):
    secret = ref("v1", "Secret", "db", permits.home)
    permits.stage.create(secret | {"stringData": {"user": "first"}})
    permits.stage.manager(permits=True)
    (row,) = permits.asked(offer(permits, secret | {"data": {"user": "c2Vjb25k"}}))["status"]["preview"]
    assert lost_values(row) == [".data.user does not get its present value back at the end"]


@pytest.mark.e2e
@pytest.mark.essential
@pytest.mark.parametrize("writer", ["helm", "parent"])
def test_a_claim_keeps_its_size_and_gets_its_other_values_back(permits, writer):
    stage = permits.stage
    growing = {"provisioner": "example.com/disk", "allowVolumeExpansion": True}
    storage_class = stage.create(ref("storage.k8s.io/v1", "StorageClass", stage.name("growing")) | growing)
    volume = claim(namespace=permits.home)
    volume["metadata"]["labels"] = {"backup": "on"}
    volume["spec"]["storageClassName"] = storage_class["metadata"]["name"]
    stage.manager(permits=True)
    if writer == "helm":
        stage.api.apply(volume, manager="helm").expect(201)
    else:
        stage.ready(stage.global_resource("volumes", group(volume), scope="None"))
    bound = {"status": {"phase": "Bound", "capacity": {"storage": "1Gi"}}}
    stage.api.merge_patch(volume, bound, subresource="status").expect(200)

    larger = claim() | {"spec": {"resources": {"requests": {"storage": "2Gi"}}}}
    larger["metadata"]["labels"] = {"backup": "off", "debug": "yes"}
    permit = given(permits, offer(permits, larger))
    (row,) = stage.read(permit)["status"]["preview"]
    assert lost_values(row) == [".spec.resources.requests.storage does not get its present value back at the end"]
    assert needs_controller(row)  # for the label
    assert not needs_controller(row | {"taken": [".spec.resources.requests.storage"]})
    expire(permits, permit)
    live = stage.read(volume)
    assert (live["metadata"]["labels"]["backup"], live["spec"]["resources"]["requests"]) == ("on", {"storage": "2Gi"})
    assert "debug" not in live["metadata"]["labels"]
    assert PERMIT_MANAGER not in str(live)


@pytest.mark.e2e
@pytest.mark.essential
def test_a_client_that_writes_before_each_request_prolongs_nothing(permits):
    stage, numbers, busy = permits.stage, count(), []
    granted = role_binding("granted", permits.home, "view", "alice")

    def disturb(call):
        """The client changes a finalizer of the quota, applies the permit's added limit, and touches the binding."""
        if busy and call.resource.plural == "resourcequotas":
            finalizers = {"metadata": {"finalizers": [f"example.com/n{next(numbers)}"]}}
            stage.api.merge_patch(quota(permits.home), finalizers).expect(200)
            if "services" in limits(permits):
                stage.api.apply(quota(permits.home, services="9"), manager="tenant").expect(200)
        if busy and call.resource.plural == "rolebindings":
            stage.api.merge_patch(granted, {"metadata": {"finalizers": [f"example.com/n{next(numbers)}"]}})
            stage.api.merge_patch(granted, {"metadata": {"finalizers": None}})

    manager = stage.stopped_manager(permits=True, patience=0)
    manager.wrap = lambda cluster: Faulty(cluster, disturb)
    it = Baseline(permits, stage.stack.enter_context(manager))
    groups = group(quota(pods="50", services="9"), policy=FORCED), group(granted)
    permit = given(permits, permits.global_template("both", *groups, **TERMS))
    busy.append(True)
    expire(permits, permit)
    busy.clear()
    it.has(pods="10")
    stage.api.get(granted).expect(404)
    stage.api.merge_patch(it.quota, {"metadata": {"finalizers": None}}).expect(200)


@pytest.mark.e2e
def test_an_exception_without_protection_keeps_that_of_the_parents_field(permits):
    it = Baseline(permits, protection="Fields")
    permit = given(permits, offer(permits, quota(pods="50"), protect=False))
    it.stage.api.merge_patch(it.quota, {"spec": {"hard": {"pods": "999"}}}).expect(403)
    it.stage.api.merge_patch(it.quota, {"spec": {"hard": {"secrets": "5"}}}).expect(200)
    expire(permits, permit)
    it.has(pods="10", secrets="5")


def test_no_user_can_make_an_object_with_protected_fields_immutable(permits):
    it = Baseline(permits, protection="Fields")
    it.render(config_map("settings", {"level": "info"}))
    settings = it.stage.there(config_map("settings", None, permits.home))
    assert "could not update an immutable object" in it.stage.api.merge_patch(settings, {"immutable": True}).expect(403).message


@pytest.mark.e2e
def test_a_loss_of_managed_fields_does_not_make_the_permits_values_the_earlier_ones(permits):
    stage = permits.stage
    stage.api.apply(quota(permits.home, pods="10"), manager="helm").expect(201)
    stage.manager(permits=True, patience=0)
    permit = given(permits, offer(permits, quota(pods="50", secrets="7"), protect=False))
    stage.api.merge_patch(quota(permits.home), {"metadata": {"managedFields": [{}]}}).expect(200)
    stage.becomes(
        quota(permits.home), lambda live: "f:secrets" in str(entry_of(live, f"{PERMIT_MANAGER}{permit['metadata']['uid']}"))
    )
    expire(permits, permit)
    assert limits(permits) == {"pods": "10"}


@pytest.mark.e2e
def test_the_parent_takes_its_field_back_if_the_runner_has_lost_its_role(permits):
    stage = permits.stage
    it = Baseline(permits)
    runner = stage.service_account("weak")
    stage.grant(runner, [{"apiGroups": [""], "resources": ["resourcequotas"], "verbs": ["get", "create", "patch"]}])
    binding = stage.made[-1]
    account = {"name": runner.name, "namespace": runner.namespace}
    permit = given(
        permits, permits.global_template("weak", group(quota(pods="50"), policy=FORCED), impersonation=account, **TERMS)
    )
    it.reports("Overridden")
    stage.delete(binding)
    eventually(lambda: not allowed(stage.api, runner.user, verb="patch", resource="resourcequotas", namespace=permits.home))
    permits.patch(permit, phase="Expired").expect(200)
    it.has(pods="10")


@pytest.mark.e2e
def test_the_values_of_an_object_without_managed_fields_return(permits):
    stage = permits.stage
    stage.create(quota(permits.home, pods="10"))
    stage.api.merge_patch(quota(permits.home), {"metadata": {"managedFields": [{}]}}).expect(200)
    stage.manager(permits=True)
    expire(permits, given(permits, offer(permits, quota(pods="50", secrets="7"))))
    assert limits(permits) == {"pods": "10"}


def deployment(permits, *containers, **spec):
    return ref("apps/v1", "Deployment", "web", permits.home) | {
        "spec": {"template": {"spec": {"containers": list(containers)}}, **spec}
    }


def deployed(permits, *containers):
    """A Deployment that Helm has applied, without Pods."""
    web = deployment(permits, *containers, replicas=0, selector={"matchLabels": {"app": "web"}})
    web["spec"]["template"]["metadata"] = {"labels": {"app": "web"}}
    return permits.stage.api.apply(web, manager="helm").expect(201).body


def env(**values):
    return [{"name": name, "value": value} for name, value in values.items()]


@pytest.mark.e2e
def test_lists_keep_their_order(permits):
    """A variable can refer only to earlier ones."""
    main = {"name": "main", "image": "a", "env": env(HOST="db", URL="$(HOST)/x", LOG="info")}
    before = deployed(permits, main, {"name": "side", "image": "a"})
    permits.stage.manager(permits=True)
    changes = {"name": "side", "image": "b"}, {"name": "main", "env": env(LOG="debug", NEW="1", HOST="replica")}
    expire(permits, given(permits, offer(permits, deployment(permits, *changes))))
    assert permits.stage.read(before)["spec"] == before["spec"]


@pytest.mark.e2e
@pytest.mark.essential
def test_a_value_that_cannot_return_is_reported(permits):
    stage = permits.stage
    stage.create(settings := config_map("settings", {"level": "info"}, permits.home))
    stage.manager(permits=True)
    permit = given(permits, offer(permits, config_map("settings", {"level": "debug"}), protect=False))
    stage.api.merge_patch(settings, {"immutable": True}).expect(200)
    permits.patch(permit, phase="Expired").expect(200)
    assert "rejects the earlier values" in said(stage.becomes(permit, lambda live: said(live)[0] == "RevocationIncomplete"))[1]
    assert stage.read(settings)["data"] == {"level": "debug"}


@pytest.mark.e2e
@pytest.mark.essential
@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_a_limit_that_a_request_needs_stays_and_returns_after_that_request(permits):
    def memory(field, value):
        return deployment(permits, {"name": "main", "resources": {field: {"memory": value}}})

    stage = permits.stage
    before = deployed(permits, {"name": "main", "image": "a", "resources": {"limits": {"memory": "1Gi"}}})
    stage.manager(permits=True)
    permit = given(permits, offer(permits, memory("limits", "4Gi"), protect=False))
    stage.api.apply(memory("requests", "3Gi"), manager="team").expect(200)
    permits.patch(permit, phase="Expired").expect(200)
    stage.becomes(permit, lambda live: said(live)[0] == "RevocationIncomplete")
    assert "4Gi" in str(stage.read(before)["spec"])
    stage.api.apply(deployment(permits, {"name": "main"}), manager="team").expect(200)
    stage.becomes(before, lambda live: live["spec"] == before["spec"])


@pytest.mark.e2e
def test_a_tenant_cannot_make_the_earlier_value_of_a_protected_field_invalid(permits):
    def web(**resources):
        return deployment(permits, {"name": "main", "resources": {name: {"memory": size} for name, size in resources.items()}})

    it = Baseline(permits, protection="Fields")
    whole = deployment(permits, {"name": "main", "image": "a", "resources": {"limits": {"memory": "1Gi"}}}, replicas=0)
    whole["spec"]["selector"] = {"matchLabels": {"app": "web"}}
    whole["spec"]["template"]["metadata"] = {"labels": {"app": "web"}}
    it.render(whole)
    it.stage.ready(it.parent)
    permit = given(permits, offer(permits, web(limits="4Gi"), protect=False))
    it.stage.api.apply(web(requests="3Gi"), manager="team").expect(403)
    expire(permits, permit)
    it.stage.api.apply(web(requests="1Gi"), manager="team").expect(200)


@pytest.mark.e2e
@pytest.mark.essential(only="debug")
@pytest.mark.parametrize("level", ["debug", "warning"])
def test_the_values_of_a_client_that_replaces_the_object_stay(permits, level):
    stage = permits.stage
    stage.create(settings := config_map("settings", {"level": "info"}, permits.home))
    stage.manager(permits=True, patience=0)
    permit = given(permits, offer(permits, config_map("settings", {"level": "debug", "trace": "on"}), protect=False))
    stage.api.replace(config_map("settings", {"level": level}, permits.home)).expect(200)
    stage.becomes(settings, lambda live: "trace" in live["data"])
    expire(permits, permit)
    assert stage.read(settings)["data"] == {"level": level}


@pytest.mark.e2e
@pytest.mark.essential(only="global")
@pytest.mark.parametrize("local", [False, True], ids=["global", "local"])
def test_a_tenant_cannot_keep_an_added_field_that_only_the_permit_protects(permits, local):
    stage = permits.stage
    stage.api.apply(quota(permits.home, pods="10", secrets="5"), manager="helm").expect(201)
    stage.manager(permits=True)
    permit = given(permits, offer(permits, quota(services="9", secrets="5"), local=local))
    stage.api.apply(quota(permits.home, services="9"), manager="tenant").expect(200)
    expire(permits, permit)
    assert limits(permits) == {"pods": "10", "secrets": "5"}


@pytest.mark.soak
@pytest.mark.parametrize("server", [REAL], indirect=True)
@pytest.mark.parametrize("writer", ["kubectl", "parent"])
def test_a_tenant_that_fills_the_object_to_the_limit_of_etcd_prolongs_nothing(permits, writer):
    """Admission limits the metadata only of a protected object."""
    it, stage = Baseline(permits, protect=False), permits.stage
    settings = config_map("settings", {"level": "long" * 500}, permits.home)
    if writer == "parent":
        it.render(settings)
        stage.ready(it.parent)
    else:
        stage.create(settings)
    permit = given(permits, offer(permits, config_map("settings", {"level": "all", "trace": "on"}), protect=False))

    def fill(size):
        names = (f"{'a' * 60}.{'b' * 60}.{'c' * 60}.example.com/n{number:05}" for number in range(size))
        return stage.api.merge_patch(settings, {"metadata": {"finalizers": list(names)}}).status == 200

    size = 0
    for step in (2**power for power in range(12, -1, -1)):
        size += step * fill(size + step)
    assert 1000 < size < 8191
    try:
        expire(permits, permit)
        data = stage.read(settings)["data"]
        assert data == settings["data"]
    finally:
        fill(0)
