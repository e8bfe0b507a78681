"""Deleting a permit or a dependency: its template, ServiceAccount, namespace, CRD or admission webhook."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

import pytest

from tests.scenario.permits.tampering import absent, active, given, look, refused
from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.permits import LOCAL, RULES, Permits, config_map
from tests.support.process import Place
from tests.support.rbac import bind
from tests.support.stage import RBAC, VERSION
from tests.support.stage import config_map as a_map

pytestmark = pytest.mark.e2e

READ = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]


def soon() -> str:
    """In an hour."""
    return (datetime.now(UTC) + timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")


# The permit, in every phase.


def created(permits: Permits) -> Manifest:
    """A permit that cannot be rendered."""
    template = permits.template("created", {"targets": [ref("v1", "ConfigMap", "seized", "kube-system")]}, keepFor="1h")
    return permits.asked(template, "Created")


def requested(permits: Permits) -> Manifest:
    return permits.asked(permits.template("requested", _secretive("requested"), keepFor="1h"))


def approved(permits: Permits) -> Manifest:
    """A permit that waits for its start time."""
    permit = permits.asked(permits.template("approved", _secretive("approved"), maxDuration="1h", keepFor="1h"), startTime=soon())
    return permits.approve(permit)


def given_now(permits: Permits) -> Manifest:
    """An Active permit."""
    return active(permits, permits.template("active", _secretive("active"), maxDuration="1h", keepFor="1h"))


def denied(permits: Permits) -> Manifest:
    permit = permits.asked(permits.template("denied", _secretive("denied"), keepFor="1h"))
    body: Manifest = permits.patch(permit, phase="Denied").expect(200).body
    return body


def failed(permits: Permits) -> Manifest:
    """A permit whose dry run failed."""
    permits.stage.create(ref("v1", "ConfigMap", "theirs", permits.home))
    return permits.asked(permits.template("failed", config_map("theirs"), keepFor="1h"), "Failed")


def expired(permits: Permits) -> Manifest:
    """An Expired permit that is kept as a record."""
    permit = active(permits, permits.template("expired", _secretive("expired"), maxDuration="1h", keepFor="1h"))
    permits.patch(permit, phase="Expired").expect(200)
    permits.stage.gone(ref("v1", "Secret", "expired", permits.home))
    return permits.reaches(permit, "Expired")


def _secretive(name: str) -> Manifest:
    """A Secret target, whose plaintext is stored in the controller's namespace."""
    return {"targets": [ref("v1", "Secret", name) | {"stringData": {"key": "value"}}]}


PHASES: Mapping[Callable[[Permits], Manifest], bool] = {
    created: True,
    requested: True,
    approved: False,
    given_now: False,
    denied: False,
    failed: False,
    expired: False,
}
"""Each phase, and whether an ordinary user may delete a permit in it."""


def vaults(permits: Permits, permit: Manifest) -> list[Manifest]:
    """The Secrets that store the plaintext values of a permit."""
    label = f"copyhold.dev/permit={permit['metadata']['uid']}"
    listed = permits.stage.api.list("v1", "Secret", "copyhold-system", labelSelector=label).expect(200)
    items: list[Manifest] = listed.body["items"]
    return items


@pytest.mark.parametrize("phase", PHASES, ids=lambda phase: phase.__name__)
def test_only_administrators_delete_a_decided_permit_and_deletion_leaks_nothing(
    permits: Permits, phase: Callable[[Permits], Manifest]
) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = phase(permits)
    reply = permits.as_(permits.alice).delete(permit)
    if PHASES[phase]:
        reply.expect(200, 202)
    else:
        assert "cannot be deleted" in refused(reply, 403)
        assert "deletionTimestamp" not in stage.read(permit)["metadata"]
        stage.api.delete(permit).expect(200, 202)
    eventually(lambda: not stage.api.list("v1", "Secret", permits.home).expect(200).body["items"])
    permits.over(permit)
    manager.clock.forward(hours=3)  # a decided permit is kept until its keepFor ends
    look(manager)
    permits.ended(permit)
    eventually(lambda: not vaults(permits, permit))


def test_deleting_the_namespace_deletes_every_permit_and_its_targets(permits: Permits) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    role = ref(f"{RBAC}/v1", "ClusterRole", stage.name("given"))
    elsewhere = permits.global_template("everywhere", {"targets": [role | {"rules": READ}]}, config_map("here", permits.home))
    found = [phase(permits) for phase in PHASES] + [active(permits, elsewhere)]
    stage.read(role)
    stage.api.delete(ref("v1", "Namespace", permits.home)).expect(200, 202)
    stage.gone(role, timeout=60)
    for permit in found:
        permits.ended(permit, timeout=60)
        eventually(lambda permit=permit: not vaults(permits, permit))
    stage.gone(ref("v1", "Namespace", permits.home), timeout=60)


