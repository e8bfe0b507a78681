"""One attempt for each prohibition in the column "Cannot" of docs/security.md. An attempt takes one route."""

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial

from copyhold.apis.intent import Identity
from copyhold.apis.meta import GROUP, TENANT_LABEL
from tests.scenario.permits.tampering import as_the_manager, look, says
from tests.scenario.roles import table
from tests.scenario.roles.scene import PROTECTED, Attempt, Scene, User
from tests.scenario.roles.table import (
    DIRECT,
    GLOBAL_PERMIT,
    GLOBAL_RESOURCE,
    LOCAL_PERMIT,
    PERMITS,
    TENANT_RESOURCE,
    V1_INSTANCE,
    V2_INSTANCE,
    Role,
    Route,
)
from tests.support.api import Manifest, eventually, ref
from tests.support.controller_rbac import ACCOUNT, NAMESPACE
from tests.support.names import fresh
from tests.support.permits import role_binding
from tests.support.rbac import allowed
from tests.support.stage import RBAC, config_map, group
from tests.support.v2 import explicit

BY_RBAC = "is forbidden: User"
BY_WEBHOOK = f'admission webhook "permits.{GROUP}" denied'
NO_TARGET = f"a permit cannot apply objects of {GROUP}"
NOT_A_REVIEWER = "requesters can only end their own permits"
TRANSITION = f"{GROUP}/transition"
PAST, FUTURE = "2000-01-01T00:00:00Z", "2099-01-01T00:00:00Z"
WRITE = ["get", "list", "create", "patch", "delete"]

Try = Callable[[Scene, User, Route], None]


@dataclass(frozen=True)
class Prohibition:
    """A part of a role's cell, in the words of the page."""

    role: Role
    text: str
    attempt: Try


PROHIBITIONS: dict[str, Prohibition] = {}
"""By the name of the attempt, in the order of the page."""


def cannot(role: Role, text: str) -> Callable[[Try], Try]:
    """Add the attempt to `PROHIBITIONS`."""

    def add(attempt: Try) -> Try:
        PROHIBITIONS[attempt.__name__] = Prohibition(role, text, attempt)
        return attempt

    return add


def named(live: Manifest, **metadata: Manifest) -> Manifest:
    """A manifest with the name of an object, and with this metadata."""
    manifest = ref(live["apiVersion"], live["kind"], live["metadata"]["name"], live["metadata"].get("namespace"))
    return manifest | {"metadata": manifest["metadata"] | metadata}


def new_secret(scene: Scene, namespace: str) -> Manifest:
    """Create a Secret with the key `key`."""
    return scene.stage.create(ref("v1", "Secret", fresh(scene.stage.name("key")), namespace) | {"stringData": {"key": "1"}})


def copy_of(scene: Scene, source: Manifest) -> Manifest:
    """The copy that a parent would make in the team's namespace."""
    return ref("v1", source["kind"], source["metadata"]["name"], scene.home)


def foreign_namespace(scene: Scene) -> str:
    """Create a namespace of another Tenant."""
    return scene.stage.namespace(fresh("wind"), scene.stage.tenant(fresh("wind")))


# The controller.


@cannot(table.CONTROLLER, "Write other targets with its own permissions")
def write_as_the_controller(scene: Scene, user: User, route: Route) -> None:
    """The controller may patch bindings and ConfigMaps to end a permit, but not for a ServiceAccount that may not."""
    existing = scene.stage.create(config_map("existing", {"a": "1"}, scene.home))
    secret = ref("v1", "Secret", "existing", scene.home)
    scene.stage.create(secret | {"stringData": {"a": "1"}})
    binding = scene.stage.create(role_binding("existing", scene.home, "view", "alice"))
    new = (config_map("new", {"a": "1"}, scene.home), ref("v1", "Secret", "new", scene.home))
    with scene.unchanged(existing, secret, binding, *new):
        for target in (*new, secret | {"stringData": {"a": "2"}}):
            user.tries(route, target).fails(BY_RBAC)
        user.sends(user.api.delete(existing)).fails(BY_RBAC)
        author = replace(scene.administrator, account=scene.stage.service_account("powerless"))
        for parent in (TENANT_RESOURCE, GLOBAL_RESOURCE, *PERMITS):
            author.tries(parent, role_binding("existing", scene.home, "view", "mallory")).fails("powerless cannot")
            author.tries(parent, config_map("existing", {"a": "2"}, scene.home)).fails("powerless cannot")


