"""Admission of permits records the authenticated user as the actor, and ignores most of a submitted status."""

import base64
import json
from collections.abc import Sequence
from copy import deepcopy
from datetime import datetime, timedelta
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.intent import Group
from copyhold.apis.meta import PARENT_EXTRA, Manifest
from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.permits.signing import ed25519
from copyhold.manager.permits.validation.template import KINDS, UNNAMED
from copyhold.manager.permits.webhook.review import PermitAdmission
from copyhold.policy.permits.lifecycle.controller_steps import await_review, create
from copyhold.policy.permits.lifecycle.user_steps import apply_request
from copyhold.policy.permits.status.actors import actor_of
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.trail import append, head, seal_text, verify
from tests.manager.permits.templates import GLOBAL, LOCAL, everywhere, local, ready
from tests.support.permit.webhook import NOW, never

LATER = "2026-08-31T12:00:00Z"
KEY = Ed25519PrivateKey.generate()
PUBLIC = {ed25519.key_id(ed25519.raw(KEY)): ed25519.raw(KEY)}

ALICE = {"username": "alice", "uid": "u-alice", "groups": ["dev", "system:authenticated"]}
BOB = {"username": "bob", "uid": "u-bob", "groups": ["sre", "system:authenticated"]}
CAROL = {"username": "carol", "uid": "u-carol", "groups": ["sre", "system:authenticated"]}
BOT = {"username": "system:serviceaccount:prod:bot", "uid": "u-bot", "groups": ["sre", "system:serviceaccounts"]}


def sign(data: bytes) -> tuple[str, str]:
    """Sign with the key of these tests."""
    return next(iter(PUBLIC)), ed25519.sign(KEY, data)


def right(key: str, data: bytes, signature: str) -> bool | None:
    """Whether this key made the signature."""
    return ed25519.verify(PUBLIC, key, data, signature)


async def fine(_: Sequence[Group]) -> list[Invalid]:
    """A check that finds no errors."""
    return []


def admission(*templates: Manifest, now: datetime = NOW, signing: Any = sign) -> PermitAdmission:
    """Admission in a cluster with these templates."""

    async def template_of(kind: str, namespace: str, name: str) -> Manifest | None:
        wanted = (kind, namespace, name)
        found = ((one["kind"], one["metadata"].get("namespace", ""), one["metadata"]["name"]) for one in templates)
        return dict(zip(found, templates, strict=True)).get(wanted)

    return PermitAdmission(template_of, fine, signing, lambda: now)


def permit(user: Manifest | None = None, **spec: Any) -> Manifest:
    """A permit as a user submits it, or with `user` as it is stored."""
    made: Manifest = {
        "apiVersion": KIND.api_version,
        "kind": KIND.kind,
        "metadata": {"name": "incident", "namespace": "prod", "uid": "p-1", "creationTimestamp": "2026-08-31T09:00:00Z"},
        "spec": {"template": {"kind": LOCAL.kind, "name": "reader"}, "params": {"user": "alice"}, "reason": "INC-1", **spec},
    }
    if user is not None:
        made["spec"]["requester"] = actor_of(user)
    return made


def creating(user: Manifest, obj: Manifest, **more: Any) -> Manifest:
    """The request that creates an object."""
    kind = KINDS.get(obj["kind"], KIND)
    resource = {"group": kind.group, "version": kind.version, "resource": kind.plural}
    namespace = obj["metadata"].get("namespace", "")
    asked_for = {"uid": "r-1", "operation": "CREATE", "resource": resource, "namespace": namespace}
    return asked_for | {"userInfo": user, "object": obj, "oldObject": None} | more


def asking(user: Manifest, old: Manifest, status: Any, **more: Any) -> Manifest:
    """The request that writes a status over the one of a stored permit."""
    return creating(user, old | {"status": status}, operation="UPDATE", subResource="status", oldObject=old) | more


def patched(response: Manifest) -> Any:
    """The value that the response patches in."""
    assert response["allowed"], response
    (operation,) = json.loads(base64.b64decode(response["patch"]))
    assert operation["op"] == "add"
    return operation["value"]


def refusal(response: Manifest) -> tuple[int, str]:
    """Code and message of a refusal."""
    assert not response["allowed"]
    assert "patch" not in response
    return response["status"]["code"], response["status"]["message"]


# CREATE


