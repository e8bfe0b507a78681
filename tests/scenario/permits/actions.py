"""Common steps of permit tests: activate a permit, expire it, and advance the clock."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from copyhold.apis.intent import Identity
from copyhold.manager.permits.signing.keys import Keyring
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.names import fresh
from tests.support.permits import Permits
from tests.support.rbac import allowed
from tests.support.stage import RBAC

ADMISSION = "admissionregistration.k8s.io/v1"

MAPS: dict[str, Any] = {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "create", "patch", "delete"]}
"""The permissions that a ServiceAccount needs to create and delete ConfigMaps."""


def target(permits: Permits, name: str = "temporary") -> Manifest:
    """A ConfigMap in the namespace of the permits. Templates create `temporary` by default."""
    return ref("v1", "ConfigMap", name, permits.home)


def clerk(permits: Permits, *rules: Manifest, namespace: str | None = None) -> Identity:
    """A ServiceAccount for `impersonation` with exactly these rules. By default it can manage ConfigMaps in `home`."""
    account = permits.stage.service_account(fresh("clerk"))
    permits.stage.grant(account, list(rules) or [MAPS], permits.home if namespace is None else namespace)
    return account


def pass_time(manager: RunningController, **by: float) -> None:
    """Advance the controller's clock, and reconcile everything."""
    manager.clock.forward(**by)
    wake(manager)


def wake(manager: RunningController) -> None:
    """Reconcile everything, as a new leader does."""

    async def look(controller: Any) -> None:
        controller.gained()

    manager.call(look)


def given(permits: Permits, template: Manifest, **how: Any) -> Manifest:
    """Request a permit, approve it as bob, and wait until it is Active."""
    permit = permits.asked(template, **how)
    permits.approve(permit)
    return permits.reaches(permit, "Active")


def expire(permits: Permits, permit: Manifest) -> Manifest:
    """Expire a permit that has `keepFor` as bob, and return it once its targets are deleted."""
    permits.patch(permit, phase="Expired").expect(200)
    return permits.stage.becomes(permit, lambda live: said(live)[0] == "Expired")


def said(permit: Manifest) -> tuple[str, str]:
    """The reason and the message of the Ready condition."""
    conditions = permit["status"].get("conditions") or [{"reason": "", "message": ""}]
    return conditions[0]["reason"], conditions[0]["message"]


def stuck(permits: Permits, permit: Manifest, reason: str = "TemplateRenderingFailed") -> str:
    """Wait until the permit is Created, with this reason and no snapshot. Returns the message."""
    live = permits.stage.becomes(permit, lambda live: bool(live.get("status")) and said(live)[0] == reason)
    assert live["status"]["phase"] == "Created"
    assert "request" not in live["status"]
    return said(live)[1]


def strip(permits: Permits, user: str) -> None:
    """Revoke all permissions of a user in the namespace, and wait until that takes effect."""
    api = permits.stage.api
    for binding in api.list(f"{RBAC}/v1", "RoleBinding", permits.home).expect(200).body["items"]:
        name = f"system:serviceaccount:{permits.home}:{binding['subjects'][0]['name']}"
        if user in (name, binding["subjects"][0]["name"]):
            api.delete(binding | {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding"}).expect(200)
    eventually(lambda: not allowed(api, user, verb="create", resource="configmaps", namespace=permits.home))


@contextmanager
def unwritable(
    permits: Permits, sample: Manifest, plural: str, *, tried: bool = False, says: str = "'not now'"
) -> Iterator[None]:
    """Within the block, an admission policy denies writes of objects like `sample`.

    `says` is the message, as CEL. With `tried`, the policy denies dry runs too.
    """
    stage = permits.stage
    name = stage.name("unwritable")
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": [plural], "operations": ["CREATE", "UPDATE"]}
    passes = f"object.metadata.name != '{sample['metadata']['name']}'" + ("" if tried else " || request.dryRun")
    spec = {
        "matchConstraints": {
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": permits.home}},
            "resourceRules": [rule],
        },
        "validations": [{"expression": passes, "messageExpression": says}],
    }
    bound = {"policyName": name, "validationActions": ["Deny"]}
    policy = stage.create(ref(ADMISSION, "ValidatingAdmissionPolicy", name) | {"spec": spec})
    binding = stage.create(ref(ADMISSION, "ValidatingAdmissionPolicyBinding", name) | {"spec": bound})
    eventually(lambda: not _is_writable(permits, sample))
    yield
    for manifest in (binding, policy):
        stage.api.delete(manifest).expect(200)
    eventually(lambda: _is_writable(permits, sample))


@contextmanager
def unanswered(permits: Permits) -> Iterator[None]:
    """Within the block, a webhook for ConfigMaps does not respond, so every write of one in `home` fails with 500."""
    stage = permits.stage
    name = stage.name("unanswered")
    hook = {
        "name": "unanswered.example.com",
        "clientConfig": {"url": "https://127.0.0.1:1/"},
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
        "timeoutSeconds": 1,
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": permits.home}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE", "UPDATE"]}],
    }
    made = stage.create(ref(ADMISSION, "ValidatingWebhookConfiguration", name) | {"webhooks": [hook]})
    sample = ref("v1", "ConfigMap", "sample", permits.home)
    eventually(lambda: stage.api.create(sample, dryRun="All").status == 500)
    yield
    stage.api.delete(made).expect(200)
    eventually(lambda: stage.api.create(sample, dryRun="All").status == 201)


def _is_writable(permits: Permits, sample: Manifest) -> bool:
    """Whether the object can be created. A change of a policy takes effect after a short delay."""
    reply = permits.stage.api.create(sample)
    if reply.status == 201:
        permits.stage.api.delete(sample).expect(200)
    return reply.status == 201


def token_of(permits: Permits, account: str) -> str:
    """A token for a ServiceAccount in `home`."""
    request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    path = f"/api/v1/namespaces/{permits.home}/serviceaccounts/{account}/token"
    token: str = permits.stage.api.request("POST", path, request).expect(201).body["status"]["token"]
    return token


def public_keys(permits: Permits) -> dict[str, bytes]:
    """The public keys that verify audit trails."""
    keyring: Keyring = permits.webhook.keyring
    return dict(keyring.public)


__all__ = [
    "MAPS",
    "clerk",
    "expire",
    "given",
    "pass_time",
    "public_keys",
    "said",
    "strip",
    "stuck",
    "target",
    "token_of",
    "unanswered",
    "unwritable",
    "wake",
]
