"""By default, a Job of the controller owns the RoleBindings of a permit. No obstacle to that Job blocks the access."""

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Ref
from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.explain.rules.unlock_options import unlocking_options
from copyhold.policy.kube.conditions import ready_of
from tests.support.api import eventually, ref
from tests.support.controller import Clock
from tests.support.faults import Faulty, fail
from tests.support.permits import role_binding
from tests.support.servers import REAL
from tests.support.stage import RBAC, group

pytestmark = pytest.mark.essential

ADMISSION = "admissionregistration.k8s.io/v1"
AUTO = {"auto": True}
JOB_RULE = {"apiGroups": ["batch"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["jobs"]}


def jobs(permits):
    return permits.stage.api.list("batch/v1", "Job", permits.home).body["items"]


def owner_kinds(permits, target):
    return sorted(owner["kind"] for owner in permits.stage.read(target)["metadata"].get("ownerReferences") or ())


def ready_message(permits, permit):
    ready = ready_of(permits.stage.read(permit)["status"])
    assert ready["status"] == "True", ready
    return ready["message"]


def viewer(permits, *others, **spec):
    binding = role_binding("shared", permits.home, "view", permits.alice)
    return binding, permits.global_template("viewer", group(binding, *others), approvals=AUTO, keepFor="1h", **spec)


def test_a_protected_job_owns_only_the_binding_until_the_permit_ends(permits):
    stage = permits.stage
    stage.manager(permits=True)
    role = ref(f"{RBAC}/v1", "Role", "own", permits.home)
    binding, template = viewer(permits, role, failSafe=False)
    permit = permits.asked(template, "Active")
    [job] = (each | {"apiVersion": "batch/v1", "kind": "Job"} for each in jobs(permits))
    assert [owner["uid"] for owner in stage.read(binding)["metadata"]["ownerReferences"]] == [job["metadata"]["uid"]]
    assert 3620 < job["spec"]["ttlSecondsAfterFinished"] <= 3631
    assert owner_kinds(permits, role) == []
    assert "Job" not in str(permit["status"])

    holder = permits.as_(permits.bound("holder", "admin"))
    assert f"permit expire {permit['metadata']['name']}" in holder.delete(job).expect(403).body["message"]
    parents = {permit["metadata"]["uid"]: Parent(KIND, permit)}
    [option] = unlocking_options(Ref.of(job).key, job, parents, has_all=True)
    assert f"permit expire {permit['metadata']['name']}" in option
    holder.merge_patch(job, {"spec": {"ttlSecondsAfterFinished": 9999}}).expect(403)
    for change in ({"ownerReferences": None}, {"finalizers": ["example.com/stay"]}):
        holder.merge_patch(binding, {"metadata": change}).expect(403)

    permits.patch(permit, phase="Expired").expect(200)
    stage.gone(binding)
    eventually(lambda: not jobs(permits))


def test_a_permit_without_an_end_keeps_the_binding_that_it_shares(permits):
    stage = permits.stage
    stage.manager(permits=True)
    binding, template = viewer(permits, maxDuration="0s")
    timed = permits.asked(template, "Active", duration="1h")
    assert "needs the controller" not in ready_message(permits, timed)

    endless = permits.asked(template, "Active")
    assert owner_kinds(permits, binding) == ["Job", "Namespace"]
    eventually(lambda: "a permit without a timer shares it" in ready_message(permits, timed))

    permits.patch(endless, phase="Expired").expect(200)
    eventually(lambda: "needs the controller" not in ready_message(permits, timed))
    assert owner_kinds(permits, binding) == ["Job"]


def test_a_timer_does_not_take_the_last_place_of_a_quota(permits):
    permits.stage.manager(permits=True)
    permits.stage.create(ref("v1", "ResourceQuota", "jobs", permits.home) | {"spec": {"hard": {"count/jobs.batch": "1"}}})
    binding, template = viewer(permits)
    assert "would use up the Jobs of ResourceQuota jobs" in ready_message(permits, permits.asked(template, "Active"))
    assert (jobs(permits), owner_kinds(permits, binding)) == ([], ["Namespace"])


def in_home(permits, kind, spec, **binding):
    stage, name = permits.stage, permits.stage.name("jobs")
    stage.create(ref(ADMISSION, kind, name) | {"spec": {"matchConstraints": {"resourceRules": [JOB_RULE]}, **spec}})
    here = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": permits.home}}}
    stage.create(ref(ADMISSION, f"{kind}Binding", name) | {"spec": {"policyName": name, "matchResources": here, **binding}})
    pod = {"spec": {"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]}}
    return lambda: stage.api.create(ref("batch/v1", "Job", "probe", permits.home) | {"spec": {"template": pod}}, dryRun="All")


def test_a_refused_job_does_not_block_the_access(permits):
    permits.stage.manager(permits=True)
    rule = {"validations": [{"expression": "false", "message": "no image is allowed"}]}
    probe = in_home(permits, "ValidatingAdmissionPolicy", rule, validationActions=["Deny"])
    eventually(lambda: probe().expect(422))
    binding, template = viewer(permits)
    assert "no image is allowed" in ready_message(permits, permits.asked(template, "Active"))
    assert owner_kinds(permits, binding) == ["Namespace"]


def test_no_job_is_created_if_jobs_cannot_be_listed(permits):
    def judge(call):
        return fail(Forbidden("no list")) if (call.verb, call.resource.plural) == ("list", "jobs") else None

    manager = permits.stage.stopped_manager(permits=True)
    manager.wrap = lambda cluster: Faulty(cluster, judge)
    manager.start()
    binding, template = viewer(permits)
    assert "its timer is refused: no list" in ready_message(permits, permits.asked(template, "Active"))
    assert (jobs(permits), owner_kinds(permits, binding)) == ([], ["Namespace"])


@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_a_job_that_admission_would_alter_is_not_created(permits):
    permits.stage.manager(permits=True)
    mutation = {"patchType": "ApplyConfiguration"}
    mutation["applyConfiguration"] = {"expression": "Object{spec: Object.spec{ttlSecondsAfterFinished: 10}}"}
    probe = in_home(permits, "MutatingAdmissionPolicy", {"reinvocationPolicy": "Never", "mutations": [mutation]})
    eventually(lambda: probe().expect(201).body["spec"].get("ttlSecondsAfterFinished") == 10)
    binding, template = viewer(permits)
    assert "an admission policy changes the Job" in ready_message(permits, permits.asked(template, "Active"))
    assert (jobs(permits), owner_kinds(permits, binding)) == ([], ["Namespace"])


def test_a_permit_says_that_its_job_is_not_complete(permits):
    """Neither server of the scenarios runs the controller of Jobs."""
    clock = Clock()
    manager = permits.stage.manager(permits=True)
    permit = permits.asked(viewer(permits)[1], "Active")
    assert "needs the controller" not in ready_message(permits, permit)
    manager.stop()
    clock.forward(minutes=1)
    later = permits.stage.stopped_manager(permits=True)
    later.clock = clock
    permits.stage.stack.enter_context(later)
    eventually(lambda: "Kubernetes has not completed the Job" in ready_message(permits, permit))


def test_a_permit_says_that_no_timer_can_own_its_cluster_role_binding(permits):
    permits.stage.manager(permits=True)
    binding = role_binding(permits.stage.name("wide"), "", "view", permits.alice) | {"kind": "ClusterRoleBinding"}
    permit = permits.asked(permits.global_template("wide", group(binding), approvals=AUTO), "Active")
    assert "needs the controller for ClusterRoleBinding" in ready_message(permits, permit)
    assert jobs(permits) == []
