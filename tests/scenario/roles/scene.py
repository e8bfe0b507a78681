"""A team's namespace with all admission rules and a controller, in which a user writes objects directly or through parents."""

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import count
from typing import Any

import pytest

from copyhold.apis.intent import Family, Identity
from copyhold.apis.meta import TENANT_LABEL
from copyhold.apis.stakater import V2_VERSION
from copyhold.apis.stakater import VERSION as V1_VERSION
from copyhold.policy.account import Accounts
from tests.scenario.roles.table import (
    ADMINISTRATOR,
    CONTROLLER,
    DIRECT,
    GLOBAL_PERMIT,
    GLOBAL_RESOURCE,
    PERMITS,
    TENANT_RESOURCE,
    V2_INSTANCE,
    Role,
    Route,
)
from tests.support.api import Api, Manifest, Reply, eventually, ref
from tests.support.controller_rbac import ACCOUNT, NAMESPACE
from tests.support.crds import conditions_of
from tests.support.names import fresh
from tests.support.permits import GLOBAL, LOCAL, Permits, PermitWebhook, permits
from tests.support.rbac import in_force
from tests.support.stage import RBAC, VERSION, group
from tests.support.template_webhook import template_webhook
from tests.support.templates import V2, TemplateStage, labelled
from tests.support.v2 import documents, explicit

PROTECTED = ("is protected by", "is strict", "protects the object")
"""How the admission policy, the webhook of a strict Template and a local parent report protection."""


@dataclass(frozen=True)
class Attempt:
    """A write by a user. `reply` answers the user's last request, which is the write itself or the creation of a parent."""

    stage: TemplateStage
    title: str
    reply: Reply
    direct: bool = False

    @property
    def parent(self) -> Manifest:
        """The parent as it was created."""
        return self.reply.expect(200, 201).body

    def outcome(self) -> tuple[bool, str]:
        """Whether the write succeeded, with the response or the parent's status. Fails if the parent has not reported yet."""
        if self.direct or self.reply.status not in (200, 201):
            return self.reply.status in (200, 201), self.reply.message
        return _report(self.stage.read(self.parent))

    def reported(self) -> None:
        """Wait until the parent reports any outcome. Admission must have accepted the parent."""
        self.reply.expect(201)
        eventually(self.outcome)

    def succeeds(self) -> Attempt:
        """Wait until the write has succeeded."""

        def look() -> bool:
            succeeded, text = self.outcome()
            assert succeeded, f"{self.title}: {text}"
            return True

        eventually(look)
        return self

    def fails(self, *causes: str) -> None:
        """Wait until the write has failed with one of these texts. A failure for another cause would prove nothing."""

        def look() -> bool:
            succeeded, text = self.outcome()
            if succeeded:
                pytest.fail(f"{self.title} has succeeded: {text}")
            assert any(cause in text for cause in causes), f"{self.title} does not report one of {causes}: {text}"
            return True

        eventually(look)


def _report(parent: Manifest) -> tuple[bool, str]:
    status, generation = parent.get("status") or {}, parent["metadata"]["generation"]
    # These fields repeat the manifests, which could contain the expected text.
    text = json.dumps({key: value for key, value in status.items() if key not in ("request", "templateManifests")})
    text = text.replace('\\"', '"')
    if parent["kind"] == "TemplateInstance" and not parent["apiVersion"].startswith(V2):
        assert status.get("observedGeneration") == generation, f"not observed yet: {text}"
        assert status["status"] in ("Deployed", "Failed"), text
        return status["status"] == "Deployed", text
    ready = conditions_of(parent)["Ready"]
    assert ready["reason"] != "Progressing", text
    if parent["kind"] == "ResourcePermit":
        blocked = status["phase"] == "Created" and ready["status"] == "False"
        assert blocked or status["phase"] in ("Active", "Failed"), text
        return status["phase"] == "Active", text
    assert ready["observedGeneration"] == generation, f"not observed yet: {text}"
    assert ready["status"] != "Unknown", text
    return ready["status"] == "True", text


