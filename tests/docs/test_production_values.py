"""The main guides work on the real API server, with the permissions and flags of the chart's production values."""

from contextlib import closing
from pathlib import Path

import pytest

from tests.deploy.conftest import helm as helm
from tests.docs.console import CLUSTER, Step, Terminal, sections
from tests.docs.pages import DOCS
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.docs.commands import environment as environment
from tests.support.docs.production import NAMESPACE, production
from tests.support.docs.recipes import follow_recipes
from tests.support.rbac import allowed

__all__ = ["production"]

pytestmark = pytest.mark.soak

VERSION, RBAC = "copyhold.dev/v1alpha1", "rbac.authorization.k8s.io/v1"
ENFORCE = "pod-security.kubernetes.io/enforce"
GUIDES = ("copy-secret.md", "baseline.md", "emergency-access.md", "exceptions.md", "restart.md")


@pytest.mark.parametrize("guide", GUIDES)
def test_a_guide_works_with_the_production_values(
    guide: str, production: Access, environment: dict[str, str], tmp_path: Path
) -> None:
    """Each command must succeed or print what the guide shows. The reader has a cluster, and so skips `copyhold up`."""
    [steps] = sections((DOCS / "guides" / guide).read_text(), whole=True)
    cluster = {"KUBECONFIG": str(production.kubeconfig(tmp_path / "kubeconfig"))}
    with closing(Terminal(tmp_path, environment | cluster, tmp_path)) as terminal:
        for step in steps:
            if not (isinstance(step, Step) and step.command.startswith(CLUSTER)):
                terminal.run(step)


def test_the_recipes_work_with_the_production_values(production: Access, environment: dict[str, str], tmp_path: Path) -> None:
    cluster = {"KUBECONFIG": str(production.kubeconfig(tmp_path / "kubeconfig"))}
    with closing(Terminal(tmp_path, environment | cluster, tmp_path)) as terminal:
        follow_recipes(terminal, production=True)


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
