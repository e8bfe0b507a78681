"""Permits for tests with `copyhold run` processes: a template with automatic approval, and requests for it."""

from copyhold.apis.copyhold.resourcepermit import KIND
from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.names import fresh
from tests.support.permits import LOCAL
from tests.support.process import Place
from tests.support.rbac import bind
from tests.support.stage import RBAC, VERSION, group

SERVING = ("--admission-url", "https://127.0.0.1:0")


def permit_namespace(place: Place, duration: str) -> str:
    """Create a namespace whose template `viewer` grants the role view for `duration`. Returns its name."""
    name = place.namespace(place.tenant())
    place.api.create(ref("v1", "ServiceAccount", "granter", name)).expect(201)
    bind(place.api, _binding("granter", name, "cluster-admin", {"kind": "ServiceAccount", "name": "granter", "namespace": name}))
    target = _binding("{{ request.name }}", None, "view", {"apiGroup": RBAC, "kind": "User", "name": "alice"})
    spec = {"impersonation": {"name": "granter"}, "approvals": {"auto": True}, "defaultDuration": duration, "keepFor": "1h"}
    template = ref(VERSION, LOCAL, "viewer", name) | {"spec": spec | {"resources": [group(target)]}}
    eventually(lambda: place.api.create(template).expect(201), timeout=60)
    return name


def _binding(name: str, namespace: str | None, role: str, subject: Manifest) -> Manifest:
    role_ref = {"apiGroup": RBAC, "kind": "ClusterRole", "name": role}
    return ref(f"{RBAC}/v1", "RoleBinding", name, namespace) | {"roleRef": role_ref, "subjects": [subject]}


def request_permit(place: Place, namespace: str) -> Reply:
    """Request a permit from the template `viewer`."""
    spec = {"template": {"kind": LOCAL, "name": "viewer"}}
    return place.api.create(ref(VERSION, KIND.kind, fresh("permit"), namespace) | {"spec": spec})


def phases(place: Place, namespace: str) -> dict[str, str]:
    """The phase of each permit."""
    items = place.api.list(VERSION, KIND.kind, namespace).expect(200).body["items"]
    return {item["metadata"]["name"]: (item.get("status") or {}).get("phase", "") for item in items}


def granted(place: Place, namespace: str) -> list[str]:
    """The names of the RoleBindings that permits have created."""
    items = place.api.list(f"{RBAC}/v1", "RoleBinding", namespace, labelSelector="copyhold.dev/managed").expect(200).body["items"]
    return [item["metadata"]["name"] for item in items]
