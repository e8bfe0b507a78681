"""Plans one parent as the administrator, or as a user with the shipped roles."""

from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import yaml

from copyhold.manager.cli.plan.sources import PlanSources, open_planner
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.client.examples.roles import user_roles
from copyhold.manager.client.planner.plan import plan
from copyhold.manager.client.planner.plan_report import Omission, PlanReport, exit_code
from copyhold.policy.settings import assumed_settings
from copyhold.policy.tenancy import TenantSource
from tests.support.api import Manifest, ref
from tests.support.rbac import in_force
from tests.support.stage import RBAC, Stage

CLAIM = ref("v1", "PersistentVolumeClaim", "data") | {
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
}


@dataclass(frozen=True)
class Planned:
    """The plan of one parent."""

    report: PlanReport
    omissions: list[Omission]

    @property
    def code(self) -> int:
        """The exit code."""
        return exit_code([self.report], self.omissions)

    @property
    def changes(self) -> set[tuple[str, str, str]]:
        """The verb, the namespace and the name of each target that changes or fails."""
        changed = (each for each in self.report.targets if each.count not in ("unchanged", "skipped"))
        return {(each.count, each.decision.key.namespace, each.decision.key.name) for each in changed}

    @property
    def messages(self) -> str:
        """The messages of the parent, its units and its targets."""
        problems = (self.report.problem, *(each.problem for each in self.report.problems))
        return "\n".join([*map(str, problems), *(each.message for each in self.report.targets)])


def planned(kubeconfig: str, parent: Manifest, *files: Manifest, tenants: TenantSource | None = None, **options: Any) -> Planned:
    """The plan of a parent after these manifests are applied. Options: `template_account`, and those of PlanSources."""
    path = Path(kubeconfig).with_name("planned.yaml")
    path.write_text(yaml.safe_dump_all(files))
    controller = assumed_settings().with_flags(tenants=tenants, template_account=options.pop("template_account", None))
    sources = PlanSources(kubeconfig=kubeconfig, controller=controller, paths=(str(path),) if files else (), **options)
    omissions: list[Omission] = []

    async def work() -> PlanReport:
        async with open_planner(sources, lambda _text: None, needs_parent=True) as planner:
            return (await plan(replace(planner, omit=omissions.append), [f"{parent['kind']}/{parent['metadata']['name']}"]))[0]

    return Planned(in_loop(work()), omissions)


def viewer(stage: Stage, folder: Path, *shipped: str, rules: tuple[Manifest, ...] = ()) -> str:
    """The kubeconfig of a new user with the role `view`, these shipped roles, and these rules."""
    account = stage.service_account("viewer")
    roles = [role for role in user_roles() if role["metadata"]["name"] in ("copyhold-view", *shipped)]
    stage.grant(account, [*(rule for role in roles for rule in role["rules"]), *rules])
    binding = ref(f"{RBAC}/v1", "ClusterRoleBinding", stage.name("view")) | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"},
        "subjects": [{"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}],
    }
    in_force(stage.api, stage.create(binding))
    return kubeconfig_of(stage, folder, account.name)


def kubeconfig_of(stage: Stage, folder: Path, account: str) -> str:
    """The kubeconfig of a ServiceAccount in the stage's home."""
    request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
    reply = stage.api.request("POST", f"/api/v1/namespaces/{stage.home}/serviceaccounts/{account}/token", request).expect(201)
    return str(stage.access.kubeconfig(folder / account, token=reply.body["status"]["token"]))


def in_tenant(stage: Stage, *groups: Manifest, **spec: Any) -> Manifest:
    """A Ready parent for the Tenants whose label `of` is the stage's mark."""
    parent = stage.global_resource("parent", *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, **spec)
    stage.ready(parent)
    return parent


def copies(source: Manifest) -> Manifest:
    """A group that copies an object if it exists."""
    query = {name: source[name] for name in ("apiVersion", "kind")}
    return {"namespacedItems": [query | {name: source["metadata"][name] for name in ("name", "namespace")} | {"optional": True}]}