async def test_authenticated_user_is_recorded_and_signed_as_the_requester() -> None:
    requester = patched(await admission(ready(local())).review(creating(ALICE, permit())))
    seal = requester["seal"]
    assert requester == {"name": "alice", "type": "User", "uid": "u-alice", "groups": ALICE["groups"], "seal": seal}
    stored = permit(requester=requester)
    assert right(seal["key"], seal_text(stored), seal["signature"])
    forged = permit(requester=requester | {"name": "bob"})
    assert not right(seal["key"], seal_text(forged), seal["signature"])


@pytest.mark.parametrize(
    "forged",
    [
        pytest.param({"name": "bob", "type": "User", "uid": "u-bob", "groups": ["sre"]}, id="another person"),
        pytest.param({"name": "copyhold", "type": "System"}, id="the type System"),
        pytest.param({"name": "alice", "type": "User", "seal": {"key": "k", "signature": "s"}}, id="a signature"),
        pytest.param("alice", id="a string instead of an object"),
    ],
)
async def test_a_forged_requester_is_overwritten(forged: Any) -> None:
    requester = patched(await admission(ready(local())).review(creating(ALICE, permit(requester=forged))))
    assert requester.pop("seal")["key"] in PUBLIC
    assert requester == actor_of(ALICE)


async def test_service_account_is_recorded_with_its_type() -> None:
    requester = patched(await admission(ready(local())).review(creating(BOT, permit())))
    assert (requester["name"], requester["type"]) == (BOT["username"], "ServiceAccount")


async def test_a_dry_run_of_a_permit_signs_nothing() -> None:
    response = await admission(ready(local()), signing=never).review(creating(ALICE, permit(), dryRun=True))
    assert patched(response) == actor_of(ALICE)


SELECTED = {"namespaceSelectors": [{"matchLabels": {"stage": "prod"}}]}
NAMED_GLOBAL = {"template": {"kind": GLOBAL.kind, "name": "reader"}}


@pytest.mark.parametrize(
    ("templates", "wanted", "refused"),
    [
        pytest.param(
            [],
            {},
            (422, "template reader not found: there is no such ResourcePermitTemplate in namespace prod"),
            id="no template",
        ),
        pytest.param(
            [ready(everywhere(), "*")],
            {},
            (422, "no such ResourcePermitTemplate in namespace prod"),
            id="only a global template has the name",
        ),
        pytest.param([], NAMED_GLOBAL, (422, "there is no such GlobalResourcePermitTemplate"), id="no global template"),
        pytest.param(
            [ready(local())], {"template": {"kind": "Secret", "name": "reader"}}, (422, "spec.template.kind"), id="kind"
        ),
        pytest.param([ready(local())], {"template": None}, (422, "spec.template"), id="no template is named"),
        pytest.param(
            [local()],
            {},
            (409, "template reader is not ready: the template has just been written"),
            id="a template without a status",
        ),
        pytest.param(
            [{**ready(local()), "metadata": {**local()["metadata"], "generation": 4}}],
            {},
            (409, "template reader is not ready: the template has just been written"),
            id="a template with an outdated status",
        ),
        pytest.param(
            [
                local()
                | {"status": {"observedGeneration": 3, "conditions": [{"type": "Ready", "status": "False", "message": "no"}]}}
            ],
            {},
            (409, "template reader is not ready: no"),
            id="not Ready",
        ),
        pytest.param(
            [{**ready(local()), "metadata": {**local()["metadata"], "deletionTimestamp": LATER}}],
            {},
            (409, "template reader is being deleted"),
            id="a terminating template",
        ),
        pytest.param(
            [everywhere(**SELECTED)],
            NAMED_GLOBAL,
            (409, "template reader namespace selection is not ready"),
            id="selection unknown",
        ),
        pytest.param(
            [ready(everywhere(**SELECTED), "dev")],
            NAMED_GLOBAL,
            (403, "template reader is not available in namespace prod"),
            id="not selected",
        ),
        pytest.param([ready(everywhere())], NAMED_GLOBAL, (403, "is not available in namespace prod"), id="selects nothing"),
        pytest.param(
            [ready(local())],
            {"params": {"user": "Alice"}},
            (422, "parameters for template reader are invalid: params.user: Invalid value"),
            id="parameter",
        ),
        pytest.param([ready(local())], {"params": None}, (422, "params.user: Required value"), id="no parameters"),
        pytest.param([ready(local())], {"params": [1]}, (422, "spec.params"), id="parameters that are no map"),
        pytest.param(
            [ready(local(maxDuration="8h"))],
            {"duration": "1d"},
            (422, "requested duration 1d exceeds template maxDuration 8h"),
            id="too long",
        ),
        pytest.param(
            [ready(local(maxDuration="8h"))],
            {"duration": "0s"},
            (422, "requested duration 0s exceeds template maxDuration 8h"),
            id="an unlimited duration above maxDuration",
        ),
        pytest.param([ready(local())], {"duration": "tomorrow"}, (422, "spec.duration"), id="an invalid duration"),
        pytest.param(
            [ready(local())],
            {"startTime": "2026-08-31T10:00:00Z"},
            (422, "start time 2026-08-31T10:00:00Z must be in the future"),
            id="a start time that is not in the future",
        ),
        pytest.param(
            [ready(local())],
            {"startTime": "tomorrow"},
            (422, "spec.startTime: must be a time with its zone"),
            id="an invalid start time",
        ),
        pytest.param(
            [ready(local(approvals={"auto": True, "conditions": ["requester.name == 'bob'", "'sre' in requester.groups"]}))],
            {},
            (403, "approval conditions not satisfied for template reader: none of the approval conditions were met"),
            id="auto, and no condition is true",
        ),
        pytest.param(
            [ready(local(approvals={"auto": True, "conditions": ["reviewer.name == 'bob'"]}))],
            {},
            (403, "evaluate approval condition 0 (reviewer.name == 'bob')"),
            id="auto, and a condition needs a reviewer",
        ),
    ],
)
async def test_invalid_permit_is_refused(templates: list[Manifest], wanted: Manifest, refused: tuple[int, str]) -> None:
    code, message = refusal(await admission(*templates, signing=never).review(creating(ALICE, permit(**wanted))))
    assert (code, refused[1] in message) == (refused[0], True), message


