"""Fixtures that give the controller under test its ServiceAccount with the shipped permissions, without the limit."""

from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest
import yaml

from copyhold.apis.kind import Kind
from copyhold.apis.meta import RBAC
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.manifests import manifests_in
from tests.support.rbac import in_force

FOLDER = Path(__file__).parents[2] / "deploy" / "manager"
FAMILIES = FOLDER.parent / "families"
NAMESPACE, ACCOUNT = "copyhold-system", "copyhold"

CONTROLLER_POLICIES = manifests_in((FOLDER / "controller-policies.yaml").read_text())
UNLIMITED = ref(f"{RBAC}/v1", "ClusterRole", "copyhold-unlimited") | {
    "rules": [{"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]}]
}


@pytest.fixture(scope="session")
def manager_access(admin: Api, server: Access, crds: tuple[Kind, ...]) -> Access:
    """Access with a token of the controller's ServiceAccount, after `unlimited_base` is applied."""
    _install(admin, unlimited_base())
    token = server.account_token(NAMESPACE, ACCOUNT, seconds=7200)
    return replace(server, tokens={"admin": token})


@pytest.fixture(scope="session")
def families_access(admin: Api, manager_access: Access, family_crds: tuple[Kind, ...]) -> Access:
    """The same ServiceAccount with the permissions of Template Operator's API groups, from `deploy/families/NAME`."""
    for folder in sorted(path.parent for path in FAMILIES.glob("*/kustomization.yaml")):
        _install(admin, _manifests(folder))
    return manager_access


def unlimited_base() -> list[Manifest]:
    """The kustomize base, with the permissions that the chart has for `*/*`. Each test has ServiceAccounts of its own."""
    kept = [manifest for manifest in _manifests(FOLDER) if manifest not in CONTROLLER_POLICIES]
    subjects = [{"kind": "ServiceAccount", "name": ACCOUNT, "namespace": NAMESPACE}]
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": UNLIMITED["metadata"]["name"]}
    binding = ref(f"{RBAC}/v1", "ClusterRoleBinding", role["name"]) | {"roleRef": role, "subjects": subjects}
    return [*manifests_in((FOLDER.parent / "accounts-namespace.yaml").read_text()), *kept, UNLIMITED, binding]


def _install(admin: Api, manifests: list[Manifest]) -> None:
    for manifest in manifests:
        eventually(partial(_applied, admin, manifest))
    in_force(admin, *manifests)


def _manifests(folder: Path) -> list[Manifest]:
    names = yaml.safe_load((folder / "kustomization.yaml").read_text())["resources"]
    return [manifest for name in names for manifest in manifests_in((folder / name).read_text())]


def _applied(admin: Api, manifest: Manifest) -> bool:
    return admin.apply(manifest, manager="copyhold-tests", force=True).expect(200, 201, 409).status != 409
