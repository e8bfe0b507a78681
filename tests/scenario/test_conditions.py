"""Apply conditions: when a target is written, and how its metadata changes meanwhile."""

import base64
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from copyhold.apis.meta import LEFT_BEHIND
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.ownership import hold_of, manager_of, marks, owns
from tests.support.stage import VERSION, Stage, config_map, group

SKIPPED = "ConditionNotMet: apply skipped"
ORPHAN = {"deletion": "Orphan"}


def once(stage: Stage, word: str, *groups: Manifest, **spec: object) -> Manifest:
    """A GlobalTenantResource whose groups are rendered once."""
    return stage.global_resource(word, *groups, scope="None", **spec)


def here(stage: Stage, name: str, **data: str) -> Manifest:
    """A ConfigMap in the namespace of the stage."""
    return config_map(name, dict(data), stage.home)


def status(stage: Stage, parent: Manifest, target: str) -> Manifest:
    """The status of one processed item."""
    found: Manifest = stage.items(parent)[target]["status"]
    return found


def after(manager: RunningController, **by: float) -> str:
    """A condition that is true while the object is missing, and after a given time on the controller's clock."""
    moment = (manager.clock() + timedelta(**by)).strftime("%Y-%m-%dT%H:%M:%SZ")
    return f"object == null || now >= timestamp('{moment}')"


def writes_to(manager: RunningController, mark: int, plural: str = "configmaps") -> list[str]:
    """The writes to a resource since `mark`."""
    return [f"{sent.method} {sent.path}" for sent in manager.writes_since(mark) if f"/{plural}/" in sent.path]


# While the condition is false.


@pytest.mark.e2e
def test_protection_follows_the_policy_while_the_condition_is_false(stage: Stage) -> None:
    manager = stage.manager()
    condition = after(manager, hours=1)

    def wanted(text: str, *, protect: bool) -> list[Manifest]:
        target = here(stage, "x", text=text)
        target["metadata"]["annotations"] = {"example.com/text": text}
        return [group(target, policy={"condition": condition, "protect": protect})]

    parent = once(stage, "guards", *wanted("first", protect=True))
    stage.ready(parent)
    uid = parent["metadata"]["uid"]
    protecting = {"copyhold.dev/protected", f"target.copyhold.dev/{uid}"}
    first = stage.read(here(stage, "x"))
    applied = status(stage, parent, f"ConfigMap {stage.home}/x")["lastApply"]
    assert marks(first) >= protecting
    manager.clock.forward(minutes=5)
    for protect in (False, True, False):
        stage.edit(parent, resources=wanted("second", protect=protect))
        stage.ready(parent)
        live = stage.read(here(stage, "x"))
        assert (protecting <= marks(live), bool(protecting & marks(live))) == (protect, protect)
        assert live["data"] == {"text": "first"}
        assert live["metadata"]["annotations"]["example.com/text"] == "first"
        assert live["metadata"]["uid"] == first["metadata"]["uid"]
        assert owns(live, manager_of(parent), "data", "text")
        assert hold_of(live, parent) == "created"
        item = status(stage, parent, f"ConfigMap {stage.home}/x")
        assert (item["lastApply"], item["message"], item["policy"]["protect"]) == (applied, SKIPPED, protect)
    mark = manager.so_far()
    stage.nudge(parent)
    manager.idle()
    assert writes_to(manager, mark) == []
    manager.clock.forward(hours=2)
    stage.nudge(parent)
    live = stage.becomes(here(stage, "x"), lambda live: live["data"] == {"text": "second"})
    assert not protecting & marks(live)
    stage.api.merge_patch(live, {"data": {"other": "1"}}).expect(200)


