"""The messages that a command prints, and how a user follows each."""

import json
from collections.abc import Callable, Mapping
from typing import Any

import yaml

from copyhold.apis.meta import ACCOUNTS_NAMESPACE, TENANT_LABEL
from copyhold.manager.dryrun.files import parse
from tests.scenario.remedies.rows import WITH_SECRET, X, Y, apply_rbac, binding, cordoned, only_a, weak_account
from tests.scenario.remedies.scene import GLOBAL, LOCAL, Row, Scene, Step
from tests.support.api import Manifest, ref
from tests.support.helm_records import in_release, revision
from tests.support.printed_rbac import Printed, apply_printed
from tests.support.rotation import install_restarter
from tests.support.stage import RBAC, VERSION, config_map, group

CLUSTER = "--context real"
Text = str | Callable[[Scene], str]
"""Arguments. In a string, the names in braces are those of `words`."""


def words(scene: Scene, text: Text) -> str:
    """The arguments for this scene."""
    if callable(text):
        return text(scene)
    stage, folder = scene.stage, scene.terminal.folder
    return text.format(
        a=scene.a,
        b=scene.b,
        app=stage.name("app"),
        file=f"-f '{folder}/parent.yaml'",
        more=f"-f '{folder}/more.yaml'",
        copy=f"copy configmap/{stage.name('x')} -n {stage.home} --service-account {stage.home}/own --yes",
    )


def row(line: Text, prepare: Step, remedies: Mapping[str, Step], kinds: tuple[str, ...] = (GLOBAL,)) -> Row:
    """The message is the output of this command."""

    def provoke(scene: Scene) -> None:
        prepare(scene)
        scene.line = words(scene, line)

    return Row(None, provoke, remedies, kinds=kinds, hear=Scene.output)


def parent(scene: Scene, *groups: Manifest, account: str | None = None, **spec: Any) -> Manifest:
    """A parent for a file. Its ServiceAccount does not exist yet. `account` is the namespace of that."""
    if scene.kind == LOCAL:
        spec = {"serviceAccount": {"name": "own"}} | spec
    else:
        own = {"name": "own", "namespace": scene.stage.home} if account is None else {"name": scene.a, "namespace": account}
        spec = {"serviceAccount": own} | spec
        spec = spec if "scope" in spec else {"tenantSelector": {"matchLabels": {"of": scene.stage.mark}}} | spec
    manifest = ref(VERSION, scene.kind, scene.stage.name("app"), scene.a if scene.kind == LOCAL else None)
    return manifest | {"spec": {"resources": list(groups or [group(X)])} | spec}


def write(scene: Scene, *manifests: Manifest, name: str = "parent") -> None:
    """Write the file that `{file}` or `{more}` names. By default it has one parent."""
    (scene.terminal.folder / f"{name}.yaml").write_text(
        "".join(f"---\n{json.dumps(each)}\n" for each in manifests or [parent(scene)])
    )


def write_world(scene: Scene) -> None:
    """The file `{more}` gets the Tenant and its namespaces."""
    tenant = ref(VERSION, "Tenant", scene.tenant) | {"spec": {}}
    tenant["metadata"]["labels"] = {"of": scene.stage.mark}
    labels = {"of": scene.stage.mark, TENANT_LABEL: scene.tenant}
    namespaces = [ref("v1", "Namespace", name) | {"metadata": {"name": name, "labels": labels}} for name in (scene.a, scene.b)]
    write(scene, tenant, *namespaces, name="more")


def succeed(scene: Scene, line: Text) -> str:
    """Run a command, and return its standard output. The stage cleans up after it, and the scene watches its parents."""
    result = scene.run(words(scene, line))
    roles = ("clusterroles", "clusterrolebindings", "roles", "rolebindings")
    known = {each["metadata"].get("uid") for each in scene.stage.made}
    for path in (f"{VERSION}/globaltenantresources", f"{VERSION}/tenantresources", *(f"{RBAC}/v1/{each}" for each in roles)):
        listing = scene.admin.request("GET", f"/apis/{path}").body
        for item in listing["items"]:
            if scene.stage.mark in item["metadata"]["name"] and item["metadata"]["uid"] not in known:
                made = item | {"apiVersion": listing["apiVersion"], "kind": listing["kind"].removesuffix("List")}
                scene.stage.made.append(made)
                scene.parent = made if path.startswith(VERSION) else scene.parent
    assert result.exit_code == 0, result.output
    return result.stdout


