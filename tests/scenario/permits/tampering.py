"""Helpers that tamper with a permit as a privileged user, and check the result."""

from typing import Any

from copyhold.apis.meta import PARENT_EXTRA
from copyhold.apis.problems import Forbidden
from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.controller import RunningController
from tests.support.permits import LOCAL, Permits
from tests.support.stage import VERSION

TARGET = "temporary"
"""The name of the ConfigMap that these permits create by default."""


ALL = [{"apiGroups": ["copyhold.dev"], "resources": ["resourcepermits", "resourcepermits/status"], "verbs": ["*"]}]
"""All permissions on permits and their status."""


def without_bind(cluster: Any) -> Any:
    """Refuse the controller's own patches of RoleBindings, as the API server does if impersonation is limited."""
    json_patch = cluster.json_patch

    async def checked(resource: Any, *args: Any, **options: Any) -> Any:
        if resource.kind == "RoleBinding" and options.get("actor") is None:
            raise Forbidden("attempting to grant RBAC permissions not currently held")
        return await json_patch(resource, *args, **options)

    cluster.json_patch = checked
    return cluster


def given(permits: Permits, name: str = TARGET) -> Manifest:
    """The ConfigMap that a permit creates in `home`."""
    return ref("v1", "ConfigMap", name, permits.home)


def absent(permits: Permits, manifest: Manifest) -> None:
    """Assert that the object does not exist."""
    permits.stage.api.get(manifest).expect(404)


def active(permits: Permits, template: Manifest, **how: Any) -> Manifest:
    """Request and approve a permit, and return it once it is Active."""
    permit = permits.asked(template, **how)
    permits.approve(permit)
    return permits.reaches(permit, "Active")


def as_the_manager(permits: Permits, permit: Manifest, **status: Any) -> Manifest:
    """Write a status while impersonating the controller, which passes the webhook and the policies."""
    extra = {PARENT_EXTRA: [permit["metadata"]["uid"]]}
    admin = permits.stage.api.as_user("root", groups=["system:masters"], extra=extra)
    body: Manifest = admin.merge_patch(permit, {"status": status}, subresource="status").expect(200).body
    return body


def without_webhooks(permits: Permits) -> None:
    """Delete this test's webhook configurations, and wait until the server stops calling the webhooks."""
    for kind in ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"):
        permits.stage.api.delete(ref("admissionregistration.k8s.io/v1", kind, permits.stage.name("permits"))).expect(200)
    spec = {"template": {"kind": LOCAL, "name": "nobody"}}
    trial = ref(VERSION, "ResourcePermit", "trial", permits.home) | {"spec": spec}
    # Only the webhook would notice that the template does not exist.
    eventually(lambda: permits.as_(permits.alice).create(trial, dryRun="All").expect(201))


def ready_of(permit: Manifest) -> Manifest:
    found: Manifest = next(each for each in permit["status"]["conditions"] if each["type"] == "Ready")
    return found


def says(permits: Permits, permit: Manifest, reason: str, timeout: float = 20) -> str:
    """Wait until a permit reports this reason. Returns the message."""

    def look() -> str:
        live = permits.stage.read(permit)
        assert live.get("status"), "the controller has not reconciled the permit yet"
        ready = ready_of(live)
        assert ready["reason"] == reason, f"{ready['reason']}: {ready['message']}"
        return str(ready["message"])

    return eventually(look, timeout=timeout)


def look(manager: RunningController) -> None:
    """Make the controller reconcile everything."""

    async def gained(controller: Any) -> None:
        controller.gained()

    manager.call(gained)


def unchanged(before: Manifest, after: Manifest) -> None:
    assert after["spec"] == before["spec"]
    assert after.get("status") == before.get("status")


def refused(reply: Reply, *codes: int, says: str = "") -> str:
    """Assert that the request was refused with a useful message, and return the message."""
    __tracebackhide__ = True
    message = reply.expect(*(codes or (403, 409, 422))).message
    assert says in message, message
    return message


def token_of(permits: Permits, name: str) -> str:
    """A token for a ServiceAccount in `home`."""
    body = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    path = f"/api/v1/namespaces/{permits.home}/serviceaccounts/{name}/token"
    token: str = permits.stage.api.request("POST", path, body).expect(201).body["status"]["token"]
    return token