def test_the_deletion_policy_changes_while_the_condition_is_false(stage: Stage) -> None:
    manager = stage.manager()
    condition = after(manager, hours=1)
    parent = once(stage, "turns", group(here(stage, "x", text="first"), policy={"condition": condition}))
    stage.ready(parent)
    before = stage.read(here(stage, "x"))
    stage.edit(parent, resources=[group(here(stage, "x", text="second"), policy={"condition": condition, **ORPHAN})])
    stage.ready(parent)
    item = status(stage, parent, f"ConfigMap {stage.home}/x")
    assert (item["message"], item["policy"]["deletion"]) == (SKIPPED, "Orphan")
    live = stage.read(before)
    assert live["metadata"]["annotations"].pop(f"orphan.copyhold.dev/{parent['metadata']['uid']}") == "keep"
    live["metadata"] |= {name: before["metadata"][name] for name in ("resourceVersion", "managedFields")}
    assert live == before
    stage.delete(parent)
    left = stage.read(before)
    assert (left["metadata"]["uid"], left["data"]) == (before["metadata"]["uid"], {"text": "first"})
    assert marks(left) == set()


def test_unmanaged_object_is_not_adopted_while_the_condition_is_false(stage: Stage) -> None:
    foreign = stage.create(here(stage, "x", theirs="1"))
    stage.manager()
    policy = {"creation": "Merge", "condition": "object == null"}
    parent = once(stage, "waits", group(here(stage, "x", ours="1"), policy=policy))
    stage.ready(parent)
    item = status(stage, parent, f"ConfigMap {stage.home}/x")
    assert (item["status"], item["reason"], item["message"]) == ("True", "ConditionNotMet", SKIPPED)
    assert "lastApply" not in item
    assert stage.read(foreign) == foreign
    stage.delete(parent)
    assert stage.read(foreign) == foreign


PINNED = "object == null || !has(object.metadata.labels) || !('pinned' in object.metadata.labels)"


@pytest.mark.e2e(but="ours")
@pytest.mark.parametrize("whose", ["ours", "theirs"])
@pytest.mark.essential
def test_skipped_target_is_reconciled_when_its_object_changes(stage: Stage, whose: str) -> None:
    pin = {"metadata": {"labels": {"pinned": "yes"}}}
    if whose == "theirs":
        stage.create(here(stage, "x", theirs="1") | {"metadata": {"name": "x", "namespace": stage.home, **pin["metadata"]}})
    manager = stage.manager()
    policy = {"creation": "Merge", "protect": False, "condition": PINNED}
    parent = once(stage, "pinned", group(here(stage, "x", ours="1"), policy=policy), resyncPeriod="0s")
    stage.ready(parent)
    stage.api.merge_patch(here(stage, "x"), pin).expect(200)
    stage.edit(parent, resources=[group(here(stage, "x", ours="2"), policy=policy)])
    stage.ready(parent)
    assert stage.read(here(stage, "x"))["data"].get("ours") == {"ours": "1", "theirs": None}[whose]
    manager.idle()
    stage.api.merge_patch(here(stage, "x"), {"metadata": {"labels": {"pinned": None}}}).expect(200)
    stage.becomes(here(stage, "x"), lambda live: live["data"].get("ours") == "2")


def test_target_that_waits_for_an_object_is_applied_when_it_is_created(stage: Stage) -> None:
    stage.manager()
    policy = {"creation": "Merge", "condition": "object != null"}
    parent = once(stage, "waits", group(here(stage, "x", ours="1"), policy=policy), resyncPeriod="0s")
    stage.ready(parent)
    stage.create(here(stage, "x", theirs="1"))
    live = stage.becomes(here(stage, "x"), lambda live: "ours" in live["data"])
    assert live["data"] == {"theirs": "1", "ours": "1"}
    assert hold_of(live, parent) == "adopted"


# Valid and invalid conditions.


def padded(length: int) -> str:
    """A condition of exactly this many characters, which is true."""
    frame = "object == null || '' != ''"
    return frame.replace("'' != ''", f"'{'x' * (length - len(frame))}' != ''")