def run(line: str) -> Step:
    """The user runs another command."""
    return lambda scene: succeed(scene, line)


def add(flags: str = "") -> Step:
    """The user repeats the command, with these flags."""
    return lambda scene: succeed(scene, f"{scene.line} {words(scene, flags)}")


def then(*steps: Step) -> Step:
    """One step after the other."""
    return lambda scene: [step(scene) for step in steps]


APPLY = run("apply {file} --yes")


def replan(flags: Text) -> Step:
    """With these flags, the plan has the target in `a`. The user then applies the file."""

    def step(scene: Scene) -> None:
        result = scene.run(f"{scene.line} --verbose {words(scene, flags)}")
        assert f"{scene.a}/x" in result.output, result.output
        APPLY(scene)

    return step


def grant(flags: str) -> Step:
    """An administrator applies the output of `copyhold rbac` with these flags. The roles must suffice for the file."""

    def step(scene: Scene) -> None:
        with scene.as_admin():
            apply_output(scene, succeed(scene, f"rbac {flags}"))
        succeed(scene, "apply {file} --yes --skip-rbac")

    return step


def apply_output(scene: Scene, printed: str) -> None:
    """An administrator pipes it to kubectl."""
    apply_printed(scene.stage, Printed([manifest for _, manifest in parse("output", printed) if manifest], ""))


def source(scene: Scene) -> None:
    """The ConfigMap that `{copy}` copies."""
    scene.stage.create(config_map(scene.stage.name("x"), {"one": "1", "two": "2"}, scene.stage.home))


def mirror_in_release(scene: Scene) -> None:
    """A team's chart has an object with the name of the copy in `b`."""
    mirror = in_release(config_map(scene.stage.name("x"), {"one": "1"}, scene.b))
    for each in (mirror, revision(scene.b, 1, "deployed", mirror)):
        scene.stage.create(each)


def copy_in_tenant(scene: Scene) -> None:
    """The tenant writes the parent that `copy` cannot."""
    query = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": scene.a, "name": "x"}
    write(scene, parent(scene, group(namespacedItems=[query])))
    APPLY(scene)


def managed_by_flux(scene: Scene) -> None:
    """The file changes a parent that Flux has applied."""
    account = {"name": scene.stage.account.name, "namespace": scene.stage.home}
    deploy(scene, parent(scene, serviceAccount=account))
    scene.stage.made.append(scene.parent)
    write(scene, parent(scene, group(X, Y), serviceAccount=account))


def deploy(scene: Scene, manifest: Manifest) -> None:
    """Apply a parent as Flux does."""
    scene.stage.catch_up()
    scene.parent = scene.api.apply(manifest, manager="kustomize-controller").expect(200, 201).body


def created_secret(scene: Scene, **data: str) -> Manifest:
    """A Secret as in a file."""
    return ref("v1", "Secret", "login", scene.stage.home) | {"stringData": data}


def secret_loses_key(scene: Scene) -> None:
    """The file lacks a key of the Secret."""
    scene.api.create(created_secret(scene, user="a", password="b"), fieldManager="kubectl-create").expect(201)
    write(scene, parent(scene), created_secret(scene, user="c"))


def has_keys(*keys: str) -> Step:
    """The keys of that Secret."""

    def step(scene: Scene) -> None:
        assert sorted(scene.stage.read(created_secret(scene))["data"]) == sorted(keys)

    return step


def role_in_the_way(scene: Scene) -> None:
    """A ClusterRole that is written by hand has the name of the generated one, and grants what the parent needs."""
    write(scene)
    for _, manifest in parse("output", succeed(scene, "rbac {file}")):
        scene.stage.create(
            manifest | {"metadata": {key: manifest["metadata"][key] for key in {"name", "namespace"} & {*manifest["metadata"]}}}
        )


def delete_advised(scene: Scene) -> None:
    """The command deletes the copies and keeps the source. The user then copies it again."""
    succeed(scene, scene.line)
    scene.run_advised("delete", "--yes")
    scene.stage.gone(config_map(scene.stage.name("x"), namespace=scene.a))
    succeed(scene, scene.line)


def delete_account(scene: Scene) -> None:
    """The next apply creates the ServiceAccount again."""
    name, _, namespace = scene.message.partition("kubectl delete serviceaccount ")[2].partition("`")[0].split()
    scene.api.delete(ref("v1", "ServiceAccount", name, namespace)).expect(200)
    APPLY(scene)


