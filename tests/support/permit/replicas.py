"""Permits with several replicas as processes."""

from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from tests.support.api import Manifest, eventually, ref
from tests.support.names import fresh
from tests.support.permits import LOCAL
from tests.support.process import Place, Replica
from tests.support.rbac import bind
from tests.support.stage import RBAC, VERSION, group


@pytest.fixture
def replicas(place: Place) -> Iterator[list[Replica]]:
    """Two replicas that share all shards and serve admission; the second one is registered."""
    place.end()
    with ExitStack() as stack:
        stack.callback(unregister, place)
        stack.callback(place.end)
        made = [_replica(place), _replica(place)]
        place.settled(*made)
        yield made


def _replica(place: Place) -> Replica:
    made = place.replica("--admission-url", "https://127.0.0.1:0")
    made.ready()
    return made


def unregister(place: Place) -> None:
    """Remove the webhook registration that a killed replica left behind."""
    for kind in ("Mutating", "Validating"):
        found = ref("admissionregistration.k8s.io/v1", f"{kind}WebhookConfiguration", "copyhold")
        place.api.delete(found).expect(200, 404)


@pytest.fixture
def space(place: Place) -> Iterator[str]:
    """The name of a namespace with a ServiceAccount that may grant permissions."""
    name = place.namespace(place.tenant())
    subject = {"kind": "ServiceAccount", "name": "giver", "namespace": name}
    place.api.create(ref("v1", "ServiceAccount", "giver", name)).expect(201)
    binding = ref(f"{RBAC}/v1", "RoleBinding", "giver", name)
    binding |= {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [subject]}
    bind(place.api, binding)
    yield name
    place.api.delete(ref("v1", "Namespace", name)).expect(200)


def template(place: Place, space: str, duration: str) -> Manifest:
    """A template with automatic approval that grants `view`."""
    binding = ref(f"{RBAC}/v1", "RoleBinding", "{{ request.name }}")
    binding["roleRef"] = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"}
    binding["subjects"] = [{"apiGroup": RBAC, "kind": "User", "name": "alice"}]
    spec = {
        "impersonation": {"name": "giver"},
        "approvals": {"auto": True},
        "defaultDuration": duration,
        "keepFor": "1h",
        "resources": [group(binding)],
    }
    made: Manifest = eventually(lambda: place.api.create(ref(VERSION, LOCAL, "viewer", space) | {"spec": spec}).expect(201)).body
    return made


def ask(place: Place, space: str) -> Manifest:
    """Request a permit once the template is Ready and admission is active."""
    spec = {"template": {"kind": LOCAL, "name": "viewer"}}
    permit = ref(VERSION, KIND.kind, fresh("permit"), space) | {"spec": spec}
    made: Manifest = eventually(lambda: place.api.create(permit).expect(201)).body
    return made


def bindings(place: Place, space: str) -> list[str]:
    """The RoleBindings that permits have created."""
    items = place.api.list(f"{RBAC}/v1", "RoleBinding", space, labelSelector="copyhold.dev/managed").expect(200).body["items"]
    return [item["metadata"]["name"] for item in items]


def in_phase(place: Place, space: str, phase: str) -> list[Manifest]:
    """All permits, once each is in this phase."""
    items: list[Manifest] = place.api.list(VERSION, KIND.kind, space).expect(200).body["items"]
    others = {item["metadata"]["name"]: item.get("status") for item in items if (item.get("status") or {}).get("phase") != phase}
    assert not others, f"{len(others)} of {len(items)} are not {phase}: {next(iter(others.items()))}"
    return items
