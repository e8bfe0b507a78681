"""The messages about a GlobalTenantResource or TenantResource, and how a user follows each."""

import json
from typing import Any

import yaml

from copyhold.apis.intent import Identity
from copyhold.apis.meta import CONFIRM_PRUNE, TENANT_LABEL
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.files import parse
from tests.scenario.remedies.scene import GLOBAL, LOCAL, Row, Scene
from tests.support.api import Manifest, Reply, ref
from tests.support.policies import refused
from tests.support.printed_rbac import Printed, apply_printed
from tests.support.stage import RBAC, VERSION, config_map, group

X = config_map("x", {"applied": "1"})
Y = config_map("y", {"applied": "1"})
OPEN = {"protect": False}
MERGE = {"creation": "Merge"}
MERGED_SUBJECTS = MERGE | {"mergeLists": [".subjects"]}
WITH_SECRET = group(X, ref("v1", "Secret", "x"))


def source(**fields: Any) -> Manifest:
    """A query for ConfigMaps."""
    return {"apiVersion": "v1", "kind": "ConfigMap", **fields}


def context(**fields: Any) -> Manifest:
    """A context with one query."""
    return {"resources": [source(index="s", **fields)]}


def claim(storage_class: str, name: str = "data") -> Manifest:
    """A target that contains data. Its class is immutable."""
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": storage_class}
    return ref("v1", "PersistentVolumeClaim", name) | {"spec": spec}


def binding(role: str, name: str = "access") -> Manifest:
    """A target without data. Its role is immutable."""
    return ref(f"{RBAC}/v1", "RoleBinding", name) | {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role}}


def frozen(value: str, name: str = "frozen") -> Manifest:
    """An immutable ConfigMap."""
    return config_map(name, {"a": value}) | {"immutable": True}


def in_a(scene: Scene, manifest: Manifest) -> Manifest:
    """The object in the namespace `a`."""
    return manifest | {"metadata": manifest["metadata"] | {"namespace": scene.a}}


def only_a(scene: Scene, *targets: Manifest, **fields: Any) -> Manifest:
    """A group for the namespace `a`."""
    return group(*targets, namespaceNames={"include": [scene.a]}, **fields)


def source_in_all_namespaces(scene: Scene) -> None:
    """The usual way to transform a source while it is copied."""
    scene.existing()
    everywhere = group(
        X, context=context(namespace=scene.a, name="x"), namespaceSelector={"matchLabels": {"of": scene.stage.mark}}
    )
    scene.create(everywhere, scope="AllNamespaces")


def source_by_template(scene: Scene) -> None:
    """Only the read shows which object the source is."""
    scene.existing()
    scene.create(group(X, context=context(namespace="{{ '" + scene.a + "' }}")))


def source_of_another_group(scene: Scene) -> None:
    """The group that copies the source serves no namespace yet."""
    scene.existing()
    scene.create(group(X), group(namespacedItems=[source(namespace=scene.a, name="x")], namespaceNames={"include": ["later"]}))
    scene.says("reads")
    later = scene.stage.namespace("later", scene.tenant)
    copies = group(namespacedItems=[source(namespace=scene.a, name="x")], namespaceNames={"include": [later]})
    scene.edit(resources=[group(X, namespaceNames={"exclude": [later]}), copies])


def exclude_a(scene: Scene) -> None:
    """Add `a` to the excluded namespaces. The other namespace keeps its target."""
    scene.keep(config_map("x", namespace=scene.b))
    names = scene.stage.read(scene.parent)["spec"]["resources"][0].get("namespaceNames", {})
    scene.regroup(namespaceNames={"exclude": [*names.get("exclude", ()), scene.a]})


def read_own_target(scene: Scene) -> None:
    """Each namespace's target is rendered from its present content."""
    scene.existing(adopted=True)
    scene.create(group(X, context=context(name="x")))


def unmanaged(scene: Scene) -> None:
    """An object that the user may not need."""
    scene.stage.create(config_map("x", {"theirs": "1"}, scene.a))
    scene.create(group(X))


def unmanaged_claim(scene: Scene) -> None:
    """An object with data."""
    scene.keep(scene.stage.create(in_a(scene, claim("slow"))))
    scene.create(group(claim("slow")))


def adopted_by_another(scene: Scene) -> None:
    """Its protection would refuse a deletion."""
    scene.existing(adopted=True)
    scene.ready(only_a(scene, config_map("x", {"first": "1"}), policy=MERGE), word="first")
    scene.create(group(X))


def edited_by_hand(scene: Scene, **fields: Any) -> None:
    """A user changes a field of an unprotected target."""
    scene.ready(group(policy=OPEN, **fields or {"targets": [X]}))
    scene.api.merge_patch(config_map("x", namespace=scene.b), {"data": {"applied": "2", "theirs": "2"}}).expect(200)


