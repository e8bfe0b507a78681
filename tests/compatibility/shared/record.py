"""Records `shared.tar.xz`: objects that the platform's GlobalTenantResource and a team's TenantResource both render.

All objects are in one namespace of a Tenant. The team's ServiceAccount has the role `admin` there, and no other permissions.
Only release 0.4.0 has this archive. Run `python -m tests.compatibility.shared.record` with that release's code.
"""

from functools import partial
from pathlib import Path

from tests.compatibility.changes.record import create_parent, parent
from tests.compatibility.controller import controller, load
from tests.compatibility.record_data import NAMESPACE, is_ready, record
from tests.compatibility.recordings import HERE
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.permits import role_binding
from tests.support.rbac import bind
from tests.support.stage import VERSION, config_map, group

ARCHIVE = HERE / "releases/0.4.0/shared.tar.xz"

PLATFORM = parent("baseline")
TEAM_ACCOUNT = ref("v1", "ServiceAccount", "team", NAMESPACE)

_DENY = {"podSelector": {}, "policyTypes": ["Ingress"]}
TARGETS = {
    "open": ref("networking.k8s.io/v1", "NetworkPolicy", "default-deny", NAMESPACE) | {"spec": _DENY},
    "same": role_binding("auditors", NAMESPACE, "view", "carol"),
    "forced": config_map("settings", {"proxy": "platform", "region": "eu"}, NAMESPACE),
    "first": config_map("contacts", {"platform": "platform@example.com"}, NAMESPACE),
}
"""The platform's targets, by the name of the TenantResource that renders the same object."""

GROUPS = {
    "open": group(TARGETS["open"] | {"spec": _DENY | {"ingress": [{}]}}),
    "same": group(TARGETS["same"]),
    "forced": group(TARGETS["forced"] | {"data": {"proxy": "team", "debug": "on"}}, policy={"creation": "Merge", "force": True}),
    "first": group(TARGETS["first"] | {"data": {"team": "team@example.com"}}),
}
"""The only group of each TenantResource. `first` is older than the platform's parent, and the others are newer."""


def team(name: str) -> Manifest:
    """A TenantResource of the team."""
    return ref(VERSION, "TenantResource", name, NAMESPACE)


def _create_for_team(api: Api, name: str) -> None:
    resources = [GROUPS[name] | {"namespaceNames": {"include": [NAMESPACE]}}]
    api.create(team(name) | {"spec": {"serviceAccount": {"name": "team"}, "resources": resources}}).expect(201)
    eventually(partial(is_ready, api, team(name)))


def _fill(api: Api, kubeconfig: Path) -> None:
    api.create(ref("v1", "Namespace", "copyhold-system")).expect(201)
    with controller(api, kubeconfig):
        load(api, HERE / "manifests/cluster/platform.yaml")
        api.create(TEAM_ACCOUNT).expect(201)
        subject = {"kind": "ServiceAccount", **TEAM_ACCOUNT["metadata"]}
        bind(api, role_binding("team", NAMESPACE, "admin", "") | {"subjects": [subject]})

        _create_for_team(api, "first")
        create_parent(api, PLATFORM["metadata"]["name"], [group(*TARGETS.values(), namespaceNames={"include": [NAMESPACE]})])
        eventually(partial(is_ready, api, PLATFORM))
        for name in ("open", "same", "forced"):
            _create_for_team(api, name)
        eventually(lambda: not is_ready(api, PLATFORM))  # `forced` has taken one of its fields


if __name__ == "__main__":
    record(ARCHIVE, _fill, "copyhold.manager.embedded")
