"""The messages that depend on the flags of the controller, and how a user follows each."""

from copyhold.apis.meta import TENANT_LABEL
from copyhold.apis.reasons import Reason
from copyhold.policy.account import Accounts
from copyhold.policy.tenancy import TenantSource
from tests.scenario.remedies.command_rows import strong
from tests.scenario.remedies.rows import X, Y, in_a, only_a
from tests.scenario.remedies.scene import GLOBAL, LOCAL, Row, Scene
from tests.support.api import ref
from tests.support.capsule import allow_reading_tenants, capsule_tenant, membership
from tests.support.stage import config_map, group


def without_account(scene: Scene) -> None:
    """Neither the parent nor the controller names a ServiceAccount."""
    scene.restart(accounts=Accounts())
    scene.create(group(X), serviceAccount=None)


def at_the_limit(scene: Scene) -> None:
    """Another TenantResource has all targets that the Tenant may have."""
    scene.restart(max_tenant_targets=2)
    scene.ready(only_a(scene, Y, config_map("z")), word="first")
    scene.create(only_a(scene, X))


def in_capsule_tenant(scene: Scene) -> None:
    """The namespaces belong to a Tenant of Capsule, and the controller reads those of Copyhold."""
    tenant = capsule_tenant(scene.stage, of=scene.stage.mark)
    scene.stage.unseen.remove(tenant)  # this controller never caches it
    for namespace in (scene.a, scene.b):
        scene.label(namespace, {TENANT_LABEL: None})
        scene.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": membership(tenant)}).expect(200)
    scene.create(group(X))


def use_capsule(scene: Scene) -> None:
    """The chart grants the permission together with the flag."""
    with scene.as_admin():
        allow_reading_tenants(scene.stage)
    scene.restart(tenants=TenantSource.CAPSULE)
    scene.stage.there(config_map("x", namespace=scene.b))


def selects_controller_namespace(scene: Scene) -> None:
    """The controller runs in `b`."""
    scene.restart(accounts=Accounts(manager_namespace=scene.b))
    scene.create(group(X, namespaceSelector={"matchLabels": {"of": scene.stage.mark}}), scope="AllNamespaces")


def write_with_another_parent(scene: Scene) -> None:
    """The first parent keeps its target."""
    scene.keep(in_a(scene, X))
    scene.regroup(namespaceNames={"exclude": [scene.b]})
    scene.create(group(config_map("x", X["data"], scene.b)), word="own", scope="None")
    scene.stage.there(config_map("x", namespace=scene.b))


CONTROLLER_ROWS = {
    "no ServiceAccount": Row(
        Reason.ACCOUNT_MISSING,
        without_account,
        {
            "set spec.serviceAccount": lambda scene: scene.edit(serviceAccount=strong(scene)),
            "start the controller with --default-service-account": lambda scene: scene.restart(
                accounts=Accounts(default=scene.stage.account)
            ),
        },
        kinds=(GLOBAL,),
    ),
    "limit of a Tenant": Row(
        Reason.TARGET_LIMIT_REACHED,
        at_the_limit,
        {
            "remove targets from one of them": lambda scene: scene.stage.edit(scene.others[0], resources=[only_a(scene, Y)]),
            "ask an administrator to raise --max-tenant-targets": lambda scene: scene.restart(max_tenant_targets=3),
        },
        kinds=(LOCAL,),
    ),
    "Tenant of Capsule": Row(None, in_capsule_tenant, {"run Copyhold with --tenants capsule": use_capsule}),
    "namespace of the controller": Row(
        Reason.NAMESPACES_LEFT_OUT,
        selects_controller_namespace,
        {"namespaceNames.exclude, and to write there, use another parent with scope None": write_with_another_parent},
        kinds=(GLOBAL,),
    ),
}