def test_active_permit_ends_on_time_after_its_dependencies_are_deleted(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    clerk = stage.service_account("clerk")
    stage.grant(clerk, [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
    source = stage.create(a_map("source", {"a": "b"}, permits.home))
    role = stage.create(ref(f"{RBAC}/v1", "Role", "powers", permits.home) | {"rules": READ})
    subject = {"apiGroup": RBAC, "kind": "User", "name": "{{ request.username }}"}
    reference = {"roleRef": {"apiGroup": RBAC, "kind": "Role", "name": "powers"}, "subjects": [subject]}
    binding = ref(f"{RBAC}/v1", "RoleBinding", "access", permits.home)
    copied = a_map("copied", {"a": "{{ context.s[0].data.a }}"})
    query = {"index": "s", "apiVersion": "v1", "kind": "ConfigMap", "name": "source"}
    groups = ({"targets": [binding | reference]}, {"targets": [copied], "context": {"resources": [query]}})
    template = permits.template("access", *groups, impersonation={"name": clerk.name}, maxDuration="1h")
    permit = active(permits, template)
    for one in (template, source, role, ref("v1", "ServiceAccount", clerk.name, permits.home)):
        stage.delete(one)
    manager.restart()
    look(manager)
    manager.idle()
    stage.read(binding)
    manager.clock.forward(hours=2)
    look(manager)
    stage.gone(binding)
    stage.gone(given(permits, "copied"))
    permits.ended(permit)


@pytest.mark.parametrize("kind", ["template", "context", "account"])
def test_permit_needs_its_template_and_service_account_but_not_its_context_after_rendering(permits: Permits, kind: str) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    clerk = stage.service_account("clerk")
    stage.grant(clerk, [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
    source = stage.create(a_map("source", {"a": "b"}, permits.home))
    query = {"index": "s", "apiVersion": "v1", "kind": "ConfigMap", "name": "source"}
    copied = {"targets": [a_map("temporary", {"a": "{{ context.s[0].data.a }}"})], "context": {"resources": [query]}}
    template = permits.template("copies", copied, impersonation={"name": clerk.name})
    permit = permits.asked(template)
    account = ref("v1", "ServiceAccount", clerk.name, permits.home)
    stage.delete({"template": template, "context": source, "account": account}[kind])
    permits.approve(permit)
    if kind == "context":
        permits.reaches(permit, "Active")
        assert stage.read(given(permits))["data"] == {"a": "b"}
    else:
        permits.reaches(permit, "Failed")
        absent(permits, given(permits))


# The CRD.


@pytest.fixture
def lonely(place: Place) -> Iterator[Place]:
    """A control plane with one replica that serves admission. The permit CRD is reinstalled afterwards."""
    definition = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", "resourcepermits.copyhold.dev")
    before = place.api.get(definition).expect(200).body
    place.end()
    try:
        place.replica("--admission-url", "https://127.0.0.1:0", "--permit-keep-for=0s").ready()  # a retained permit keeps its CRD
        yield place
    finally:
        place.end()
        for kind in ("Mutating", "Validating"):
            hook = ref("admissionregistration.k8s.io/v1", f"{kind}WebhookConfiguration", "copyhold")
            place.api.delete(hook).expect(200, 404)
        fresh = definition | {"spec": before["spec"]}
        eventually(lambda: place.api.create(fresh).status in (201, 409))
        eventually(lambda: place.api.list(VERSION, "ResourcePermit").expect(200))


@pytest.mark.soak
def test_deleting_the_permit_crd_deletes_the_targets_of_active_permits(lonely: Place) -> None:
    api = lonely.api
    space = lonely.namespace(lonely.tenant())
    api.create(ref("v1", "ServiceAccount", "giver", space)).expect(201)
    subject = {"kind": "ServiceAccount", "name": "giver", "namespace": space}
    reference = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"}
    bind(api, ref(f"{RBAC}/v1", "RoleBinding", "giver", space) | {"roleRef": reference, "subjects": [subject]})
    binding = ref(f"{RBAC}/v1", "RoleBinding", "given", space)
    given_role = {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}, "subjects": [_alice()]}
    spec = {
        "impersonation": {"name": "giver"},
        "approvals": {"auto": True},
        "defaultDuration": "1h",
        "resources": [{"targets": [binding | given_role]}],
    }
    template = api.create(ref(VERSION, LOCAL, "gives", space) | {"spec": spec}).expect(201).body
    lonely.ready(template)
    permit = ref(VERSION, "ResourcePermit", "permit", space) | {"spec": {"template": {"kind": LOCAL, "name": "gives"}}}
    eventually(lambda: api.create(permit).expect(201))
    eventually(lambda: api.get(binding).expect(200), timeout=40)
    api.delete(ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", "resourcepermits.copyhold.dev")).expect(200)
    eventually(lambda: api.get(binding).expect(404), timeout=40)
    definition = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", "resourcepermits.copyhold.dev")
    eventually(lambda: api.get(definition).expect(404), timeout=40)
    api.delete(ref("v1", "Namespace", space)).expect(200)


def _alice() -> Manifest:
    return {"apiGroup": RBAC, "kind": "User", "name": "alice"}


# The admission server.


@dataclass
class Outage:
    """Stops and restarts the admission server."""

    permits: Permits
    lasts: bool = False

    def begin(self) -> None:
        """Stop the server."""
        self.permits.webhook.stop()
        self.lasts = True

    def end(self) -> None:
        """Restart the server on the same port, and wait until the API server reaches it."""
        if self.lasts:
            self.permits.webhook.start()
            self.lasts = False
            eventually(lambda: self.permits.ask(_nobody()).status == 422)


@pytest.fixture
def outage(permits: Permits) -> Iterator[Outage]:
    """An outage that ends with the test."""
    made = Outage(permits)
    yield made
    made.end()


def _nobody() -> Manifest:
    return ref(VERSION, LOCAL, "nobody")


def test_webhook_outage_refuses_requests_and_permits_still_end_on_time(permits: Permits, outage: Outage) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    template = permits.template("lasting", config_map("lasting"), maxDuration="8h", approvals={"deadline": "30m"})
    waiting = permits.asked(template)
    brief = active(permits, permits.template("brief", config_map("brief"), maxDuration="30m"))
    later = permits.asked(permits.template("later", config_map("later"), maxDuration="30m"), startTime=soon())
    permits.approve(later)
    stuck = permits.asked(permits.template("stuck", {"targets": [ref("v1", "ConfigMap", "seized", "kube-system")]}), "Created")
    outage.begin()

    for reply in (
        permits.ask(template),
        permits.patch(waiting, phase="Approved"),
        permits.patch(waiting, phase="Denied"),
        permits.patch(brief, phase="Expired"),
        permits.patch(stuck, phase="Expired"),
        permits.patch(later, phase="Active"),
    ):
        _unanswered(reply)
    assert stage.read(waiting)["status"] == waiting["status"]

    manager.restart()
    manager.clock.forward(minutes=61)
    look(manager)
    permits.ended(brief)
    stage.gone(given(permits, "brief"))
    permits.ended(waiting)
    absent(permits, given(permits, "lasting"))
    permits.reaches(later, "Active")
    stage.read(given(permits, "later"))
    manager.clock.forward(minutes=31)
    look(manager)
    permits.ended(later)
    stage.gone(given(permits, "later"))
    permits.as_(permits.alice).delete(stuck).expect(200, 202)
    permits.ended(stuck)


def _unanswered(reply: Reply) -> None:
    """Assert that the error names the webhook that did not respond."""
    message = reply.expect(500, 503, 504).message
    assert "copyhold" in message
    assert "webhook" in message


def test_webhook_outage_does_not_affect_other_objects(permits: Permits, outage: Outage) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    permit = permits.asked(permits.template("waits"))
    stage.grant_user(permits.alice, [{**RULES[0], "verbs": ["patch"]}], permits.home)
    outage.begin()
    stage.create(a_map("plain", {"a": "b"}, permits.home))
    targets = [{"targets": [a_map("global", {"a": "b"}, permits.home)]}]
    stage.ready(stage.global_resource("parent", *targets, scope="None"))
    permits.as_(permits.alice).merge_patch(permit, {"metadata": {"labels": {"a": "b"}}}).expect(200)
    permits.as_(permits.alice).delete(permit).expect(200, 202)
    permits.ended(permit)


def test_requests_refused_during_a_webhook_outage_succeed_afterwards(permits: Permits, outage: Outage) -> None:
    stage = permits.stage
    stage.manager(permits=True)
    template = permits.template("back")
    permit = permits.asked(template)
    outage.begin()
    _unanswered(permits.patch(permit, phase="Approved"))
    outage.end()
    permits.approve(permit)
    permits.reaches(permit, "Active")
    assert [each["type"] for each in stage.read(permit)["status"]["transitions"]].count("Approved") == 2
