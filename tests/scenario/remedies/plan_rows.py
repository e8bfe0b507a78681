"""The warnings of `plan`, `apply` and `rbac` about data, namespaces and permissions, and how a user follows each."""

import shlex
from collections.abc import Callable
from unittest.mock import patch

from copyhold.apis.intent import Identity
from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from copyhold.policy.accounts_namespace import namespace_manifest
from tests.scenario.remedies.command_rows import (
    CLUSTER,
    PLAN_IN_CLUSTER,
    add,
    apply_output,
    parent,
    replan,
    row,
    strong,
    succeed,
    then,
    words,
    write,
    write_world,
)
from tests.scenario.remedies.rows import OPEN, X, Y, claim, in_a, only_a
from tests.scenario.remedies.scene import LOCAL, Scene
from tests.support.api import Manifest, ref
from tests.support.capsule import membership
from tests.support.chart_values import values_flag
from tests.support.stage import RBAC, VERSION, config_map, group

DATA = claim("slow")


def namespace(name: str, **labels: str) -> Manifest:
    """A Namespace for a file."""
    return ref("v1", "Namespace", name) | {"metadata": {"name": name, "labels": labels}}


def by_label(scene: Scene, value: str) -> Manifest:
    """A group with a claim for the namespaces that have this label."""
    return group(DATA, namespaceSelector={"matchLabels": {"storage": value}}, policy={"disposable": True})


def new_label_and_selector(scene: Scene) -> None:
    """The file changes the label of a namespace with data, and the selector that matches it."""
    scene.label(scene.a, {"storage": "old"})
    scene.ready(by_label(scene, "old"))
    scene.keep(in_a(scene, DATA))
    labels = scene.stage.read(ref("v1", "Namespace", scene.a))["metadata"]["labels"] | {"storage": "new"}
    write(scene, parent(scene, by_label(scene, "new"), serviceAccount=strong(scene)), namespace(scene.a, **labels))


def change_during_cordon(scene: Scene) -> None:
    """The controller observes each step. Without the cordon, the new selector alone would delete the claim."""
    for spec in ({"cordoned": True}, {"resources": [by_label(scene, "new")]}):
        scene.edit(**spec)
        scene.says("Cordoned")
    scene.label(scene.a, {"storage": "new"})
    scene.edit(cordoned=False)


def tenants_of(source: str) -> Callable[[Scene], str]:
    """The option for a file with the chart value `tenants`."""
    return lambda scene: shlex.quote(values_flag(scene.terminal.folder, tenants=source))


def tenant_of_capsule(scene: Scene) -> None:
    """The files have a Tenant of Capsule and its namespace."""
    metadata = {"name": scene.tenant, "uid": "5c1f0f6e-7d0b-4a55-9c58-2f6f4f3b8a11", "labels": {"of": scene.stage.mark}}
    tenant = {"apiVersion": "capsule.clastix.io/v1beta2", "kind": "Tenant", "metadata": metadata, "spec": {}}
    write(scene)
    write(scene, tenant, namespace(scene.a) | {"metadata": {"name": scene.a, **membership(tenant)}}, name="more")


def team_in_accounts_namespace(scene: Scene) -> None:
    """A user may impersonate the ServiceAccount that the file needs. A wider role would stop the commands of other tests."""
    scene.api.create(namespace_manifest()).expect(201, 409)
    rule = {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": [scene.a], "verbs": ["impersonate"]}
    scene.stage.grant_user(scene.stage.name("carol"), [rule], ACCOUNTS_NAMESPACE)
    write(scene, parent(scene, account=ACCOUNTS_NAMESPACE))


def delete_team_binding(scene: Scene) -> None:
    """Delete the binding that the message names."""
    name = scene.message.partition(" lets User ")[0].rpartition("RoleBinding ")[2]
    scene.api.delete(ref(f"{RBAC}/v1", "RoleBinding", name, ACCOUNTS_NAMESPACE)).expect(200)


def nested_parent(scene: Scene) -> None:
    """The parent creates a TenantResource, whose ServiceAccount does not exist."""
    spec = {"serviceAccount": {"name": "inner"}, "resources": [group(Y)]}
    inner = ref(VERSION, LOCAL, scene.stage.name("inner")) | {"spec": spec}
    write(scene, parent(scene, only_a(scene, inner, policy=OPEN), group(X)))


def grant_rendered(scene: Scene) -> None:
    """With the roles for both parents, the inner one creates its targets."""
    rendered = succeed(scene, "render {file} " + CLUSTER)
    apply_output(scene, scene.run(f"{scene.line} -f -", stdin=rendered).stdout)
    rule = {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": ["inner"], "verbs": ["impersonate"]}
    scene.stage.grant(Identity(scene.stage.home, "own"), [rule], scene.a)
    succeed(scene, "apply {file} --yes --skip-rbac")
    scene.stage.there(config_map("y", namespace=scene.b))
    scene.parent = ref(VERSION, scene.kind, scene.stage.name("app"))


def exported_large_parent(scene: Scene) -> None:
    """The file is the output of `kubectl get`, for a parent with TargetRecords that may not prune its Secret."""
    scene.stage.stack.enter_context(patch("copyhold.policy.state.layout.INLINE", 2))
    scene.ready(group(X, ref("v1", "Secret", "old")))
    scene.stage.service_account("own")
    scene.edit(resources=[group(X)], serviceAccount={"name": "own", "namespace": scene.stage.home})
    scene.says("Forbidden")
    write(scene, scene.stage.read(scene.parent))


def grant_pruning(scene: Scene) -> None:
    """Only the output with the flag covers the Secret."""
    assert "secrets" not in succeed(scene, scene.line)
    apply_output(scene, succeed(scene, f"{scene.line} {CLUSTER}"))
    scene.stage.nudge(scene.parent)
    scene.stage.gone(ref("v1", "Secret", "old", scene.a))


PLAN_ROWS = {
    "plan of a change without a safe order": row(
        PLAN_IN_CLUSTER, new_label_and_selector, {"first set only spec.cordoned: true in ": change_during_cordon}
    ),
    "plan with a Tenant of Capsule": row(
        "plan {file} {more}",
        tenant_of_capsule,
        {"are ignored: to use them, add --values with `tenants: capsule`": replan(tenants_of("capsule"))},
    ),
    "plan with a Tenant of Copyhold": row(
        lambda scene: words(scene, f"plan {{file}} {{more}} {tenants_of('capsule')(scene)}"),
        then(write, write_world),
        {"are ignored: to use them, add --values with `tenants: copyhold`": replan(tenants_of("copyhold"))},
    ),
    "apply while a team can use the ServiceAccount": row(
        "apply {file} --yes",
        team_in_accounts_namespace,
        {
            "delete that binding": then(delete_team_binding, add()),
            "that binding, or add --allow-exposed-service-account": add("--allow-exposed-service-account"),
        },
    ),
    "rbac for a parent that creates a parent": row(
        "rbac {file} " + CLUSTER,
        nested_parent,
        {"`copyhold render` to this command too, with `-f -`; if it names a ServiceAccount, grant": grant_rendered},
    ),
    "rbac for an exported parent": row(
        "rbac {file}", exported_large_parent, {"to read it from the cluster, add --context": grant_pruning}
    ),
}