def file_without_namespace(scene: Scene) -> None:
    """The file of a stored TenantResource adds a Secret, and only -n names its namespace."""
    weak_account(scene)
    scene.says("copyhold rbac")
    apply_rbac(scene)
    spec = scene.stage.read(scene.parent)["spec"] | {"resources": [WITH_SECRET]}
    write(scene, ref(VERSION, LOCAL, scene.stage.name("app")) | {"spec": spec})


def plan_in_a(scene: Scene) -> str:
    """An administrator plans that file, because a tenant may not list the namespaces."""
    with scene.as_admin():
        return scene.run(words(scene, PLAN_IN_CLUSTER + " -n {a}")).output


def copied_binding(scene: Scene) -> None:
    """Only the source shows the role that the ServiceAccount must bind."""
    role = scene.stage.create(ref(f"{RBAC}/v1", "ClusterRole", scene.a) | {"rules": [READ_PODS]})
    original = binding(role["metadata"]["name"])
    original["metadata"]["namespace"] = scene.stage.home
    scene.stage.create(original)
    write(scene, original, name="more")
    query = {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "namespace": scene.stage.home, "name": "access"}
    write(scene, parent(scene, group(X), group(namespacedItems=[query])))


def computed_role(scene: Scene, **annotations: str) -> None:
    """A template names the role of a binding."""
    manifest = parent(scene, group(binding("{{ '" + scene.a + "' }}")))
    manifest["metadata"]["annotations"] = annotations
    write(scene, manifest)


def list_role(scene: Scene) -> None:
    """Set the annotation of the message."""
    scene.stage.create(ref(f"{RBAC}/v1", "ClusterRole", scene.a) | {"rules": [READ_PODS]})
    computed_role(scene, **{scene.message.partition("as in `")[2].partition(":")[0]: scene.a})


def apply_and_read_status(scene: Scene) -> None:
    """The first output lacks the computed kind, so the parent fails. The second one is made from its status."""
    apply_output(scene, succeed(scene, scene.line))
    scene.parent = scene.stage.create(yaml.safe_load((scene.terminal.folder / "parent.yaml").read_text()))
    scene.stage.ready(scene.parent, "False")
    apply_output(scene, succeed(scene, f"{scene.line} {CLUSTER}"))
    scene.stage.nudge(scene.parent)


def omit_scope(scene: Scene) -> None:
    """The output then needs no namespace of a target."""
    assert "kind: RoleBinding" not in succeed(scene, "rbac {file}")


def to_later(scene: Scene, namespace: str = "") -> None:
    """The target is in a namespace that does not exist yet."""
    target = config_map("x", X["data"], namespace or scene.stage.name("later"))
    write(scene, parent(scene, group(target), scope="None", serviceAccount=strong(scene)))


def strong(scene: Scene) -> Manifest:
    """The ServiceAccount with all permissions."""
    return {"name": scene.stage.account.name, "namespace": scene.stage.home}


def create_later(scene: Scene) -> None:
    """Create the namespace `later`."""
    scene.stage.namespace("later")
    scene.stage.catch_up()


READ_PODS = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}
EVERYTHING = {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}
BOTH = (GLOBAL, LOCAL)
PLAN_IN_CLUSTER = "plan {file} " + CLUSTER