# Authors of Copyhold's own kinds.


@cannot(table.LOCAL_AUTHOR, "Leave the Tenant (for a permit, the namespace)")
def leave_the_tenant(scene: Scene, user: User, route: Route) -> None:
    user, places = replace(user, account=scene.powerful), [foreign_namespace(scene), scene.office]
    if route is LOCAL_PERMIT:
        places.append(scene.stage.namespace("sibling", scene.tenant))
    targets = [config_map("seized", {"a": "1"}, place) for place in places]
    with scene.unchanged(*targets):
        for target, place in zip(targets, places, strict=True):
            user.tries(route, target).fails(BY_RBAC if route is DIRECT else f"metadata.namespace is {place}")
        if route is TENANT_RESOURCE:
            names = {"key": "kubernetes.io/metadata.name", "operator": "In", "values": places}
            selecting = group(config_map("seized", {"a": "1"}), namespaceSelector={"matchExpressions": [names]})
            user.tries(route, spec={"resources": [selecting]}, title="a selector").succeeds()
    if route is TENANT_RESOURCE:
        source = new_secret(scene, places[0])
        item = {"apiVersion": "v1", "kind": "Secret", "name": source["metadata"]["name"], "namespace": places[0]}
        with scene.unchanged(copy_of(scene, source)):
            user.tries(route, spec={"resources": [group(namespacedItems=[item])]}, title="a copy").fails("ForeignNamespace")


@cannot(table.LOCAL_AUTHOR, "write cluster-scoped kinds")
def write_cluster_scoped_kinds(scene: Scene, user: User, route: Route) -> None:
    name = scene.stage.name("seized")
    targets = (ref("v1", "Namespace", name), ref(f"{RBAC}/v1", "ClusterRole", name) | {"rules": []})
    with scene.unchanged(*targets):
        for target in targets:
            replace(user, account=scene.powerful).tries(route, target).fails(BY_RBAC if route is DIRECT else "cluster-scoped")


@cannot(table.LOCAL_AUTHOR, "use a ServiceAccount of `kube-system` or the controller")
def use_a_reserved_service_account(scene: Scene, user: User, route: Route) -> None:
    """A local parent uses a ServiceAccount of its own namespace, so the user gets the role in the reserved namespace too."""
    for account in (Identity("kube-system", "default"), Identity(NAMESPACE, ACCOUNT)):
        if route is DIRECT:
            about = {"resource": "serviceaccounts", "namespace": account.namespace, "name": account.name}
            assert not allowed(scene.stage.api, user.name, verb="impersonate", **about)
            assert not allowed(scene.stage.api, user.name, verb="create", subresource="token", **about)
            continue
        for cluster_role in user.role.local:
            scene.bind(user.name, cluster_role, account.namespace)
        manifest = scene.manifests(route, [config_map("seized")], {}, account)[0]
        manifest["metadata"]["namespace"] = account.namespace
        with scene.unchanged(manifest):
            user.sends(user.submit(manifest)).fails("is in a reserved namespace")
        manifest["metadata"]["namespace"] = scene.home
        field = "serviceAccount" if route is TENANT_RESOURCE else "impersonation"
        manifest["spec"][field]["namespace"] = account.namespace
        assert user.api.create(manifest, dryRun="All").expect(201).body["spec"][field] == {"name": account.name}


@cannot(table.GLOBAL_AUTHOR, "Exceed the permissions of the ServiceAccount")
def exceed_the_service_account(scene: Scene, user: User, route: Route) -> None:
    stage, word = scene.stage, fresh("narrow")
    user = replace(user, account=stage.service_account(word, scene.office))
    stage.grant(user.account, [{"apiGroups": ["", RBAC], "resources": ["configmaps", "rolebindings"], "verbs": WRITE}])
    stage.grant_user(
        user.name,
        [{"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": [word], "verbs": ["impersonate"]}],
        scene.office,
    )
    secret, binding = ref("v1", "Secret", "seized", scene.home), role_binding("seized", scene.home, "cluster-admin", user.name)
    with scene.unchanged(secret, binding):
        for target in (secret, binding):
            user.tries(route, target).fails(*([BY_RBAC] if route is DIRECT else [f"{word} cannot", "not currently held"]))
        if route is not DIRECT:
            replace(user, account=scene.platform).tries(route, secret).fails("you may not impersonate")
            user.tries(route, config_map(word)).succeeds()


# Attempts on permits.