@pytest.mark.parametrize(
    ("templates", "wanted"),
    [
        pytest.param([ready(everywhere(), "*")], NAMED_GLOBAL, id="global, everywhere"),
        pytest.param([ready(everywhere(**SELECTED), "dev", "prod")], NAMED_GLOBAL, id="global, selected"),
        pytest.param([ready(local(maxDuration="8h"))], {"duration": "8h"}, id="the maximum duration"),
        pytest.param([ready(local(maxDuration="8h"))], {}, id="no duration named"),
        pytest.param([ready(local(maxDuration="0s"))], {"duration": "52w", "startTime": LATER}, id="a future start time"),
        pytest.param([ready(local(approvals={"auto": True}))], {}, id="auto"),
        pytest.param(
            [ready(local(approvals={"auto": True, "conditions": ["false", "'dev' in requester.groups"]}))],
            {},
            id="auto, and one condition is true",
        ),
        pytest.param(
            [ready(local(approvals={"auto": True, "conditions": ["false", "!grants.allow('get', '', 'secrets')"]}))],
            {},
            id="auto, and the grants are not known yet",
        ),
    ],
)
async def test_valid_permit_is_accepted(templates: list[Manifest], wanted: Manifest) -> None:
    requester = patched(await admission(*templates).review(creating(ALICE, permit(**wanted))))
    assert requester["name"] == "alice"


async def test_a_template_of_another_namespace_cannot_be_named() -> None:
    elsewhere = ready(local())
    elsewhere = elsewhere | {"metadata": elsewhere["metadata"] | {"namespace": "other"}}
    sent = permit()
    sent["metadata"]["namespace"] = "other"
    code, message = refusal(await admission(elsewhere, signing=never).review(creating(ALICE, sent, namespace="prod")))
    assert (code, "in namespace prod" in message) == (422, True)


async def test_unreadable_template_allows_no_permit() -> None:
    async def unreadable(kind: str, namespace: str, name: str) -> Manifest | None:
        raise Unavailable("the API server does not answer")

    with pytest.raises(Unavailable):
        await PermitAdmission(unreadable, fine, never, lambda: NOW).review(creating(ALICE, permit()))


async def test_request_without_a_user_name_is_refused() -> None:
    assert refusal(await admission(ready(local()), signing=never).review(creating({}, permit())))[0] == 403


# UPDATE of the status