def edited_copy(scene: Scene) -> None:
    """A copy has no template."""
    scene.existing()
    edited_by_hand(scene, namespacedItems=[source(namespace=scene.a, name="x")])


def two_parents_differ(scene: Scene) -> None:
    """`force` would move the conflict to the other parent."""
    scene.ready(group(config_map("x", {"applied": "0"})), word="first")
    scene.keep(in_a(scene, X))
    scene.create(group(X))


def changed(scene: Scene, before: Manifest, after: Manifest, **policy: Any) -> None:
    """Apply one version of a target in `a`, and then ask for another."""
    scene.ready(only_a(scene, before, policy=policy))
    scene.regroup(targets=[after])


def changed_claim(scene: Scene, **policy: Any) -> None:
    """A new name would prune the claim."""
    changed(scene, claim("slow"), claim("fast"), **policy)
    scene.keep(in_a(scene, claim("slow")))


def changed_adopted(scene: Scene) -> None:
    """The manifest has only a part of the object, so Copyhold cannot create it again."""
    subjects = [{"apiGroup": RBAC, "kind": "User", "name": "alice"}]
    scene.keep(scene.stage.create(in_a(scene, binding("view")) | {"subjects": subjects}))
    changed(scene, binding("view"), binding("edit"), **MERGE, **OPEN, force=True)


def recreated_claim(scene: Scene) -> None:
    """`recreate` would lose the data."""
    changed(scene, claim("slow"), claim("fast"), recreate=True)


def confirm_recreate(scene: Scene) -> None:
    """The control plane of the tests has no controller that removes a claim's finalizer."""
    scene.api.merge_patch(in_a(scene, claim("slow")), {"metadata": {"finalizers": None}}).expect(200)
    scene.confirm()


def required_source_deleted(scene: Scene) -> None:
    """The copy still exists."""
    original = scene.stage.create(config_map("x", {"a": "1"}, scene.a))
    scene.ready(group(namespacedItems=[source(namespace=scene.a, name="x", optional=False)]))
    scene.stage.delete(original)


def optional_copy(scene: Scene) -> None:
    """The message warns that the copy is pruned. The source's hint is then followed too."""
    scene.regroup(namespacedItems=[source(namespace=scene.a, name="x", optional=True)])
    scene.stage.gone(config_map("x", namespace=scene.b))
    scene.says("create it, or correct the name")
    scene.existing()


def first_value(text: str = "context.s[0].data.theirs") -> Manifest:
    """A target with a value of the context."""
    return config_map("y", {"value": f"{{{{ {text} }}}}"})


def many_removed(scene: Scene) -> None:
    """Twelve of fourteen targets are no longer rendered."""
    scene.ready(group(*many(7)))
    scene.regroup(targets=many(1))


def many(count: int) -> list[Manifest]:
    return [config_map(f"n{number}") for number in range(count)]


def broken_replacement(scene: Scene) -> None:
    """The old target stays, because its successor is invalid."""
    changed(scene, X, config_map("y", {"not a key": "1"}))


def in_a_cycle(scene: Scene) -> None:
    """Two parents depend on each other."""
    scene.create(group(Y), word="first", dependsOn=[{"name": scene.stage.name("app")}])
    scene.create(group(X), dependsOn=[{"name": scene.stage.name("first")}])


def create_dependency(scene: Scene) -> None:
    """The new parent must be Ready too."""
    scene.create(group(Y), word="first")


def without_tenant(scene: Scene) -> None:
    """The namespace of a TenantResource has lost its label."""
    scene.label(scene.a, {TENANT_LABEL: None})
    scene.create(group(X))


def free_namespace(scene: Scene) -> None:
    """The group selects only a namespace without a Tenant."""
    scene.label(scene.b, {TENANT_LABEL: None})
    scene.create(group(X, namespaceNames={"include": [scene.b]}))


def reserved_by_label(scene: Scene) -> None:
    """An `include` with one name would prune the targets in all other namespaces."""
    scene.stage.namespace("kube-own", of=scene.stage.mark)
    scene.ready(group(X, namespaceSelector={"matchLabels": {"of": scene.stage.mark}}), scope="AllNamespaces")
    scene.keep(in_a(scene, X))


def cordoned(scene: Scene) -> None:
    """The spec changes while it is cordoned."""
    scene.ready(group(X))
    scene.edit(cordoned=True, resources=[group(X, Y)])


def kept_for_another(scene: Scene) -> None:
    """The parent drops a target that another parent names, but cannot render."""
    scene.ready(group(X, Y), word="first")
    first = scene.parent
    scene.stage.ready(scene.create(group(X, first_value("namespace.metadata.labels.absent"))), "False")
    scene.parent, scene.others = first, [scene.parent]
    scene.regroup(targets=[Y])


def younger_tenant(scene: Scene) -> None:
    """The Tenant takes the place of the parent."""
    selector = {"namespaceSelector": {"matchLabels": {"of": scene.stage.mark}}}
    scene.ready(group(X))
    scene.others = [scene.parent]
    scene.parent = scene.stage.create(ref(VERSION, "Tenant", scene.stage.name("young")) | {"spec": selector})