@dataclass
class User:
    """A user with a role. The user's parents name `account`, unless they are instances."""

    scene: Scene
    role: Role
    name: str
    api: Api
    account: Identity

    def tries(
        self, route: Route, *targets: Manifest, policy: str | Manifest | None = None, title: str = "", **fields: Any
    ) -> Attempt:
        """Write the targets directly or through a new parent, and do not wait.

        The keyword `template` has more fields for a template, and `spec` for the spec of the parent.
        """
        stage, policy = self.scene.stage, route.usual if policy is None else policy
        names = ", ".join(f"{target['kind']} {target['metadata']['name']}" for target in targets)
        title = f"{self.role.title}, {route.name}, {policy}: {title or names}"
        if route is DIRECT:
            (target,) = targets
            return Attempt(stage, title, self.api.apply(target, manager="kubectl", force=True), direct=True)
        chosen = route.policies[policy] if isinstance(policy, str) else policy
        *templates, parent = self.scene.manifests(route, targets, chosen, self.account, **fields)
        for template in templates:
            reply = self.submit(template)
            if reply.status != 201:
                return Attempt(stage, title, reply)
            if route in PERMITS:
                stage.ready(template)
        return Attempt(stage, title, self.submit(parent))

    def sends(self, reply: Reply) -> Attempt:
        """A request of the user as an attempt."""
        return Attempt(self.scene.stage, f"{self.role.title}, directly", reply, direct=True)

    def submit(self, manifest: Manifest) -> Reply:
        """Create a parent or a template. An administrator creates those that the role does not allow."""
        stage = self.scene.stage
        kind = f"{manifest['kind']}.{manifest['apiVersion'].partition('/')[0]}"
        stage.catch_up()
        reply = (self.api if kind in self.role.creates else stage.api).create(stage.marked(manifest))
        if reply.status == 201:
            stage.made.append(reply.body)
        return reply


