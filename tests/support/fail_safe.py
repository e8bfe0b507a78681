"""The scenario of `spec.failSafe`, on a control plane that completes and deletes Jobs."""

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.meta import FAIL_SAFE_PREFIX
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.activation.fail_safe import finished_at
from tests.support.api import eventually, ref
from tests.support.permit_requests import SERVING, granted, phases
from tests.support.permits import GLOBAL, role_binding
from tests.support.printed_rbac import printed_rbac
from tests.support.process import Place
from tests.support.rbac import bind
from tests.support.stage import VERSION, group

JOB_CONTROLLERS = ["--controllers=job-controller,ttl-after-finished-controller"]


def check_fail_safe(place: Place) -> None:
    """A permit and its follow-up share a binding. Its Job is repaired, the holder is refused, and the controller is killed."""
    api, alice = place.api, place.api.as_user("alice")
    replica = place.replica(*SERVING)
    replica.ready()
    home = place.namespace(place.tenant())
    restricted = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
    api.merge_patch(ref("v1", "Namespace", home), {"metadata": {"labels": restricted}}).expect(200)
    bind(api, role_binding("requester", home, "copyhold-permit-requester", "alice"))

    binding = role_binding("shared", home, "admin", "alice")
    runner = {"name": "granter", "namespace": place.home}
    spec = {"failSafe": True, "impersonation": runner, "approvals": {"auto": True}, "maxDuration": "1h", "keepFor": "1h"}
    template = ref(VERSION, GLOBAL, "admin") | {"spec": spec | {"resources": [group(binding)]}}
    for manifest in printed_rbac(given=[template]).objects:
        api.create(manifest).expect(201)
    eventually(lambda: api.create(template).expect(201), timeout=60)

    def active(name, **fields):
        permit = ref(VERSION, KIND.kind, name, home) | {"spec": {"template": {"kind": GLOBAL, "name": "admin"}, **fields}}
        eventually(lambda: alice.create(permit).expect(201))
        eventually(lambda: phases(place, home)[name] == "Active")
        return api.get(permit).body

    def timer(permit):
        job = api.get(ref("batch/v1", "Job", FAIL_SAFE_PREFIX + permit["metadata"]["uid"], home)).expect(200).body
        assert finished_at(job)
        left = parse_time(permit["status"]["active"]["until"]) - parse_time(finished_at(job))
        assert job["spec"]["ttlSecondsAfterFinished"] == left.total_seconds() + 30
        assert job["metadata"]["uid"] in owners()
        return job

    def owners():
        return [owner["uid"] for owner in api.get(binding).expect(200).body["metadata"]["ownerReferences"]]

    first = active("first", duration="25s")
    assert {grant["subject"] for grant in first["status"]["grants"]} == {"User/alice"}
    job = eventually(lambda: timer(first))
    api.as_user(f"system:serviceaccount:{place.home}:granter").delete(job).expect(200)
    eventually(lambda: timer(first)["metadata"]["uid"] != job["metadata"]["uid"])
    second = active("second", duration="6s", extends="first")
    last = eventually(lambda: timer(second))

    another = {"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": "x"}
    for target, change in (
        (binding, {"ownerReferences": None}),
        (binding, {"ownerReferences": [*api.get(binding).body["metadata"]["ownerReferences"], another]}),
        (binding, {"finalizers": ["example.com/stay"]}),
        (job, {"finalizers": ["orphan"]}),
    ):
        assert "ResourcePermit" in alice.merge_patch(target, {"metadata": change}).expect(403).body["message"]
    alice.merge_patch(job, {"spec": {"ttlSecondsAfterFinished": 9999}}).expect(403)
    alice.delete(job).expect(403)
    api.merge_patch(job, {"status": {"ready": 0}}, subresource="status").expect(403)
    api.create(ref("v1", "Pod", "probe", home) | {"spec": job["spec"]["template"]["spec"]}, dryRun="All").expect(201)
    assert not api.list("v1", "Pod", home).body["items"]

    replica.kill()
    eventually(lambda: owners() == [last["metadata"]["uid"]], timeout=90)
    eventually(lambda: not granted(place, home), timeout=30)