def requested(user: Manifest = ALICE, required: int = 1, **approvals: Any) -> Manifest:
    """A stored permit that has its snapshot and waits for a review."""
    stored = permit(user)
    status, step = create(stored, NOW - timedelta(hours=1))
    status = append(status, "p-1", step, NOW - timedelta(hours=1), sign)
    request = {
        "template": {"kind": LOCAL.kind, "name": "reader", "uid": "t-1", "generation": 3},
        "impersonation": {"namespace": "prod", "name": "runner"},
        "approvals": {"approvers": [{"kind": "Group", "name": "sre"}], "required": required, "validFor": "24h", **approvals},
        "duration": "30m",
        "maxDuration": "8h",
        "resources": [{"name": "a", "policy": {"creation": "Owner"}, "targets": [{"apiVersion": "v1", "kind": "ConfigMap"}]}],
    }
    status, step = await_review(status, Snapshot(request, preview=[{"kind": "ConfigMap", "name": "a", "verb": "Create"}]), NOW)
    return stored | {"status": append(status, "p-1", step, NOW, sign)}


def approval(old: Manifest, **review: str) -> Manifest:
    """What `copyhold permit approve` sends."""
    digest = old["status"]["request"]["digest"]
    return old["status"] | {"phase": "Approved", "review": {"digest": digest, **review}}


async def test_approval_is_signed_into_the_audit_trail() -> None:
    old = requested()
    status = patched(await admission().review(asking(BOB, old, approval(old, message="fine"))))
    assert status["phase"] == "Approved"
    assert status["review"]["reviewer"] == actor_of(BOB)
    assert status["review"]["message"] == "fine"
    assert status["request"] == old["status"]["request"]
    last = status["transitions"][-1]
    assert (last["type"], last["actor"]["name"], last["reason"]) == ("Approved", "bob", "ApprovedByUser")
    assert last["previous"] == head(old["status"])
    assert verify(status["transitions"], "p-1", right) is None


async def test_a_dry_run_of_an_approval_signs_nothing() -> None:
    old = requested()
    status = patched(await admission(signing=never).review(asking(BOB, old, approval(old), dryRun=True)))
    assert status["phase"] == "Approved"
    assert not {"key", "signature"} & set(status["transitions"][-1])
    assert verify(status["transitions"], "p-1", right) is not None


async def test_an_approval_of_an_older_digest_is_refused() -> None:
    old = requested()
    stale = approval(old, digest="sha256:" + "0" * 64)
    code, message = refusal(await admission(signing=never).review(asking(BOB, old, stale)))
    assert (code, "the permit has changed since your review" in message) == (409, True)


async def test_first_of_two_approvals_returns_a_warning() -> None:
    old = requested(required=2)
    response = await admission().review(asking(BOB, old, approval(old)))
    assert response["warnings"] == ["1 of 2 approvals"]
    half = old | {"status": patched(response)}
    assert half["status"]["phase"] == "Requested"
    assert refusal(await admission(signing=never).review(asking(BOB, half, approval(half))))[0] == 409
    status = patched(await admission().review(asking(CAROL, half, approval(half))))
    assert status["phase"] == "Approved"
    assert verify(status["transitions"], "p-1", right) is None


@pytest.mark.parametrize(
    ("reviewer", "required"),
    [
        pytest.param(ALICE | {"groups": ["sre"]}, 1, id="the requester"),
        pytest.param(
            {"username": "alice@example.org", "uid": "u-alice", "groups": ["sre"]}, 1, id="the requester under another name"
        ),
        pytest.param({"username": "alice", "groups": ["sre"]}, 1, id="the requester without a UID"),
        pytest.param(BOT, 1, id="a ServiceAccount in a group of approvers"),
        pytest.param(BOB | {"groups": ["dev"]}, 1, id="an unlisted user"),
        pytest.param({"username": "copyhold", "groups": []}, 1, id="a user named copyhold"),
    ],
)
async def test_requester_and_unlisted_users_cannot_approve(reviewer: Manifest, required: int) -> None:
    old = requested(required=required)
    assert refusal(await admission(signing=never).review(asking(reviewer, old, approval(old))))[0] == 403


async def test_service_account_cannot_approve_its_own_request() -> None:
    old = requested(BOT, approvers=[{"kind": "ServiceAccount", "name": BOT["username"]}])
    assert refusal(await admission(signing=never).review(asking(BOT, old, approval(old))))[0] == 403


