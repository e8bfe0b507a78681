"""Every page works on the real API server, with the permissions and flags of the chart's default values."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.deploy.conftest import helm as helm
from tests.docs.console import steps
from tests.docs.pages import ROOT
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.deploy.release import CONFIG_MAPS
from tests.support.docs.commands import environment as environment
from tests.support.docs.installed import WITH_COMMANDS, installed_steps, without_exemptions
from tests.support.docs.production import NAMESPACE, production_cluster, terminal_for
from tests.support.docs.production import production as production
from tests.support.docs.recipes import follow_recipes
from tests.support.helm import Helm
from tests.support.rbac import allowed

pytestmark = pytest.mark.soak

VERSION, RBAC = "copyhold.dev/v1alpha1", "rbac.authorization.k8s.io/v1"
ENFORCE = "pod-security.kubernetes.io/enforce"

OWN_TEST = (
    "README.md",  # test_readme.py
    "docs/guides/copy-secret.md",  # with the recipes
    "docs/guides/kyverno.md",  # test_kyverno_page.py
    "docs/guides/recipes.md",  # below
    "docs/tutorials/helm-install.md",  # tests/node/test_tutorial.py
)
"""The pages that another test runs in an installation."""

SHARING = ("examples/", "docs/guides/capsule.md", "docs/guides/examples.md", "docs/reference/cel.md")
"""The pages that share one cluster, because they use no cluster or only the namespaces of one example."""

EXAMPLE_VALUES = {
    "families": ["stakater-legacy", "stakater-v1", "stakater-v2"],
    "templatesV2": {"additionalRules": [CONFIG_MAPS | {"resources": ["configmaps", "services"]}]},
}
"""What the READMEs of the examples tell the reader to add to the values."""

RUN = [page for page in WITH_COMMANDS if page not in OWN_TEST and any(steps(without_exemptions(page)))]


@pytest.fixture(scope="module")
def shared(kubectl: Path, helm: Helm, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Access]:
    with production_cluster(kubectl, helm, tmp_path_factory.mktemp("shared"), EXAMPLE_VALUES) as access:
        yield access


def not_ready(api: Api) -> dict[str, object]:
    """The conditions of each parent that is not Ready, by its name."""
    found = {}
    for kind in ("GlobalTenantResource", "TenantResource"):
        for parent in api.list(VERSION, kind).expect(200).body["items"]:
            conditions = parent.get("status", {}).get("conditions", [])
            if not any((each["type"], each["status"]) == ("Ready", "True") for each in conditions):
                found[parent["metadata"]["name"]] = conditions
    return found


def follow_page(page: str, cluster: Access, environment: dict[str, str], folder: Path) -> None:
    """Each command must succeed or print what the page shows. At the end, no parent may fail or wait for a confirmation."""
    folder.mkdir()
    for name in () if page.startswith("docs/tutorials/") else ("deploy", "examples"):
        (folder / name).symlink_to(ROOT / name)
    with Api(cluster.url, cluster.ca, cluster.token) as api, terminal_for(cluster, environment, folder) as terminal:
        of_other_pages = not_ready(api)
        for step in installed_steps(without_exemptions(page)):
            terminal.run(step)

        def all_ready() -> bool:
            assert {name: why for name, why in not_ready(api).items() if name not in of_other_pages} == {}
            return True

        eventually(all_ready)


@pytest.mark.parametrize("page", [page for page in RUN if not page.startswith(SHARING)])
def test_a_page_works_on_a_new_cluster(page: str, production: Access, environment: dict[str, str], tmp_path: Path) -> None:
    follow_page(page, production, environment, tmp_path / "reader")


def test_the_recipes_work_in_an_installation(production: Access, environment: dict[str, str], tmp_path: Path) -> None:
    with terminal_for(production, environment, tmp_path) as terminal:
        follow_recipes(terminal)


def test_the_controller_ends_an_exception_without_its_runner_and_changes_no_other_object(production: Access) -> None:
    controller = f"system:serviceaccount:{NAMESPACE}:copyhold"
    space, quota = ref("v1", "Namespace", "shop"), ref("v1", "ResourceQuota", "quota", "shop")
    deny, opening = (ref("networking.k8s.io/v1", "NetworkPolicy", name, "shop") for name in ("deny", "open"))
    binding = ref(RBAC, "ClusterRoleBinding", "runner") | {
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "name": "runner", "namespace": "copyhold-accounts"}],
    }

    def settings(level, pods):
        return [space | {"metadata": {"name": "shop", "labels": {ENFORCE: level}}}, quota | {"spec": {"hard": {"pods": pods}}}]

    def state():
        level = api.get(space).body["metadata"]["labels"][ENFORCE]
        return level, api.get(quota).body["spec"]["hard"]["pods"], api.get(opening).status

    groups = [
        {"policy": {"creation": "Merge", "force": True}, "targets": settings("privileged", "50")},
        {"targets": [opening | {"spec": {"podSelector": {}, "ingress": [{}]}}]},
    ]
    terms = {"impersonation": {"name": "runner"}, "defaultDuration": "1h", "approvals": {"auto": True}}
    template = ref(VERSION, "GlobalResourcePermitTemplate", "loose") | {"spec": terms | {"resources": groups}}
    permit = ref(VERSION, "ResourcePermit", "weekend", "shop")
    permit["spec"] = {"template": {"kind": template["kind"], "name": "loose"}, "reason": "Load test"}
    with Api(production.url, production.ca, production.token) as api:
        runner = ref("v1", "ServiceAccount", "runner", "copyhold-accounts")
        for each in (*settings("restricted", "10"), deny | {"spec": {"podSelector": {}}}, runner, binding, template):
            api.apply(each, manager="helm").expect(201)
        eventually(lambda: api.create(permit).expect(201))
        eventually(lambda: state() == ("privileged", "50", 200))
        eventually(lambda: api.get(permit).body["status"]["phase"] == "Active")

        api.delete(binding).expect(200)
        user = "system:serviceaccount:copyhold-accounts:runner"
        eventually(lambda: not allowed(api, user, verb="patch", resource="namespaces", name="shop"))
        api.merge_patch(permit, {"status": {"phase": "Expired"}}, subresource="status").expect(200)
        eventually(lambda: state() == ("restricted", "10", 404))

        attacker = api.as_user(controller)
        settings_map = ref("v1", "ConfigMap", "copyhold-settings", "shop")
        api.create(settings_map).expect(201)
        for each in (space, quota, deny, runner, settings_map):
            refusal = attacker.merge_patch(each, {"metadata": {"labels": {"parent.copyhold.dev/x": "adopted"}}}).expect(403)
            assert "copyhold-controller-targets" in refusal.body["message"]
        assert "copyhold-controller-targets" in attacker.delete(deny).expect(403).body["message"]
        for name in ("copyhold-settings", "copyhold-permit-keys"):
            own = ref("v1", "ConfigMap", name, NAMESPACE)
            eventually(lambda own=own: api.get(own).expect(200))  # the settings follow the shard by up to a second
            attacker.merge_patch(own, {"metadata": {"labels": {"checked": "true"}}}).expect(200)


@pytest.mark.parametrize("page", [page for page in RUN if page.startswith(SHARING)])
def test_a_page_works_beside_the_examples(page: str, shared: Access, environment: dict[str, str], tmp_path: Path) -> None:
    follow_page(page, shared, environment, tmp_path / "reader")