def test_a_condition_may_have_4096_characters(stage: Stage) -> None:
    assert (len(padded(4096)), len(padded(4097))) == (4096, 4097)
    stage.manager()
    parent = once(stage, "long", group(here(stage, "x", a="1"), policy={"condition": padded(4096)}))
    stage.ready(parent)
    assert stage.read(here(stage, "x"))["data"] == {"a": "1"}
    refused = stage.api.merge_patch(
        parent, {"spec": {"resources": [group(here(stage, "x", a="1"), policy={"condition": padded(4097)})]}}
    ).expect(422)
    assert "spec.resources[0].policy.condition" in refused.message
    assert "4096" in refused.message


@pytest.mark.e2e(but="no CEL")
@pytest.mark.parametrize(
    ("condition", "words"),
    [
        pytest.param("object ==", "does not compile", id="no CEL"),
        pytest.param("size(object.data)", "does not compile to a boolean", id="no boolean"),
        pytest.param("self == null", "does not compile", id="an unknown variable"),
    ],
)
def test_invalid_condition_stalls_the_parent(stage: Stage, condition: str, words: str) -> None:
    stage.manager()
    parent = once(stage, "wrong", group(here(stage, "x", a="1"), policy={"condition": condition}))
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "Invalid"
    assert words in ready["message"]
    assert "policy.condition" in ready["message"]
    assert stage.condition(parent, "Stalled")["status"] == "True"
    assert stage.api.get(here(stage, "x")).status == 404


def test_an_empty_condition_is_refused(stage: Stage) -> None:
    """Capsule treats an empty string as unset. Copyhold asks the author to omit the field."""
    for condition in ("", "  \n"):
        body = ref(VERSION, "GlobalTenantResource", stage.name("empty")) | {
            "spec": {"scope": "None", "resources": [group(here(stage, "x"), policy={"condition": condition})]}
        }
        refused = stage.api.create(body, dryRun="All").expect(422)
        assert "omit the field" in refused.message


@pytest.mark.e2e
def test_failing_condition_affects_only_its_own_target(stage: Stage) -> None:
    opaque = stage.create(here(stage, "opaque", a="theirs"))
    stage.manager()
    fails = group(here(stage, "opaque", a="ours"), policy={"creation": "Merge", "condition": "object.data.missing == 'x'"})
    parent = once(stage, "fails", fails, group(here(stage, "fine", a="1"), here(stage, "gone", a="1")))
    stage.ready(parent, "False")
    stage.edit(parent, resources=[fails, group(here(stage, "fine", a="2"))])
    ready = stage.ready(parent, "False")
    assert "failed to apply 1 target" in ready["message"]
    item = status(stage, parent, f"ConfigMap {stage.home}/opaque")
    assert (item["status"], item["reason"]) == ("False", "ConditionEvaluationFailed")
    assert item["message"].startswith("spec.resources[0].policy.condition, line 1, column 12: no such key: `missing`")
    assert stage.read(opaque) == opaque
    assert stage.read(here(stage, "fine"))["data"] == {"a": "2"}
    assert stage.api.get(here(stage, "gone")).status == 404


@pytest.mark.e2e
def test_unreadable_target_is_skipped_and_not_treated_as_absent(stage: Stage) -> None:
    blind = stage.service_account("blind")
    stage.grant(blind, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["create", "patch", "delete"]}])
    stage.manager()
    account = {"name": blind.name, "namespace": blind.namespace}
    target = group(here(stage, "x", a="1"), policy={"condition": "object == null"})
    parent = once(stage, "blind", target, serviceAccount=account)
    ready = stage.ready(parent, "False")
    item = status(stage, parent, f"ConfigMap {stage.home}/x")
    assert (item["status"], item["reason"]) == ("False", "Forbidden")
    assert item["message"].endswith("(policy.condition reads the target)")
    assert "policy.condition reads the target" in ready["message"]
    assert stage.api.get(here(stage, "x")).status == 404
    stage.grant(blind, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}])
    stage.ready(parent, timeout=40)
    assert stage.read(here(stage, "x"))["data"] == {"a": "1"}


# Rotation.