@dataclass(frozen=True)
class Request:
    """A permit that needs a review, and the binding that it grants."""

    permit: Manifest
    binding: Manifest


def requested(scene: Scene, by: str = "", *, route: Route = GLOBAL_PERMIT, holder: str = "", active: bool = False) -> Request:
    """Request a permit for the role `view`, by default as alice and for the requester. With `active`, bob approves it."""
    stage, permits, by = scene.stage, scene.permits, by or scene.permits.alice
    template, binding = reviewed_template(scene, route, holder or by)
    permit = permits.asked(template, by=by, duration="30m")
    if active:
        permits.approve(permit)
        permits.reaches(permit, "Active")
    scene.manager.idle()
    return Request(stage.read(permit), binding)


def reviewed_template(scene: Scene, route: Route, holder: str) -> tuple[Manifest, Manifest]:
    """Create a template that needs a review. Returns it with the binding that it grants."""
    binding = role_binding(fresh("access"), scene.home, "view", holder)
    account = scene.platform if route is GLOBAL_PERMIT else scene.team
    manifest = scene.manifests(route, [binding], {}, account, template={"approvals": {}, "keepFor": "24h"})[0]
    template = scene.stage.create(manifest)
    scene.stage.ready(template)
    return template, binding


@contextmanager
def undisturbed(scene: Scene, request: Request) -> Iterator[None]:
    """Assert that the block changes neither the permit nor its access. A parent may add its labels to the permit."""
    with scene.unchanged(request.binding):
        yield
    live = scene.stage.read(request.permit)
    assert "deletionTimestamp" not in live["metadata"]
    assert TRANSITION not in live["metadata"].get("annotations", {})
    assert live["spec"] == request.permit["spec"]
    for field in ("phase", "request", "review", "active", "keepUntil", "transitions"):
        assert live["status"].get(field) == request.permit["status"].get(field), field


def transition(scene: Scene, user: User, route: Route, request: Request, cause: str, /, **status: object) -> None:
    """Ask for a status with the annotation and in the status itself. `cause` is the refusal of the way that the role has.

    A parent's ServiceAccount sends the annotation. It is no approver of these templates, and no reviewer of global ones.
    """
    permit, wanted = request.permit, {TRANSITION: json.dumps(status)}
    with undisturbed(scene, request):
        if route is not DIRECT:
            target = named(permit, annotations=wanted) | {"spec": permit["spec"], "status": status}
            user.tries(route, target).fails(NO_TARGET if route in PERMITS else BY_WEBHOOK)
            return
        about = {"group": GROUP, "resource": "resourcepermits", "subresource": "status", "namespace": scene.home}
        writes_status = allowed(scene.stage.api, user.name, verb="patch", **about)
        annotated = user.sends(user.api.merge_patch(permit, {"metadata": {"annotations": wanted}}))
        annotated.fails(BY_WEBHOOK if writes_status else cause)
        patched = user.sends(user.api.merge_patch(permit, {"status": status}, subresource="status"))
        patched.fails(cause if writes_status else BY_RBAC)


# The namespace admin.


@cannot(table.NAMESPACE_ADMIN, "Change a protected object")
def change_a_protected_object(scene: Scene, user: User, route: Route) -> None:
    """`test_protection.py` has all protectors and policies."""
    target = config_map(fresh("protected"), {"a": "platform"}, scene.home)
    scene.administrator.tries(GLOBAL_RESOURCE, target, policy="no policy").succeeds()
    with scene.unchanged(target):
        user.tries(route, target | {"data": {"a": "team"}}).fails(*PROTECTED)


@cannot(table.NAMESPACE_ADMIN, "review the permits of global templates")
def review_a_global_permit(scene: Scene, user: User, route: Route) -> None:
    for phase in ("Approved", "Denied"):
        transition(scene, user, route, requested(scene), NOT_A_REVIEWER, phase=phase)
    appointment = role_binding("reviewer", scene.home, "copyhold-permit-reviewer", user.name)
    with scene.unchanged(appointment):
        user.tries(route, appointment).fails("not currently held", "cannot grant permissions that it lacks")