FORGED: dict[str, Any] = {
    "reviewer": {"review": {"reviewer": actor_of(CAROL), "verdict": "Approved"}},
    "approvals": {"review": {"approvals": [{"reviewer": actor_of(CAROL), "time": LATER, "digest": "x"}]}},
    "transitions": {"transitions": [{"index": 0, "type": "Active", "actor": {"name": "copyhold", "type": "System"}}]},
    "no transitions": {"transitions": []},
    "digest": {"request": {"digest": "sha256:" + "1" * 64}},
    "snapshot": {"request": {"resources": [{"name": "a", "targets": [{"kind": "ClusterRoleBinding"}]}]}},
    "account": {"request": {"impersonation": {"namespace": "kube-system", "name": "admin"}}},
    "rules": {"request": {"approvals": {"required": 1, "selfApproval": "Allow"}}},
    "cap": {"request": {"maxDuration": "1000h"}},
    "items": {"processedItems": [{"kind": "Secret", "name": "x", "uid": "1", "status": {"created": True}}], "size": 1},
    "records": {"records": {"count": 0, "shards": []}},
    "grants": {"grants": [], "roles": []},
    "active": {"active": {"from": LATER}, "keepUntil": LATER},
    "account in status": {"serviceAccount": {"namespace": "kube-system", "name": "admin"}},
    "condition": {"conditions": [{"type": "Ready", "status": "True", "reason": "x", "message": "y"}]},
    "an unknown field": {"x": 1},
}


def overlaid(one: Manifest, other: Manifest) -> Manifest:
    """A map with another merged into it."""
    merged = dict(one)
    for name, value in other.items():
        inner = merged.get(name)
        merged[name] = overlaid(inner, value) if isinstance(value, dict) and isinstance(inner, dict) else value
    return merged


@pytest.mark.parametrize("forged", FORGED.values(), ids=FORGED)
async def test_other_status_fields_in_a_denial_are_ignored(forged: Manifest) -> None:
    old = requested()
    plain = patched(await admission().review(asking(BOB, old, old["status"] | {"phase": "Denied"})))
    sent = overlaid(deepcopy(old["status"]) | {"phase": "Denied"}, forged)
    assert patched(await admission().review(asking(BOB, old, sent))) == plain


@pytest.mark.parametrize("phase", ["Created", "Pending", "Active", "Failed", "Nonsense", "", None, 5])
async def test_phases_that_the_controller_sets_are_refused(phase: Any) -> None:
    old = requested()
    assert refusal(await admission(signing=never).review(asking(BOB, old, old["status"] | {"phase": phase})))[0] == 422


async def test_unchanged_status_causes_no_transition() -> None:
    old = requested()
    assert patched(await admission(signing=never).review(asking(BOB, old, old["status"]))) == old["status"]


async def test_value_that_is_equal_only_in_python_is_restored() -> None:
    """In Python, 1 equals True. In JSON, it does not."""
    old = requested()
    old["status"]["request"]["resources"][0]["targets"][0]["immutable"] = True
    sent = deepcopy(old["status"])
    sent["request"]["resources"][0]["targets"][0]["immutable"] = 1
    answer = patched(await admission(signing=never).review(asking(BOB, old, sent)))
    assert json.dumps(answer) == json.dumps(old["status"])


async def test_response_leaves_the_metadata_unchanged() -> None:
    old = requested()
    marked = old | {"metadata": old["metadata"] | {"labels": {"copyhold.dev/managed": "true"}}}
    for response, path in (
        (await admission(ready(local())).review(creating(ALICE, marked)), "/spec/requester"),
        (await admission().review(asking(BOB, marked, approval(old))), "/status"),
    ):
        assert [one["path"] for one in json.loads(base64.b64decode(response["patch"]))] == [path]


JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=5),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(st.text(max_size=5), inner, max_size=2),
    max_leaves=5,
)
PHASES = st.sampled_from(["Approved", "Denied", "Retrying", "Expired", "Active", "Requested", "x"])
STATUSES = st.fixed_dictionaries(
    {},
    optional={
        "phase": PHASES,
        "review": st.dictionaries(st.sampled_from(["message", "digest", "verdict", "reviewer", "approvals"]), JSON, max_size=3)
        | JSON,
        "request": st.dictionaries(
            st.sampled_from(["duration", "keepFor", "startTime", "digest", "resources", "maxDuration"]),
            st.sampled_from(["1h", "9h", "0s", LATER, "x"]) | JSON,
            max_size=3,
        )
        | JSON,
        "transitions": JSON,
        "processedItems": JSON,
        "active": JSON,
        "grants": JSON,
    },
)
OLD = requested()
TAKEN = {"review": ("message", "digest"), "request": ("duration", "keepFor", "startTime")}