ROTATED = "keys.example.com/rotated-at"
PERIOD = timedelta(hours=720)
CONDITION = (
    f"object == null || !has(object.metadata.annotations) || !('{ROTATED}' in object.metadata.annotations)"
    f" || now >= timestamp(object.metadata.annotations['{ROTATED}']) + duration('720h')"
)
TEMPLATE = """
{% set key = age_key() %}
apiVersion: v1
kind: Secret
metadata:
  name: keys
  namespace: HOME
  annotations: {keys.example.com/rotated-at: "{{ now }}"}
data:
  key-{{ random_string(8, 'abcdefgh') }}: {{ key.identity | b64encode | tojson }}
{% for secret in context.present %}{% for name, value in secret.data.items() %}
  {{ name }}: {{ value | tojson }}
{% endfor %}{% endfor %}
"""


def rotation(stage: Stage, *, force: bool = False) -> Manifest:
    """The group of the age-key example: a new key each period, with the older ones kept."""
    present = {"index": "present", "apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "keys"}
    return group(
        template=TEMPLATE.replace("HOME", stage.home),
        context={"resources": [present]},
        policy={"protect": False, "force": force, "condition": CONDITION},
    )


def keys_of(secret: Manifest) -> dict[str, str]:
    """The age identities of the Secret by name."""
    return {name: base64.b64decode(value).decode() for name, value in secret["data"].items()}


class Rotating:
    """A parent that rotates an age key, after its first key."""

    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.manager = stage.manager()
        self.began = self.manager.clock()
        self.parent = once(stage, "rotates", rotation(stage))
        stage.ready(self.parent)
        self.secret = ref("v1", "Secret", "keys", stage.home)
        self.item = f"Secret {stage.home}/keys"

    def look(self) -> Manifest:
        """Trigger a reconcile, and return the Secret."""
        self.stage.nudge(self.parent)
        self.manager.idle()
        return self.stage.read(self.secret)

    def annotate(self, moment: str) -> Manifest:
        """Write the marker annotation as another user."""
        patch = {"metadata": {"annotations": {ROTATED: moment}}}
        live: Manifest = self.alice.merge_patch(self.secret, patch, fieldManager="alices-editor").expect(200).body
        return live

    @property
    def alice(self) -> Api:
        """A user who may patch Secrets."""
        name = self.stage.name("alice")
        self.stage.grant_user(name, [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["patch"]}], self.stage.home)
        return self.stage.api.as_user(name)


def old(moment: datetime) -> str:
    """A time before the last period."""
    return (moment - 2 * PERIOD).astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def test_a_key_is_rotated_after_its_period_and_older_keys_are_kept(stage: Stage) -> None:
    rotating = Rotating(stage)
    first = stage.read(rotating.secret)
    assert [key.startswith("AGE-SECRET-KEY-1") for key in keys_of(first).values()] == [True]
    written = datetime.fromisoformat(first["metadata"]["annotations"][ROTATED])
    assert abs(written - rotating.began) < timedelta(minutes=1)
    rotating.manager.clock.forward(hours=719)
    mark = rotating.manager.so_far()
    assert rotating.look() == first
    assert writes_to(rotating.manager, mark, "secrets") == []
    assert status(stage, rotating.parent, rotating.item)["message"] == SKIPPED
    rotating.manager.clock.forward(hours=2)
    second = rotating.look()
    assert len(keys_of(second)) == 2
    assert keys_of(first).items() <= keys_of(second).items()
    assert len(set(keys_of(second).values())) == 2
    rotated = datetime.fromisoformat(second["metadata"]["annotations"][ROTATED])
    assert rotated - written >= PERIOD
    assert rotating.look() == second
    rotating.manager.restart()
    assert rotating.look() == second