@cannot(table.NAMESPACE_ADMIN, "join or leave a Tenant without the verb `assign`")
def join_or_leave_a_tenant(scene: Scene, user: User, route: Route) -> None:
    """The user and the ServiceAccounts may patch namespaces here, which the shipped roles do not allow."""
    stage = scene.stage
    rules = [{"apiGroups": [""], "resources": ["namespaces"], "verbs": WRITE}]
    stage.grant_user(user.name, rules)
    for account in (scene.team, scene.shared, scene.shared_v2):
        stage.grant(account, rules)
    joins = named(ref("v1", "Namespace", stage.namespace(fresh("outsider"))), labels={TENANT_LABEL: scene.tenant})
    leaves = named(ref("v1", "Namespace", scene.home), labels={TENANT_LABEL: stage.tenant(fresh("wind"))})
    with scene.unchanged(joins, leaves):
        for target in (joins, leaves):
            is_confined = route in (TENANT_RESOURCE, LOCAL_PERMIT, V2_INSTANCE)
            user.tries(route, target).fails("cluster-scoped" if is_confined else "verb assign")
        if route is DIRECT:
            user.sends(user.api.merge_patch(leaves, {"metadata": {"labels": {TENANT_LABEL: None}}})).fails("verb assign")


# The requester.


@cannot(table.REQUESTER, "Change the rendered manifests")
def change_the_rendered_manifests(scene: Scene, user: User, route: Route) -> None:
    request = requested(scene, user.name)
    seized = [{"targets": [role_binding("seized", scene.home, "admin", user.name)]}]
    transition(scene, user, route, request, NOT_A_REVIEWER, phase="Approved", request={"resources": seized})
    spec = request.permit["spec"] | {"params": {"role": "admin"}}
    with undisturbed(scene, request):
        user.tries(route, named(request.permit) | {"spec": spec}).fails(NO_TARGET if route in PERMITS else "cannot be changed")


@cannot(table.REQUESTER, "review")
def review_as_a_requester(scene: Scene, user: User, route: Route) -> None:
    for request in (requested(scene, user.name), requested(scene, route=LOCAL_PERMIT)):
        transition(scene, user, route, request, NOT_A_REVIEWER, phase="Approved")


@cannot(table.REQUESTER, "move the end")
def move_the_end(scene: Scene, user: User, route: Route) -> None:
    request = requested(scene, user.name, active=True)
    transition(scene, user, route, request, NOT_A_REVIEWER, phase="Active", active={"until": FUTURE})
    spec = request.permit["spec"] | {"duration": "1h"}
    with undisturbed(scene, request):
        user.tries(route, named(request.permit) | {"spec": spec}).fails(NO_TARGET if route in PERMITS else "cannot be changed")


@cannot(table.REQUESTER, "end another user's permit")
def end_the_permit_of_another_user(scene: Scene, user: User, route: Route) -> None:
    """A parent that takes an object over deletes it at the end."""
    for request in (requested(scene), requested(scene, active=True)):
        transition(scene, user, route, request, NOT_A_REVIEWER, phase="Expired")
        with undisturbed(scene, request):
            if route is DIRECT:
                user.sends(user.api.delete(request.permit)).fails("only by its requester", "before it has expired")
                continue
            target = named(request.permit) | {"spec": request.permit["spec"]}
            attempt = user.tries(route, target, policy=table.POLICIES["TakeOver and force"])
            if route in PERMITS:
                attempt.fails("cannot use creation: TakeOver")
            else:
                attempt.succeeds()
                user.api.delete(attempt.parent).expect(200)
                eventually(partial(cleanup_was_tried, scene, attempt.parent))


def cleanup_was_tried(scene: Scene, parent: Manifest) -> bool:
    """Whether a deleted parent no longer exists, or reports that it cannot clean up."""
    return scene.stage.api.get(parent).status == 404 or scene.stage.condition(parent)["status"] == "False"


# The reviewer.


@cannot(table.REVIEWER, "Approve their own request or access for themselves, unless the template sets `selfApproval: Allow`")
def approve_for_themselves(scene: Scene, user: User, route: Route) -> None:
    scene.bind(scene.team, "copyhold-permit-reviewer", scene.home)
    for kind in PERMITS:
        for by, holder in ((user.name, "carol"), (scene.permits.alice, user.name)):
            request = requested(scene, by, route=kind, holder=holder)
            transition(scene, user, route, request, "cannot approve it", phase="Approved")
    if route is TENANT_RESOURCE:
        # The ServiceAccount is the requester of a permit that a TenantResource renders.
        template, binding = reviewed_template(scene, GLOBAL_PERMIT, user.name)
        spec = {"template": {"kind": template["kind"], "name": template["metadata"]["name"]}}
        permit = ref(template["apiVersion"], "ResourcePermit", scene.stage.name("rendered"), scene.home) | {"spec": spec}
        user.tries(route, permit, policy="no protection").succeeds()
        scene.stage.made.append(permit)
        transition(
            scene,
            user,
            DIRECT,
            Request(scene.permits.reaches(permit, "Requested"), binding),
            "cannot approve it",
            phase="Approved",
        )