def back_to_parent(scene: Scene) -> None:
    """The Tenant must be Ready too, but only the parent has targets."""
    scene.parent, scene.others = scene.others[0], [scene.parent]


def weak_account(scene: Scene) -> None:
    """The ServiceAccount has no permissions."""
    scene.stage.service_account("weak", scene.a)
    scene.create(group(X), serviceAccount={"name": "weak"} | ({"namespace": scene.a} if scene.kind == GLOBAL else {}))


def apply_rbac(scene: Scene) -> None:
    """Apply the output of the command in the message."""
    printed = scene.run_advised("rbac").stdout
    apply_printed(scene.stage, Printed([manifest for _, manifest in parse("output", printed) if manifest], ""))
    scene.stage.nudge(scene.parent)  # instead of the back-off


def new_kind_in_file(scene: Scene) -> None:
    """The ServiceAccount has the roles for the stored spec, and the file adds a Secret."""
    weak_account(scene)
    scene.says("copyhold rbac")
    apply_rbac(scene)
    live = scene.stage.read(scene.parent)
    edited = ref(VERSION, scene.kind, live["metadata"]["name"]) | {"spec": live["spec"] | {"resources": [WITH_SECRET]}}
    (scene.terminal.folder / "new parent.json").write_text(json.dumps(edited))


def plan_file(scene: Scene) -> str:
    """The plan of that file in the cluster."""
    return scene.run(f"plan -f '{scene.terminal.folder}/new parent.json' --kubeconfig {scene.kubeconfig()}").output


def left_behind(scene: Scene, *groups: Manifest) -> None:
    """A parent is deleted without its finalizer, and the next one has these groups."""
    scene.ready(group(X), word="first")
    first, scene.parent = scene.parent, {}
    scene.stage.managers[0].stop()
    scene.api.merge_patch(first, {"metadata": {"finalizers": None}}).expect(200)
    scene.api.delete(first).expect(200)
    scene.stage.managers[0].start()
    scene.keep(in_a(scene, config_map("x")) if groups[0]["targets"] == [X] else ref("v1", "Namespace", scene.a))
    scene.create(*groups)


def release(scene: Scene) -> None:
    """Run the command in the message, and confirm it."""
    scene.run_advised("release", "--yes")


def equal_object(scene: Scene, **fields: Any) -> None:
    """Another tool has written the same content, and its field manager owns the fields."""
    scene.keep(scene.stage.create(config_map("x", X["data"], scene.b)))
    scene.create(group(**fields))


def edit_target(scene: Scene, data: Manifest) -> Reply:
    """Edit the target in `a` as the tenant."""
    with scene.as_tenant():
        return scene.api.merge_patch(in_a(scene, X), {"data": data})


def add_key(scene: Scene) -> Reply:
    """Change nothing that the parent applies."""
    return edit_target(scene, {"theirs": "1"})


def for_x(scene: Scene, target: Manifest, namespace: str, **fields: Any) -> Manifest:
    """A group whose item is the ConfigMap `x` in `a`, and whose target is in this namespace."""
    placed = target | {"metadata": target["metadata"] | {"namespace": namespace}}
    return only_a(scene, placed, forEach=source(namespace=scene.a, name="x"), **fields)


def managed_by_tenant(scene: Scene) -> None:
    """A TenantResource has created the object."""
    scene.stage.service_account("default", scene.a, cluster_admin=True)
    scene.stage.ready(scene.stage.tenant_resource("theirs", scene.a, group(config_map("x", {"theirs": "1"}))))
    scene.create(group(X))


def with_label(scene: Scene, tenant: str) -> None:
    """The label of `a` names this Tenant."""
    scene.label(scene.a, {TENANT_LABEL: tenant})
    scene.create(only_a(scene, X))


def create_tenant(scene: Scene, **spec: Any) -> str:
    """Create the Tenant `lunar`, and return its name."""
    tenant = scene.stage.tenant("lunar", of=scene.stage.mark)
    scene.api.merge_patch(ref(VERSION, "Tenant", tenant), {"spec": spec}).expect(200)
    return tenant


def add_for_each(scene: Scene) -> None:
    """Paste the YAML of the message. Each namespace then has its own target in `a`."""
    pasted = yaml.safe_load(scene.says("`forEach").partition("add `")[2].partition("`")[0])
    scene.regroup(**pasted, targets=[config_map("{{ namespace.metadata.name }}", namespace=scene.a)])
    scene.stage.there(config_map(scene.b, namespace=scene.a))


def binds(scene: Scene, role: str) -> None:
    """The ServiceAccount may write bindings, and has no other permission."""
    rule = {"apiGroups": [RBAC], "resources": ["rolebindings"], "verbs": ["get", "create", "patch", "delete"]}
    scene.stage.grant(scene.stage.service_account("weak", scene.a), [rule])
    scene.create(group(binding(role)), serviceAccount={"name": "weak"} | ({"namespace": scene.a} if scene.kind == GLOBAL else {}))


