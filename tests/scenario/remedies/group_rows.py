"""The messages about the namespaces, queries and policy of a group, and how a user follows each."""

from copyhold.apis.meta import TENANT_LABEL
from copyhold.apis.reasons import Reason
from tests.scenario.cases import widgets
from tests.scenario.remedies.command_rows import then
from tests.scenario.remedies.rows import MERGE, OPEN, TAKE, X, Y, context, exclude_a, for_x, in_a, only_a, source
from tests.scenario.remedies.scene import GLOBAL, Row, Scene
from tests.support.api import Manifest, ref
from tests.support.helm_records import in_release, revision
from tests.support.stage import config_map, group

IN_TENANT = "tenant.metadata.name != ''"


def forgotten_scope(scene: Scene) -> None:
    """The parent has the default scope and no tenantSelector, and its namespace has no Tenant."""
    scene.label(scene.a, {TENANT_LABEL: None})
    scene.create(only_a(scene, X), scope="Namespace")


def merged_source(scene: Scene) -> None:
    """All namespaces read one object, which is also the target in its own namespace."""
    scene.existing()
    scene.create(group(X, context=context(namespace=scene.a, name="x"), policy=MERGE))


def item_in_system(scene: Scene) -> None:
    """The item names a reserved namespace for its target."""
    scene.stage.create(config_map("x", {"space": scene.stage.namespace("kube-own")}, scene.a))
    scene.create(for_x(scene, Y, "{{ item.data.space }}"))


def correct_item(scene: Scene) -> None:
    """The target is then created in the other namespace."""
    scene.api.merge_patch(in_a(scene, X), {"data": {"space": scene.b}}).expect(200)
    scene.stage.there(config_map("y", namespace=scene.b))


def state_namespace(scene: Scene) -> None:
    """The target is then created in the reserved namespace."""
    system = scene.stage.name("kube-own")
    scene.edit(resources=[for_x(scene, Y, system)])
    scene.stage.there(config_map("y", namespace=system))


def copies(scene: Scene, where: str) -> list[Manifest]:
    """A query for a source outside the Tenant."""
    return [source(namespace=scene.stage.home, name="x", where=where)]


def where_without_tenant(scene: Scene) -> None:
    """The expression reads the Tenant, and `b` has none."""
    scene.stage.create(config_map("x", X["data"], scene.stage.home))
    scene.label(scene.b, {TENANT_LABEL: None})
    selector = {"matchLabels": {"of": scene.stage.mark}}
    scene.create(group(namespacedItems=copies(scene, IN_TENANT), namespaceSelector=selector), scope="AllNamespaces")


def only_a_has_the_copy(scene: Scene) -> None:
    """The namespace without a Tenant gets none."""
    scene.check_ready()
    assert list(scene.stage.items(scene.parent)) == [f"ConfigMap {scene.a}/x"]


def unknown_health(scene: Scene) -> None:
    """The parent waits for a custom kind without conditions."""
    served = widgets.version()
    served["schema"]["openAPIV3Schema"]["x-kubernetes-preserve-unknown-fields"] = True
    widgets.install(scene.stage, widgets.definition(scene.stage, served))
    widgets.watchable(scene.stage)
    scene.create(only_a(scene, widgets.widget(scene.stage, "w", {"a": "1"}), policy=OPEN | {"wait": True}))


def set_ready_expression(scene: Scene) -> None:
    """The parent then waits until the operator of the kind makes the expression true."""
    scene.regroup(policy=OPEN | {"wait": True, "readyExpr": "has(object.status) && object.status.size == 1"})
    scene.says("Progressing")
    scene.admin.merge_patch(widgets.widget(scene.stage, "w", {}, scene.a), {"status": {"size": 1}}).expect(200)


def taken_from_helm(scene: Scene) -> None:
    """The release has two revisions, and a second object that the parent does not render."""
    objects = [in_release(in_a(scene, each)) for each in (X, Y)]
    for each in objects:
        scene.keep(scene.api.create(each, fieldManager="helm").expect(201).body)
    for number, status in enumerate(("superseded", "deployed"), start=1):
        scene.stage.create(revision(scene.a, number, status, *objects))
    scene.create(only_a(scene, X, policy=TAKE))


def end_release(scene: Scene) -> None:
    """Delete the Secrets that the command selects. Without them, Helm does not know the release."""
    _, namespace, _, selector = scene.message.partition("kubectl delete secret ")[2].partition("`")[0].split()
    for secret in scene.api.list("v1", "Secret", namespace, labelSelector=selector).expect(200).body["items"]:
        scene.api.delete(ref("v1", "Secret", secret["metadata"]["name"], namespace)).expect(200)
    assert scene.api.list("v1", "Secret", scene.a).expect(200).body["items"] == []
    scene.regroup(policy=None)


GROUP_ROWS = {
    "forgotten scope": Row(
        None,
        forgotten_scope,
        {"set spec.scope: AllNamespaces": lambda scene: scene.edit(scope="AllNamespaces")},
        ("tenantSelector and",),
        (GLOBAL,),
    ),
    "source under Merge": Row(
        Reason.FOREIGN,
        merged_source,
        {
            "add {a} to spec.resources[0].namespaceNames.exclude": exclude_a,
            "Merge would lock it, unless you set policy.protect: false": lambda scene: scene.regroup(policy=MERGE | OPEN),
        },
    ),
    "item with a reserved namespace": Row(
        None,
        item_in_system,
        {"correct the item": correct_item, "or write that name in metadata.namespace": state_namespace},
        kinds=(GLOBAL,),
    ),
    "where without a Tenant": Row(
        None,
        where_without_tenant,
        {
            "is null here: change spec.scope": then(lambda scene: scene.edit(scope="Namespace"), only_a_has_the_copy),
            "start with `tenant != null &&`": then(
                lambda scene: scene.regroup(namespacedItems=copies(scene, f"tenant != null && {IN_TENANT}")), only_a_has_the_copy
            ),
        },
        kinds=(GLOBAL,),
    ),
    "unknown health of a kind": Row(
        None, unknown_health, {"policy.wait cannot judge the health of Widget: set policy.readyExpr": set_ready_expression}
    ),
    "unknown health of a target": Row(
        None,
        unknown_health,
        {"reports no health that Copyhold knows: set policy.readyExpr": set_ready_expression},
        kinds=(GLOBAL,),
    ),
    "object of a Helm release": Row(
        Reason.OTHER_WRITERS, taken_from_helm, {"keep its objects, run `kubectl delete secret -n ": end_release}
    ),
}