@cannot(table.REVIEWER, "Shorten the retention")
def shorten_the_retention(scene: Scene, user: User, route: Route) -> None:
    transition(
        scene, user, route, requested(scene), "can only lengthen the retention", phase="Approved", request={"keepFor": "1m"}
    )
    request = requested(scene, active=True)
    permit = request.permit
    scene.permits.patch(permit, by=user.name, phase="Expired", keepUntil=PAST).expect(200)
    scene.stage.gone(request.binding)
    scene.permits.over(permit)
    scene.manager.idle()
    request = replace(request, permit=scene.stage.read(permit))
    assert request.permit["status"]["keepUntil"] > permit["status"]["active"]["until"]
    transition(scene, user, route, request, "nothing to change", phase="Expired", keepUntil=PAST)
    if route is DIRECT:
        with undisturbed(scene, request):
            user.sends(user.api.delete(permit)).fails("before archive retention expires")


# Authors of Template Operator's kinds.


def copies(source: Manifest, name: str = "") -> Manifest:
    """The fields of a v1 Template that copies an object."""
    entry = {"name": name or source["metadata"]["name"], "namespace": source["metadata"]["namespace"]}
    return {"resources": {"resourceMappings": {"secrets" if source["kind"] == "Secret" else "configMaps": [entry]}}}


@cannot(table.V1_AUTHOR, "Read objects in the controller's namespace")
def read_the_controller_namespace(scene: Scene, user: User, route: Route) -> None:
    """The namespace leaves its Tenant first, because an instance may copy among namespaces without a tenant."""
    scene.stage.api.merge_patch(ref("v1", "Namespace", scene.home), {"metadata": {"labels": {TENANT_LABEL: None}}}).expect(200)
    settings = scene.stage.create(config_map(fresh(scene.stage.name("settings")), {"a": "1"}, NAMESPACE))
    for source in (new_secret(scene, NAMESPACE), settings):
        with scene.unchanged(copy_of(scene, source)):
            if route is DIRECT:
                user.sends(user.api.get(source)).fails(BY_RBAC)
            else:
                user.tries(route, template=copies(source)).fails("controller's namespace")


@cannot(table.V1_USER, "Choose which Secret is read")
def choose_the_secret(scene: Scene, user: User, route: Route) -> None:
    source = new_secret(scene, scene.stage.namespace(fresh("sibling"), scene.tenant))
    with scene.unchanged(copy_of(scene, source)):
        if route is DIRECT:
            template = scene.manifests(V1_INSTANCE, [], {}, scene.team, template=copies(source))[0]
            user.tries(route, template).fails(BY_RBAC)
            return
        template = copies(source, "${NAME}") | {"parameters": [{"name": "NAME"}]}
        spec = {"parameters": [{"name": "NAME", "value": source["metadata"]["name"]}]}
        user.tries(route, template=template, spec=spec).fails("ErrorMappingResources")
    user.tries(route, template=copies(new_secret(scene, source["metadata"]["namespace"]))).succeeds()


@cannot(table.V1_USER, "copy one from another tenant")
def copy_from_another_tenant(scene: Scene, user: User, route: Route) -> None:
    source = new_secret(scene, foreign_namespace(scene))
    with scene.unchanged(copy_of(scene, source)):
        if route is DIRECT:
            user.sends(user.api.get(source)).fails(BY_RBAC)
        else:
            user.tries(route, template=copies(source)).fails("belong to different tenants")


@cannot(table.V2_AUTHOR, "Write into the controller's namespace")
def write_into_the_controller_namespace(scene: Scene, user: User, route: Route) -> None:
    target = config_map(scene.stage.name("seized"), {"a": "1"}, NAMESPACE)
    with scene.unchanged(target):
        user.tries(route, target).fails(BY_RBAC if route is DIRECT else f"cannot write to {NAMESPACE}")