def grant_bind(scene: Scene) -> None:
    """Only for the role that the message names."""
    rule = {"apiGroups": [RBAC], "resources": ["clusterroles"], "resourceNames": ["cluster-admin"], "verbs": ["bind"]}
    scene.stage.grant(Identity(scene.a, "weak"), [rule])


def create_role(scene: Scene, name: str) -> None:
    """A ClusterRole without rules, which any ServiceAccount may bind."""
    scene.stage.create(ref(f"{RBAC}/v1", "ClusterRole", name))


def wrong_digest(scene: Scene) -> None:
    """The user takes the annotation for a switch."""
    many_removed(scene)
    assert "is not the digest" not in scene.says("annotate the parent")
    scene.api.merge_patch(scene.parent, {"metadata": {"annotations": {CONFIRM_PRUNE: "true"}}}).expect(200)


def fields_of_a_tenant(scene: Scene) -> None:
    """The parent protects an object in which a TenantResource has fields."""
    scene.stage.service_account("default", scene.a, cluster_admin=True)
    theirs = only_a(scene, config_map("x", {"theirs": "1"}), policy=MERGE | OPEN)
    scene.stage.ready(scene.stage.tenant_resource("theirs", scene.a, theirs))
    scene.create(only_a(scene, X, policy=MERGE))


def merged_lists_differ(scene: Scene) -> None:
    """Two parents set one key, and one of them merges a list."""
    subjects = {"subjects": [{"apiGroup": RBAC, "kind": "User", "name": "alice"}]}
    scene.ready(group(labelled(binding("view") | subjects, "red"), policy=MERGED_SUBJECTS), word="first")
    scene.create(group(labelled(binding("view") | subjects, "blue"), policy=MERGED_SUBJECTS))


def labelled(manifest: Manifest, team: str) -> Manifest:
    """The object with the label `team`."""
    return manifest | {"metadata": manifest["metadata"] | {"labels": {"team": team}}}


def set_team(scene: Scene, team: str | None) -> None:
    """Change or remove that label in the first target."""
    target = scene.stage.read(scene.parent)["spec"]["resources"][0]["targets"][0]
    scene.regroup(targets=[labelled(target, team) if team else target | {"metadata": {"name": target["metadata"]["name"]}}])


def recreate_an_orphan(scene: Scene) -> None:
    """Make the two edits one after the other."""
    scene.regroup(targets=[binding("view")], policy={"recreate": True, "deletion": "Remove"})
    scene.check_ready()
    scene.regroup(targets=[binding("edit")])


def cordoned_access(scene: Scene) -> None:
    """A subject is removed from the spec during a cordon."""
    alice, bob = ({"apiGroup": RBAC, "kind": "User", "name": name} for name in ("alice", "bob"))
    scene.ready(group(binding("view") | {"subjects": [alice, bob]}))
    scene.edit(cordoned=True, resources=[group(binding("view") | {"subjects": [alice]})])


def _rename(scene: Scene) -> None:
    scene.regroup(targets=[Y])


def _merge(scene: Scene) -> None:
    scene.regroup(policy=MERGE)


def _adopt(scene: Scene) -> None:
    scene.regroup(policy=MERGE | {"force": True})


def _force(scene: Scene) -> None:
    scene.regroup(policy=OPEN | {"force": True})


EXCLUDE = {"add {a} to spec.resources[0].namespaceNames.exclude": exclude_a}
ADOPT = "to adopt it, and policy.force: true to overwrite its values"
HARMFUL = ("delete it", "Merge to adopt", "TakeOver to")
TAKE = {"creation": "TakeOver"}