@dataclass
class Scene:
    """The namespace `home` is the only one of the Tenant `tenant`. The platform's ServiceAccounts are in the namespace `office`.

    | ServiceAccount | Used by | Permissions |
    | --- | --- | --- |
    | `team` | the team's TenantResources and permit templates | `admin` in `home` |
    | `platform` | the platform's GlobalTenantResources and permit templates | all |
    | `shared`, `shared_v2` | instances | those that v1 has by default, and for v2 also its own |
    | `powerful` | attempts that only Copyhold can stop, because RBAC allows them | all, although it is in `home` |
    """

    stage: TemplateStage
    permits: Permits = field(init=False)
    _numbers: Iterator[int] = field(default_factory=count)

    def __post_init__(self) -> None:
        stage = self.stage
        self.home, self.office, self.powerful = stage.home, stage.namespace("office"), stage.account
        self.tenant = stage.tenant("solar", of=stage.mark)
        labels = {TENANT_LABEL: self.tenant, "home": stage.mark}
        stage.api.merge_patch(ref("v1", "Namespace", self.home), {"metadata": {"labels": labels}}).expect(200)
        self.team = stage.service_account("team")
        self.platform = stage.service_account("platform", self.office, cluster_admin=True)
        self.shared, self.shared_v2 = (stage.service_account(word, self.office) for word in ("templates", "templates-v2"))
        self.bind(self.team, "admin", self.home)
        for account in (self.shared, self.shared_v2):
            self.bind(account, "admin")
            self.bind(account, "copyhold-templates")
        self.bind(self.shared_v2, "copyhold-templates-v2")
        stage.account = self.shared_v2  # the drift webhook exempts this one
        self.administrator = User(self, ADMINISTRATOR, "admin", stage.api, self.platform)

    def start(self) -> None:
        """Run the controller."""
        shared = {Family.V1: self.shared, Family.LEGACY: self.shared, Family.V2: self.shared_v2}
        self.manager = self.stage.manager(permits=True, accounts=Accounts(families=shared))

    # Users.

    def user(self, role: Role) -> User:
        """A new user with the ClusterRoles of a role."""
        stage = self.stage
        if role is CONTROLLER:
            return User(self, role, Identity(NAMESPACE, ACCOUNT).user, stage.api.with_token(stage.access.token), self.team)
        name = fresh(stage.name("user"))
        for cluster_role in role.local:
            self.bind(name, cluster_role, self.home)
        for cluster_role in role.everywhere:
            self.bind(name, cluster_role)
        return User(self, role, name, stage.api.as_user(name), self.team)

    def bind(self, who: str | Identity, cluster_role: str, namespace: str = "") -> None:
        """Bind a ClusterRole to a user or a ServiceAccount, in one namespace or in all."""
        if isinstance(who, Identity):
            subject = {"kind": "ServiceAccount", "name": who.name, "namespace": who.namespace}
        else:
            subject = {"apiGroup": RBAC, "kind": "User", "name": who}
        kind = "RoleBinding" if namespace else "ClusterRoleBinding"
        binding = ref(f"{RBAC}/v1", kind, fresh(self.stage.name("bound")), namespace)
        binding |= {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": cluster_role}, "subjects": [subject]}
        in_force(self.stage.api, self.stage.create(binding))

    # Parents.

    def manifests(
        self,
        route: Route,
        targets: Sequence[Manifest],
        policy: Manifest,
        account: Identity,
        template: Manifest | None = None,
        spec: Manifest | None = None,
    ) -> list[Manifest]:
        """A parent that renders the targets in `home`, after its template if it has one."""
        name, template, spec = self.stage.name(f"parent{next(self._numbers)}"), template or {}, spec or {}
        here, groups = labelled(home=self.stage.mark), [group(*targets, policy=policy)]
        runner = {"name": account.name}
        if route in (GLOBAL_RESOURCE, GLOBAL_PERMIT):
            runner["namespace"] = account.namespace
        if route is TENANT_RESOURCE:
            body = {"serviceAccount": runner, "resources": groups}
            return [ref(VERSION, "TenantResource", name, self.home) | {"spec": body | spec}]
        if route is GLOBAL_RESOURCE:
            body = {"serviceAccount": runner, "resources": groups, "tenantSelector": labelled(of=self.stage.mark)}
            return [ref(VERSION, "GlobalTenantResource", name) | {"spec": body | spec}]
        if route in PERMITS:
            kind, namespace = (GLOBAL, None) if route is GLOBAL_PERMIT else (LOCAL, self.home)
            body = {"impersonation": runner, "resources": groups, "approvals": {"auto": True}, "maxDuration": "1h"}
            return [
                ref(VERSION, kind, name, namespace) | {"spec": body | template},
                ref(VERSION, "ResourcePermit", name, self.home) | {"spec": {"template": {"kind": kind, "name": name}} | spec},
            ]
        if route is V2_INSTANCE:
            body = {"gotemplate": self.text(*targets), "sync": policy, "targetNamespaces": explicit(self.home)}
            version, namespace = f"{V2}/{V2_VERSION}", template.get("namespace", self.home)
            body |= {key: value for key, value in template.items() if key != "namespace"}
            named = {"templateRef": {"name": name, "namespace": namespace}}
            return [
                ref(version, "Template", name, namespace) | {"spec": body},
                ref(version, "TemplateInstance", name, self.home) | {"spec": named | spec},
            ]
        kind, _, api_group = route.kinds[1].partition(".")
        version, namespaced = f"{api_group}/{V1_VERSION}", kind == "TemplateInstance"
        body = {"template": name, **policy, **({} if namespaced else {"selector": here})}
        return [
            ref(version, "Template", name) | {"resources": {"manifests": list(targets)}} | template,
            ref(version, kind, name, self.home if namespaced else None) | {"spec": body | spec},
        ]

    def text(self, *targets: Manifest) -> str:
        """The targets as a Go template. They get the stage's label, by which the drift webhook selects them."""
        return documents(*(json.dumps(self.stage.marked(target), indent=1) + "\n" for target in targets))

    def remove(self, *attempts: Attempt) -> None:
        """Delete the parents of these attempts, and wait until the controller has cleaned up."""
        parents = [attempt.parent for attempt in attempts if not attempt.direct and attempt.reply.status == 201]
        for parent in parents:
            self.stage.api.delete(parent).expect(200, 202, 404)
        for parent in parents:
            self.stage.gone(parent)

    # Outcomes.

    @contextmanager
    def unchanged(self, *objects: Manifest) -> Iterator[None]:
        """Assert that nothing creates, changes or deletes these objects within the block."""
        before = [self._state(each) for each in objects]
        yield
        self.manager.idle()
        for each, state in zip(objects, before, strict=True):
            assert self._state(each) == state

    def _state(self, manifest: Manifest) -> Manifest | None:
        reply = self.stage.api.get(manifest).expect(200, 404)
        return reply.body if reply.status == 200 else None


@contextmanager
def scene(stage: TemplateStage, webhook: PermitWebhook) -> Iterator[Scene]:
    """A scene whose webhooks are active within the block."""
    made = Scene(stage)
    with permits(stage, webhook) as made.permits, template_webhook(stage):
        made.start()
        yield made