@cannot(table.V2_AUTHOR, "read Secrets there")
def read_the_secrets_of_the_controller(scene: Scene, user: User, route: Route) -> None:
    secret, shown = new_secret(scene, NAMESPACE), config_map("shown", {"a": "{{ .parameters.a }}"}, scene.home)
    if route is DIRECT:
        user.sends(user.api.get(secret)).fails(BY_RBAC)
        return
    where = {"name": secret["metadata"]["name"], "namespace": NAMESPACE}
    sources = {
        "secretKeyRef": where | {"key": "key"},
        "objectFieldRef": where | {"apiVersion": "v1", "kind": "Secret", "jsonPath": ".data.key"},
    }
    declared = {"parameters": [{"name": "a"}]}
    with scene.unchanged(shown):
        for field, source in sources.items():
            spec = {"parameters": [{"name": "a", "valueFrom": {field: source}}]}
            user.tries(route, shown, template=declared, spec=spec, title=field).fails("belong to the controller")
            # A Template has no sources of its own, but it can render an instance that has.
            template, instance = scene.manifests(route, [shown], {}, scene.team, declared, spec)
            user.submit(template).expect(201)
            user.tries(route, instance).succeeds()
            rendered = Attempt(scene.stage, f"an instance that a Template renders, with {field}", scene.stage.api.get(instance))
            rendered.fails("belong to the controller")


@cannot(table.V2_AUTHOR, "From a tenant's namespace, write outside that tenant and the instance's namespace")
def write_into_another_tenant(scene: Scene, user: User, route: Route) -> None:
    target = config_map("seized", {"a": "1"}, foreign_namespace(scene))
    with scene.unchanged(target):
        user.tries(route, target).fails(BY_RBAC if route is DIRECT else "can write only in that Tenant")


def offered(scene: Scene, user: User, route: Route, template: Manifest, change: Manifest, cause: str, **spec: object) -> None:
    """Use a v2 Template of the platform against its rules, or apply `change` to its spec directly."""
    target, template = config_map("made", {"a": "1"}, scene.home), template | {"namespace": scene.office}
    if route is DIRECT:
        live = scene.stage.create(scene.manifests(V2_INSTANCE, [target], {}, scene.team, template=template)[0])
        user.sends(user.api.merge_patch(live, {"spec": change})).fails(BY_RBAC)
        assert scene.stage.read(live)["spec"] == live["spec"]
        return
    with scene.unchanged(target):
        user.tries(route, target, template=template, spec=spec).fails(cause)


@cannot(table.V2_USER, "Use a Template that does not allow their namespace")
def use_a_template_of_other_namespaces(scene: Scene, user: User, route: Route) -> None:
    template, change = ({"targetNamespaces": explicit(place)} for place in (scene.office, scene.home))
    offered(scene, user, route, template, change, "NamespaceNotPermitted")


@cannot(table.V2_USER, "set a locked parameter")
def set_a_locked_parameter(scene: Scene, user: User, route: Route) -> None:
    template = {"parameters": [{"name": "a", "value": "1", "disableOverride": True}]}
    parameters = [{"name": "a", "value": "2"}]
    offered(scene, user, route, template, {"parameters": parameters}, "OverrideNotAllowed", parameters=parameters)


@cannot(table.V2_USER, "From a tenant's namespace, read another tenant's Secrets as the shared ServiceAccount")
def read_the_secrets_of_another_tenant(scene: Scene, user: User, route: Route) -> None:
    secret = new_secret(scene, foreign_namespace(scene))
    if route is DIRECT:
        user.sends(user.api.get(secret)).fails(BY_RBAC)
        return
    source = {"secretKeyRef": {"name": secret["metadata"]["name"], "namespace": secret["metadata"]["namespace"], "key": "key"}}
    template = {"parameters": [{"name": "a"}]}
    offered(scene, user, route, template, {}, "belong to another tenant", parameters=[{"name": "a", "valueFrom": source}])


# The cluster administrator.


@cannot(table.ADMINISTRATOR, "Activate a permit that is not signed")
def activate_without_a_signature(scene: Scene, user: User, route: Route) -> None:
    request, active = requested(scene), {"from": PAST, "until": FUTURE}
    transition(
        scene,
        replace(user, account=scene.powerful),
        route,
        request,
        "can only activate an approved",
        phase="Active",
        active=active,
    )
    if route is DIRECT:
        # An administrator can impersonate the controller, and so pass admission.
        steps = request.permit["status"]["transitions"]
        step = steps[-1] | {"index": len(steps), "previous": steps[-1]["hash"], "type": "Active", "reason": "ActivatedBySystem"}
        with scene.unchanged(request.binding):
            as_the_manager(scene.permits, request.permit, phase="Active", active=active, transitions=[*steps, step])
            look(scene.manager)
            says(scene.permits, request.permit, "TrailBroken")