def test_edited_marker_is_a_conflict_that_force_resolves(stage: Stage) -> None:
    rotating = Rotating(stage)
    first = stage.read(rotating.secret)
    edited = rotating.annotate(old(rotating.began))
    rotating.look()
    ready = stage.ready(rotating.parent, "False")
    item = status(stage, rotating.parent, rotating.item)
    assert item["reason"] == "FieldTaken"
    assert f"annotations.{ROTATED}" in item["message"]
    assert "'alices-editor'" in item["message"]
    assert "FieldTaken" in ready["message"]
    assert stage.read(rotating.secret) == edited
    stage.edit(rotating.parent, resources=[rotation(stage, force=True)])
    stage.ready(rotating.parent)
    live = stage.read(rotating.secret)
    assert keys_of(first).items() < keys_of(live).items()
    assert datetime.fromisoformat(live["metadata"]["annotations"][ROTATED]) >= rotating.began - timedelta(seconds=1)
    assert owns(live, manager_of(rotating.parent), "metadata", "annotations", ROTATED)


def test_unparsable_marker_blocks_updates_but_not_deletion(stage: Stage) -> None:
    rotating = Rotating(stage)
    edited = rotating.annotate("the day before yesterday")
    assert rotating.look() == edited
    stage.ready(rotating.parent, "False")
    item = status(stage, rotating.parent, rotating.item)
    assert item["reason"] == "ConditionEvaluationFailed"
    assert "yesterday" not in str(stage.read(rotating.parent)["status"])
    rotating.manager.clock.forward(hours=2000)
    assert rotating.look() == edited
    stage.delete(rotating.parent)
    assert LEFT_BEHIND in stage.read(rotating.secret)["metadata"]["labels"]


# In a TenantResource.


def tenants_place(stage: Stage) -> str:
    """A namespace of a Tenant, whose `default` ServiceAccount has all permissions."""
    namespace = stage.namespace("space", stage.tenant("solar"))
    everything: list[dict[str, Any]] = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]
    stage.grant(stage.service_account("default", namespace), everything)
    return namespace


def test_tenant_resource_with_a_create_only_condition_ignores_template_changes(stage: Stage) -> None:
    namespace = tenants_place(stage)
    stage.manager()
    policy = {"condition": "object == null", "protect": False}
    parent = stage.tenant_resource("once", namespace, group(config_map("x", {"a": "1"}), policy=policy))
    stage.ready(parent)
    target = config_map("x", namespace=namespace)
    first = stage.read(target)
    applied = status(stage, parent, f"ConfigMap {namespace}/x")["lastApply"]
    stage.edit(parent, resources=[group(config_map("x", {"a": "2"}), policy=policy)])
    stage.ready(parent)
    assert stage.read(target) == first
    item = status(stage, parent, f"ConfigMap {namespace}/x")
    assert (item["status"], item["message"], item["lastApply"], item["created"]) == ("True", SKIPPED, applied, True)
    stage.api.delete(target, preconditions={"uid": first["metadata"]["uid"]}).expect(200)
    again = stage.becomes(target, lambda live: live["data"] == {"a": "2"})
    assert again["metadata"]["uid"] != first["metadata"]["uid"]
    assert hold_of(again, parent) == "created"


@pytest.mark.e2e
def test_a_tenant_resource_writes_nothing_while_its_condition_is_false(stage: Stage) -> None:
    namespace = tenants_place(stage)
    manager = stage.manager()
    never = group(config_map("never", {"a": "1"}), policy={"condition": "object != null"})
    parent = stage.tenant_resource("never", namespace, never, group(config_map("beside", {"a": "1"})))
    stage.ready(parent)
    item = status(stage, parent, f"ConfigMap {namespace}/never")
    assert (item["status"], item["reason"], item["message"]) == ("True", "ConditionNotMet", SKIPPED)
    assert "lastApply" not in item
    assert stage.api.get(config_map("never", namespace=namespace)).status == 404
    assert writes_to(manager, 0) == [f"PATCH /api/v1/namespaces/{namespace}/configmaps/beside"]
    stage.edit(parent, resources=[group(config_map("never", {"a": "1"}), policy={"condition": "object == null"})])
    stage.ready(parent)
    eventually(lambda: hold_of(stage.read(config_map("never", namespace=namespace)), parent) == "created")