COMMAND_ROWS = {
    "apply without a file": row("apply --yes", write, {"as in `copyhold apply -f parent.yaml`": add("{file}")}, BOTH),
    "apply with a tenant's ServiceAccount": row(
        "apply {file} --yes",
        lambda scene: write(scene, parent(scene, account=scene.a)),
        {
            f"use the namespace {ACCOUNTS_NAMESPACE}": then(
                lambda scene: write(scene, parent(scene, account=ACCOUNTS_NAMESPACE)), add()
            ),
            "that no other parent uses, or add --allow-exposed-service-account": add("--allow-exposed-service-account"),
        },
    ),
    "apply without the permission to grant": row(
        "apply {file} --yes",
        lambda scene: write(scene, parent(scene, group(ref("v1", "LimitRange", "x")), serviceAccount={"name": "default"})),
        {"manages the ServiceAccount's roles, add --skip-rbac": add("--skip-rbac")},
        (LOCAL,),
    ),
    "apply over Flux": row(
        "apply {file} --yes",
        managed_by_flux,
        {
            "make the change in the source": lambda scene: deploy(
                scene, parent(scene, group(X, Y), serviceAccount=strong(scene))
            ),
            "deploys it, or add --allow-externally-managed": add("--allow-externally-managed"),
        },
    ),
    "apply to a missing namespace": row(
        "apply {file} --yes",
        lambda scene: write(scene, parent(scene), config_map("z", namespace=scene.stage.name("later"))),
        {"run `kubectl create namespace later": then(create_later, add())},
    ),
    "apply removes a key": row(
        "apply {file} --yes",
        secret_loses_key,
        {
            "run the command without --yes, or add --allow-key-removal": then(add("--allow-key-removal"), has_keys("user")),
            "to keep them, add them to the file": then(
                lambda scene: write(scene, parent(scene), created_secret(scene, user="c", password="b")),
                add(),
                has_keys("user", "password"),
            ),
            "apply this Secret once with `kubectl apply --server-side --force-conflicts`": then(
                lambda scene: scene.api.apply(created_secret(scene, user="c"), manager="kubectl", force=True).expect(200),
                add(),
                has_keys("user", "password"),
            ),
        },
    ),
    "apply over a role of that name": row("apply {file} --yes", role_in_the_way, {"it, or add --skip-rbac": add("--skip-rbac")}),
    "reconcile during a cordon": row(
        "reconcile gtr/{app}",
        cordoned,
        {"nothing is applied or pruned: set spec.cordoned: false": then(lambda scene: scene.edit(cordoned=False), add())},
    ),
    "delete without a name": row(
        "delete --yes",
        then(write, APPLY),
        {
            "as in `copyhold delete gtr/baseline`": then(add("gtr/{app}"), APPLY),
            "or a file with -f": then(add("{file}"), APPLY),
        },
    ),
    "delete keeps the ServiceAccount": row(
        "delete {file} --yes",
        then(write, APPLY),
        {"if nothing else uses it, run `kubectl delete serviceaccount": delete_account},
        BOTH,
    ),
    "copy without namespaces": row("{copy}", source, {"with --to-all, or with --to and --selector": add("--to {a},{b}")}),
    "copy with an empty selector": row(
        "{copy} --selector ''",
        source,
        {"--selector is empty: write a label": lambda scene: add(f"--selector of={scene.stage.mark}")(scene)},
    ),
    "copy is done": row("{copy} --to {a}", source, {"To delete them, run `copyhold delete ": delete_advised}),
    "copy as a tenant": row(
        "copy configmap/x -n {a} --to {b} --yes",
        Scene.existing,
        {"write a TenantResource and run `copyhold apply`": copy_in_tenant},
        (LOCAL,),
    ),
    "copy that another parent writes": row(
        "{copy} --to {a},{b} --name {app}-2",
        then(source, run("{copy} --to {a} --name {app}")),
        {"to change that parent, set --name": add("--name {app}")},
    ),
    "copy beside another parent of the source": row(
        "{copy} --to {b} --name {app}-2 --dry-run",
        then(source, run("{copy} --to {a} --name {app}")),
        {"to change that parent instead, set --name": run("{copy} --to {b} --name {app}")},
    ),
    "copy from all namespaces to a list": row(
        "{copy} --to {a}",
        then(source, lambda scene: succeed(scene, f"{{copy}} --selector of={scene.stage.mark}")),
        {"to delete the copies in all other namespaces, add --to '*-'": add("--to '*-'")},
    ),
    "copy with a list and a selector": row(
        lambda scene: words(scene, f"{{copy}} --selector of={scene.stage.mark}"),
        then(source, run("{copy} --to {a}")),
        {"to choose by these labels alone, use --to-all with --selector": add("--to-all")},
    ),
    "copy over an object of a Helm release": row(
        "{copy} --to {a},{b} --take-over",
        then(source, mirror_in_release),
        {
            "remove it from the chart, and upgrade the release": then(
                lambda scene: scene.stage.create(revision(scene.b, 2, "deployed")), add()
            ),
            "leave the namespace out with --except": add("--except {b}"),
            "add --allow-externally-managed to take the object anyway": add("--allow-externally-managed"),
        },
    ),
    "copy with a canary that restarts nothing": row(
        "{copy} --to {a},{b} --canary {a}",
        then(source, lambda scene: install_restarter(scene.admin)),
        {"add --restart, or": add("--restart"), "end the canary with --canary": add("--canary {a}-")},
    ),
    "copy to no namespace": row(
        "{copy} --to {a}-",
        then(source, run("{copy} --to {a}")),
        {
            "name another one, or": add("--to {b}"),
            "delete all copies with `copyhold delete gtr/": then(
                lambda scene: scene.run_advised("delete", "--yes"), run("{copy} --to {b}")
            ),
        },
    ),
    "copy to an excluded namespace": row(
        "{copy} --to {b}",
        then(source, run("{copy} --to {a} --except {b}")),
        {"to end that whole exclusion, add --except": add("--except {b}-")},
    ),
    "copy that a pattern still selects": row(
        "{copy} --to {b}-",
        then(source, run("{copy} --to {a},{b}*")),
        {"out with --except": add("--except {b}")},
    ),
    "copy with the name of another parent": row(
        "{copy} --to {a} --name {app}",
        then(source, lambda scene: scene.ready(group(X))),
        {"choose another name with --name": add("--name {app}-copy")},
    ),
    "plan without a cluster": row(
        "plan {file}",
        write,
        {
            "To plan against a cluster, add --context NAME": replan(CLUSTER),
            "no cluster is read: add the Namespaces and Tenants with -f, or use --context": then(write_world, replan("{more}")),
        },
    ),
    "plan as another user": row(
        "plan {file} --as {app}",
        then(
            write,
            lambda scene: scene.stage.grant_user(scene.stage.name("app"), [EVERYTHING]),
        ),
        {"-f alone reads none: add --context": replan(CLUSTER)},
    ),
    "plan without a parent": row(
        "plan {more}",
        then(write, write_world),
        {"or Template instance with -f, or use --context to read a cluster": replan("{file}")},
    ),
    "plan for a missing namespace": row(
        PLAN_IN_CLUSTER,
        to_later,
        {
            "does not exist: create it": then(create_later, APPLY),
            "pass its file with -f": then(
                lambda scene: write(scene, ref("v1", "Namespace", scene.stage.name("later")), name="more"),
                run("apply {file} {more} --yes"),
                lambda scene: scene.stage.made.append(ref("v1", "Namespace", scene.stage.name("later"))),
            ),
            "or correct the target's metadata.namespace": then(lambda scene: to_later(scene, scene.a), APPLY),
        },
    ),
    "plan of a file without a namespace": Row(
        None,
        file_without_namespace,
        {
            "an administrator must apply the output of `copyhold rbac ": then(
                apply_rbac, lambda scene: scene.edit(resources=[WITH_SECRET])
            )
        },
        kinds=(LOCAL,),
        hear=plan_in_a,
    ),
    "rbac without a cluster": row(
        "rbac {file}", write, {"after an edit, add --context, which names the obsolete roles": grant("{file} " + CLUSTER)}
    ),
    "rbac without the Tenant": row(
        "rbac {file}",
        then(write, write_world),
        {
            "add the Tenant and its Namespaces with -f": grant("{file} {more}"),
            "so add the Tenant and its Namespaces with -f, or use --context": grant("{file} " + CLUSTER),
        },
        (LOCAL,),
    ),
    "rbac with a tenant's ServiceAccount": row(
        "rbac {file} " + CLUSTER,
        lambda scene: write(scene, parent(scene, account=scene.a)),
        {
            "and run `copyhold apply`, which creates one in": then(
                lambda scene: write(scene, parent(scene, serviceAccount={"name": scene.a})), APPLY
            )
        },
    ),
    "rbac for a missing namespace": row(
        "rbac {file} --scope namespace",
        lambda scene: write(scene, parent(scene, only_a(scene, X), account=ACCOUNTS_NAMESPACE)),
        {"or omit --scope namespace": then(omit_scope, APPLY)},
    ),
    "rbac for a copied binding": row(
        "rbac {file}",
        copied_binding,
        {
            "a copied RoleBinding is unknown: add it with -f": grant("{file} {more}"),
            "a copied RoleBinding is unknown: add it with -f, or use --context": grant("{file} " + CLUSTER),
        },
    ),
    "rbac for a computed role": row(
        "rbac {file}",
        computed_role,
        {"list the roles that it may name in metadata.annotations": then(list_role, grant("{file}"))},
    ),
    "rbac for a computed kind": row(
        "rbac {file}",
        lambda scene: write(scene, parent(scene, group(X | {"kind": "{{ 'ConfigMap' }}"}))),
        {
            "write them literally": then(write, grant("{file}")),
            "apply the parent and run this command with --context": apply_and_read_status,
        },
    ),
    "rbac for a misspelt kind": row(
        "rbac {file}",
        lambda scene: write(scene, parent(scene, group(X | {"kind": "ConfigMop"}))),
        {"check its spelling, and add its CRD with -f or use --context": then(write, grant("{file}"))},
    ),
}