ROWS = {
    "source in all namespaces": Row(Reason.FOREIGN, source_in_all_namespaces, EXCLUDE, HARMFUL, (GLOBAL,)),
    "source by template": Row(Reason.FOREIGN, source_by_template, EXCLUDE, HARMFUL),
    "source of another group": Row(Reason.FOREIGN, source_of_another_group, EXCLUDE, HARMFUL),
    "source under TakeOver": Row(
        Reason.FOREIGN, lambda scene: (source_by_template(scene), scene.regroup(policy=TAKE)), EXCLUDE, HARMFUL
    ),
    "TakeOver from another parent": Row(
        Reason.FOREIGN,
        lambda scene: (adopted_by_another(scene), scene.regroup(policy=TAKE)),
        {"set policy.creation: Merge to share the object": _merge},
    ),
    "own target as source": Row(
        Reason.FOREIGN,
        read_own_target,
        {"give the target another name": _rename},
        ("delete it", "exclude"),
    ),
    "unmanaged object": Row(
        Reason.FOREIGN,
        unmanaged,
        {
            ADOPT: lambda scene: (scene.keep(in_a(scene, X)), _adopt(scene)),
        },
    ),
    "unmanaged data": Row(
        Reason.FOREIGN,
        unmanaged_claim,
        {ADOPT: _adopt},
        ("delete it",),
    ),
    "adopted by another parent": Row(
        Reason.FOREIGN, adopted_by_another, {"set policy.creation: Merge to adopt it": _merge}, ("delete it", "policy.force")
    ),
    "edited field": Row(
        Reason.FIELD_TAKEN,
        edited_by_hand,
        {
            "remove the field from the template": lambda scene: scene.regroup(targets=[config_map("x")]),
            "set policy.force: true to overwrite it": _force,
        },
    ),
    "edited copy": Row(Reason.FIELD_TAKEN, edited_copy, {"set policy.force: true": _force}, ("template",)),
    "field of another parent": Row(
        Reason.FIELD_TAKEN,
        two_parents_differ,
        {
            "set the same value in both parents": lambda scene: scene.regroup(targets=[config_map("x", {"applied": "0"})]),
            "remove the field from one": lambda scene: scene.regroup(targets=[config_map("x")]),
        },
        ("force: true",),
    ),
    "immutable field": Row(
        Reason.INVALID,
        lambda scene: changed(scene, frozen("1"), frozen("2")),
        {
            "set policy.recreate: true": lambda scene: scene.regroup(policy={"recreate": True}),
        },
    ),
    "immutable field with data": Row(
        Reason.INVALID,
        lambda scene: changed_claim(scene, **OPEN),
        {
            "revert the change": lambda scene: scene.regroup(targets=[claim("slow")]),
        },
        ("delete the object",),
    ),
    "immutable field of an adopted object": Row(
        Reason.INVALID,
        changed_adopted,
        {"revert the change": lambda scene: scene.regroup(targets=[binding("view")])},
        ("delete the object",),
    ),
    "recreate with data": Row(
        Reason.RECREATE_BLOCKED,
        recreated_claim,
        {
            "revert the change": lambda scene: (scene.keep(in_a(scene, claim("slow"))), scene.regroup(targets=[claim("slow")])),
            "annotate the parent": confirm_recreate,
        },
    ),
    "delete budget": Row(Reason.PRUNE_BLOCKED, many_removed, {"annotate the parent": Scene.confirm}),
    "invalid successor": Row(Reason.REPLACEMENT_PENDING, broken_replacement, {"until Copyhold reports Ready for": _rename}),
    "missing source of a copy": Row(
        Reason.SOURCE_MISSING,
        required_source_deleted,
        {
            "create it": lambda scene: (
                scene.keep(config_map("x", namespace=scene.b)),
                scene.stage.create(config_map("x", {"a": "1"}, scene.a)),
            ),
            "set optional: true, which prunes its copies": optional_copy,
        },
    ),
    "missing context": Row(
        Reason.SOURCE_MISSING,
        lambda scene: scene.create(group(first_value(), context=context(namespace=scene.a, name="x", optional=False))),
        {
            "create it": Scene.existing,
            "set optional: true, and handle the empty list": lambda scene: (
                scene.regroup(targets=[first_value("context.s | length")], context=context(name="x", optional=True)),
                scene.existing(),
            ),
        },
    ),
    "two renderings": Row(
        Reason.DUPLICATE_TARGET,
        lambda scene: scene.create(group(config_map("x", {"applied": "2"})), group(X)),
        {"rename one": _rename, "make them equal": lambda scene: scene.regroup(targets=[X])},
    ),
    "namespace in a global target": Row(
        Reason.FOREIGN_NAMESPACE,
        lambda scene: scene.create(group(in_a(scene, X))),
        {
            "remove it": lambda scene: scene.regroup(targets=[X]),
            "to write to another namespace, add `forEach": add_for_each,
        },
        kinds=(GLOBAL,),
    ),
    "namespace in a tenant's target": Row(
        Reason.FOREIGN_NAMESPACE,
        lambda scene: scene.create(group(in_a(scene, X))),
        {"remove it, and select the namespaces with namespaceNames": lambda scene: scene.edit(resources=[only_a(scene, X)])},
        ("scope Tenant",),
        (LOCAL,),
    ),
    "no namespace in a target": Row(
        Reason.INVALID,
        lambda scene: scene.create(group(X), scope="None"),
        {"metadata.namespace is missing: set it": lambda scene: scene.regroup(targets=[in_a(scene, X)])},
        kinds=(GLOBAL,),
    ),
    "source outside the tenant": Row(
        Reason.FOREIGN_NAMESPACE,
        lambda scene: (scene.existing(), scene.create(group(Y, context=context(namespace=scene.stage.home)))),
        {
            "use one of these": lambda scene: scene.regroup(context=context(namespace=scene.a)),
            "omit the namespace": lambda scene: scene.regroup(context=context()),
        },
        kinds=(LOCAL,),
    ),
    "cluster-scoped target": Row(
        Reason.CLUSTER_SCOPED,
        lambda scene: scene.create(group(X, ref(f"{RBAC}/v1", "ClusterRole", scene.a))),
        {
            "ask an administrator to use a GlobalTenantResource": lambda scene: (
                scene.regroup(targets=[X]),
                scene.others.append(
                    scene.stage.global_resource("role", group(ref(f"{RBAC}/v1", "ClusterRole", scene.a)), scope="None")
                ),
            )
        },
        kinds=(LOCAL,),
    ),
    "no base64": Row(
        Reason.INVALID,
        lambda scene: scene.create(group(ref("v1", "Secret", "x") | {"data": {"a": "!"}})),
        {
            "encode it": lambda scene: scene.regroup(targets=[ref("v1", "Secret", "x") | {"data": {"a": "IQ=="}}]),
            "move it to stringData": lambda scene: scene.regroup(targets=[ref("v1", "Secret", "x") | {"stringData": {"a": "!"}}]),
        },
    ),
    "merged map": Row(
        Reason.INVALID,
        lambda scene: scene.create(group(X, policy={"mergeLists": [".data"]})),
        {"remove it from policy.mergeLists": lambda scene: scene.regroup(policy={})},
    ),
    "misspelt kind": Row(
        Reason.KIND_UNKNOWN,
        lambda scene: scene.create(group(X | {"kind": "Configmap"})),
        {"did you mean `kind: ConfigMap`": lambda scene: scene.regroup(targets=[X])},
    ),
    "condition on a missing object": Row(
        Reason.CONDITION_FAILED,
        lambda scene: scene.create(group(X, policy={"condition": "object.data.applied == '1'"})),
        {
            "`object == null ||`": lambda scene: scene.regroup(
                policy={"condition": "object == null || object.data.applied == '1'"}
            ),
            "`object != null &&`": lambda scene: scene.regroup(
                policy={"condition": "object != null && object.data.applied == '1'"}
            ),
        },
    ),
    "missing dependency": Row(
        Reason.DEPENDENCY_NOT_READY,
        lambda scene: scene.create(group(X), dependsOn=[{"name": scene.stage.name("first")}]),
        {"create it": create_dependency, "remove the entry": lambda scene: scene.edit(dependsOn=None)},
    ),
    "target kept for another parent": Row(
        Reason.HANDOVER_PENDING,
        kept_for_another,
        {
            "correct the rendering of that parent": lambda scene: (
                scene.keep(in_a(scene, X)),
                scene.stage.edit(scene.others[0], resources=[group(X)]),
            ),
            "remove the target from it": lambda scene: scene.stage.edit(scene.others[0], resources=[group(config_map("z"))]),
        },
    ),
    "namespace of an older Tenant": Row(
        Reason.NAMESPACE_CLAIMED,
        younger_tenant,
        {
            "change the labels of the namespace": lambda scene: (
                [scene.label(each, {"of": None}) for each in (scene.a, scene.b)],
                back_to_parent(scene),
            ),
            "the selector of a Tenant": lambda scene: (scene.edit(namespaceSelector=None), back_to_parent(scene)),
        },
        kinds=(GLOBAL,),
    ),
    "missing permission": Row(
        Reason.FORBIDDEN, weak_account, {"an administrator must apply the output of `copyhold rbac ": apply_rbac}
    ),
    "new kind in a file": Row(
        None,
        new_kind_in_file,
        {"apply the output of `copyhold rbac ": lambda scene: (apply_rbac(scene), scene.edit(resources=[WITH_SECRET]))},
        kinds=(GLOBAL,),
        hear=plan_file,
    ),
    "left behind": Row(
        Reason.FOREIGN,
        lambda scene: left_behind(scene, group(X)),
        {"an administrator must run `copyhold release --parent ": lambda scene: (release(scene), scene.regroup(policy=TAKE))},
        ("Merge",),
    ),
    "left behind under TakeOver": Row(
        Reason.FOREIGN,
        lambda scene: left_behind(scene, group(X, policy=TAKE)),
        {"an administrator must run `copyhold release --parent ": release},
    ),
    "field of a deleted parent": Row(
        Reason.FIELD_TAKEN,
        lambda scene: left_behind(scene, group(config_map("x", {"applied": "2"}), policy=MERGE | OPEN)),
        {
            "an administrator must run `copyhold release --parent ": lambda scene: (
                release(scene),
                scene.regroup(policy=MERGE | {"force": True}),
            )
        },
        ("both parents",),
    ),
    "equal object": Row(Reason.FOREIGN, lambda scene: equal_object(scene, targets=[X]), {ADOPT: _adopt}),
    "equal copy": Row(
        Reason.FOREIGN,
        lambda scene: (
            scene.stage.create(in_a(scene, X)),
            equal_object(scene, namespacedItems=[source(namespace=scene.a, name="x")]),
        ),
        {"set policy.creation: TakeOver to manage it": lambda scene: scene.regroup(policy=TAKE)},
        ("Merge",),
    ),
    "refused edit of another field": Row(
        None,
        lambda scene: scene.ready(group(X)),
        {
            "set policy.protection: Fields in the spec of the parent": lambda scene: (
                scene.regroup(policy={"protection": "Fields"}),
                scene.check_ready(),
                add_key(scene).expect(200),
            )
        },
        ("protect: false",),
        hear=lambda scene: refused(add_key(scene), "copyhold-protection"),
    ),
    "refused edit of an applied field": Row(
        None,
        lambda scene: scene.ready(group(X)),
        {"make the change in the spec of the parent": lambda scene: scene.regroup(targets=[X | {"data": {"applied": "2"}}])},
        hear=lambda scene: refused(edit_target(scene, {"applied": "2"}), "copyhold-protection"),
    ),
    "computed role": Row(
        Reason.FORBIDDEN,
        lambda scene: binds(scene, "{{ 'cluster-admin' }}"),
        {"binding ClusterRole cluster-admin: ask an administrator to grant it the verb bind on that role": grant_bind},
        ("copyhold rbac", "Verbs:"),
        (LOCAL,),
    ),
    "role that a tenant lacks": Row(
        Reason.FORBIDDEN,
        lambda scene: binds(scene, "cluster-admin"),
        {"ask an administrator to grant it the verb bind": grant_bind},
        ("copyhold rbac",),
        (LOCAL,),
    ),
    "missing role": Row(
        Reason.SOURCE_MISSING,
        lambda scene: (create_role(scene, scene.b), binds(scene, scene.a)),
        {
            "or an administrator must create it": lambda scene: create_role(scene, scene.a),
            "SourceMissing: ClusterRole {a} does not exist: correct roleRef.name": lambda scene: scene.regroup(
                targets=[binding(scene.b)]
            ),
        },
        ("Stale",),
    ),
    "wrong digest": Row(Reason.PRUNE_BLOCKED, wrong_digest, {"is not the digest of the waiting deletions": Scene.confirm}),
    "recreate without data": Row(
        Reason.RECREATE_BLOCKED,
        lambda scene: changed(scene, binding("view"), binding("edit"), confirmDeletion=True),
        {"annotate the parent": Scene.confirm},
        ("may contain data",),
    ),
    "missing label": Row(
        Reason.RENDER_FAILED,
        lambda scene: scene.create(group(first_value("namespace.metadata.labels.team"))),
        {
            "ask an administrator to set the label": lambda scene: [
                scene.label(each, {"team": "red"}) for each in (scene.a, scene.b)
            ],
        },
    ),
    "missing label with a default": Row(
        Reason.RENDER_FAILED,
        lambda scene: scene.create(group(first_value("namespace.metadata.labels.team"))),
        {"`default`": lambda scene: scene.regroup(targets=[first_value("namespace.metadata.labels.team | default('none')")])},
    ),
    "cycle": Row(Reason.DEPENDENCY_CYCLE, in_a_cycle, {"remove one of these entries": lambda scene: scene.edit(dependsOn=None)}),
    "no tenant": Row(
        Reason.NO_TENANT,
        without_tenant,
        {
            "ask an administrator to add the labels that a Tenant selects": lambda scene: scene.label(
                scene.a, {TENANT_LABEL: scene.tenant}
            )
        },
        kinds=(LOCAL,),
    ),
    "label of a missing Tenant": Row(
        Reason.NO_TENANT,
        lambda scene: with_label(scene, scene.stage.name("lunar")),
        {
            "ask an administrator to create that Tenant": create_tenant,
            "an administrator to create that Tenant, or to correct the label": lambda scene: scene.label(
                scene.a, {TENANT_LABEL: scene.tenant}
            ),
        },
        ("add the labels",),
        (LOCAL,),
    ),
    "label that the Tenant ignores": Row(
        Reason.NO_TENANT,
        lambda scene: with_label(scene, create_tenant(scene, namespaceSelector={"matchLabels": {"lunar": scene.stage.mark}})),
        {
            "ask an administrator to add the labels of its spec.namespaceSelector": lambda scene: scene.label(
                scene.a, {"lunar": scene.stage.mark}
            )
        },
        ("by default",),
        (LOCAL,),
    ),
    "selected namespace of a missing Tenant": Row(
        Reason.SUCCEEDED,
        lambda scene: with_label(scene, scene.stage.name("lunar")),
        {"create that Tenant": create_tenant},
        ("add namespaces to a Tenant",),
        (GLOBAL,),
    ),
    "cordon": Row(
        Reason.CORDONED, cordoned, {"set spec.cordoned: false to apply them": lambda scene: scene.edit(cordoned=False)}
    ),
    "reserved namespace": Row(
        Reason.NAMESPACES_LEFT_OUT,
        reserved_by_label,
        {
            'list its exact name in namespaceNames.include, beside "*"': lambda scene: scene.regroup(
                namespaceNames={"include": ["*", scene.stage.name("kube-own")]}
            )
        },
        kinds=(GLOBAL,),
    ),
    "namespace without a Tenant": Row(
        Reason.SUCCEEDED,
        free_namespace,
        {
            "add namespaces to a Tenant": lambda scene: scene.label(scene.b, {TENANT_LABEL: scene.tenant}),
            "remove spec.tenantSelector and set spec.scope: AllNamespaces": lambda scene: scene.edit(
                tenantSelector=None, scope="AllNamespaces"
            ),
        },
        kinds=(GLOBAL,),
    ),
    "no Tenant matches": Row(
        Reason.SUCCEEDED,
        lambda scene: scene.create(group(X), tenantSelector={"matchLabels": {"other": scene.stage.mark}}),
        {
            "correct it": lambda scene: scene.edit(tenantSelector={"matchLabels": {"other": None, "of": scene.stage.mark}}),
            "label a Tenant": lambda scene: scene.api.merge_patch(
                ref(VERSION, "Tenant", scene.tenant), {"metadata": {"labels": {"other": scene.stage.mark}}}
            ),
        },
        kinds=(GLOBAL,),
    ),
    "unselected Tenant": Row(
        Reason.SUCCEEDED,
        lambda scene: (
            scene.label(scene.b, {TENANT_LABEL: create_tenant(scene)}),
            scene.api.merge_patch(
                ref(VERSION, "Tenant", scene.tenant), {"metadata": {"labels": {"of": None, "old": scene.stage.mark}}}
            ),
            scene.create(only_a(scene, X)),
        ),
        {
            "selected ({a}): check spec.tenantSelector": lambda scene: scene.edit(
                tenantSelector={"matchLabels": {"of": None, "old": scene.stage.mark}}
            )
        },
        kinds=(GLOBAL,),
    ),
    "no name": Row(
        Reason.INVALID,
        lambda scene: scene.create(group(template="{apiVersion: v1, kind: ConfigMap, metadata: {generateName: x-}}")),
        {"generateName is not supported: set metadata.name": lambda scene: scene.edit(resources=[group(X)])},
    ),
    "own item": Row(
        Reason.INVALID,
        lambda scene: (scene.existing(), scene.create(for_x(scene, X, scene.a, policy=MERGE))),
        {"set policy.protect: false, so that its owner": lambda scene: scene.regroup(policy=MERGE | OPEN)},
    ),
    "item outside the tenant": Row(
        None,
        lambda scene: (scene.existing(), scene.create(for_x(scene, Y, scene.stage.home))),
        {"set metadata.namespace to one of its namespaces": lambda scene: scene.regroup(targets=[in_a(scene, Y)])},
        kinds=(LOCAL,),
    ),
    "object of a tenant's parent": Row(
        Reason.FOREIGN,
        managed_by_tenant,
        {"set policy.creation: TakeOver to take it from that parent": lambda scene: scene.regroup(policy=TAKE)},
        kinds=(GLOBAL,),
    ),
    "copy onto itself": Row(
        Reason.SUCCEEDED,
        lambda scene: (scene.existing(), scene.create(only_a(scene, namespacedItems=[source(namespace=scene.a, name="x")]))),
        {"select other namespaces too": lambda scene: scene.regroup(namespaceNames={"include": [scene.a, scene.b]})},
    ),
    "no metadata": Row(
        Reason.INVALID,
        lambda scene: scene.create(group(template="{apiVersion: v1, kind: ConfigMap}")),
        {"metadata is missing: set metadata.name": lambda scene: scene.edit(resources=[group(X)])},
    ),
    "fields of a tenant in a protected object": Row(
        None,
        fields_of_a_tenant,
        {
            "object: set policy.creation: TakeOver": lambda scene: scene.regroup(policy=TAKE),
            " to remove them, or set policy.protection: Fields": lambda scene: scene.regroup(
                policy=MERGE | {"protection": "Fields"}
            ),
        },
        kinds=(GLOBAL,),
    ),
    "field of another parent beside a merged list": Row(
        Reason.FIELD_TAKEN,
        merged_lists_differ,
        {
            "set the same value in both parents": lambda scene: set_team(scene, "red"),
            "remove the field from one; a merged list needs policy.mergeLists in both": lambda scene: set_team(scene, None),
        },
    ),
    "recreate under Orphan": Row(
        Reason.INVALID,
        lambda scene: changed(scene, binding("view"), binding("edit"), recreate=True, deletion="Orphan"),
        {"first apply deletion: Remove without this change, so that policy.recreate may": recreate_an_orphan},
    ),
    "access during a cordon": Row(
        None, cordoned_access, {"the parent is cordoned: set spec.cordoned: false": lambda scene: scene.edit(cordoned=False)}
    ),
}