def taken(status: Manifest) -> Manifest:
    """The fields of a submitted status that admission accepts."""
    kept: Manifest = {"phase": status.get("phase")}
    for part, names in TAKEN.items():
        inner = status.get(part)
        kept[part] = {name: inner[name] for name in names if name in inner} if isinstance(inner, dict) else inner
    return kept


@given(STATUSES, st.sampled_from([ALICE, BOB, BOT]))
async def test_only_the_accepted_fields_of_any_status_have_an_effect(sent: Manifest, user: Manifest) -> None:
    response = await admission().review(asking(user, OLD, deepcopy(sent)))
    try:
        change = apply_request(OLD, taken(sent), actor_of(user), NOW)
    except Refused as refused:
        assert refusal(response) == (refused.code, refused.message)  # noqa: PT017 - both must refuse alike
        return
    status = patched(response)
    assert {**status, "transitions": None} == {**change.status, "transitions": None}
    assert status["transitions"][:-1] == OLD["status"]["transitions"]
    assert status["transitions"][-1]["actor"] == actor_of(user)
    assert verify(status["transitions"], "p-1", right) is None


# Others


async def test_requests_of_the_controller_are_allowed() -> None:
    manager = {"username": "system:serviceaccount:copyhold-system:manager", "extra": {PARENT_EXTRA: ["p-1"]}}
    old = requested()
    response = await admission(signing=never).review(asking(manager, old, {"phase": "Active"}))
    assert response == {"uid": "r-1", "allowed": True}


async def test_extra_of_another_parent_does_not_count_as_the_controller() -> None:
    """A permit that is the target of another parent gets a requester, and that parent cannot write its status."""
    account = BOT | {"extra": {PARENT_EXTRA: ["p-2"]}}
    old = requested()
    assert refusal(await admission(signing=never).review(asking(account, old, {"phase": "Active"})))[0] == 422
    assert patched(await admission(ready(local())).review(creating(account, permit())))["name"] == BOT["username"]


@pytest.mark.parametrize(
    "more",
    [
        {"operation": "DELETE"},
        {"operation": "UPDATE", "subResource": "scale"},
        {"subResource": "status"},
        {"resource": {"group": "", "resource": "secrets"}},
        {"resource": None},
    ],
)
async def test_request_for_another_resource_is_refused(more: Manifest) -> None:
    code, message = refusal(await admission(ready(local()), signing=never).review(creating(ALICE, permit(), **more)))
    assert (code, "is not handled by this webhook" in message) == (400, True)


# Templates


async def test_valid_template_is_allowed_with_its_warning() -> None:
    assert await admission().template(creating(BOB, local())) == {"uid": "r-1", "allowed": True}
    assert (await admission().template(creating(BOB, everywhere(approvals={}))))["warnings"] == [UNNAMED]


async def test_invalid_template_is_refused() -> None:
    code, message = refusal(await admission().template(creating(BOB, local(paramSchema={"type": "string"}))))
    assert (code, message) == (
        422,
        "ResourcePermitTemplate prod/reader: spec.paramSchema.type: must be object: parameters have names",
    )


async def test_broken_template_can_be_labelled_and_deleted() -> None:
    broken = local(paramSchema={"type": "string"})
    labelled = broken | {"metadata": broken["metadata"] | {"labels": {"a": "b"}}}
    going = broken | {"metadata": broken["metadata"] | {"deletionTimestamp": LATER}}
    for old, new in ((broken, labelled), (going, going | {"spec": {}})):
        assert (await admission().template(creating(BOB, new, operation="UPDATE", oldObject=old)))["allowed"]
    changed = local(paramSchema={"type": "integer"})
    assert refusal(await admission().template(creating(BOB, changed, operation="UPDATE", oldObject=broken)))[0] == 422


async def test_template_webhook_refuses_other_kinds() -> None:
    assert refusal(await admission(ready(local())).template(creating(ALICE, permit())))[0] == 400
