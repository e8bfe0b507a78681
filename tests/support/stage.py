"""A stage has the Tenants, namespaces, ServiceAccounts and controller of one test, on a server that all tests share."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from typing import Any

from copyhold.apis.intent import Identity
from copyhold.apis.kind import EVERY, parents
from copyhold.manager.render.helm.charts import Charts
from copyhold.policy.rbac.generated import is_generated
from copyhold.policy.settings import ControllerSettings
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, NotServed, Reply, eventually, ref
from tests.support.controller import RunningController, options
from tests.support.crds import established
from tests.support.least_roles import least_rules
from tests.support.names import fresh
from tests.support.rbac import in_force

GROUP = "copyhold.dev"
VERSION = f"{GROUP}/v1alpha1"
RBAC = "rbac.authorization.k8s.io"

PARENTS = frozenset(kind.kind for kind in parents(EVERY))

_NUDGES = count(700)
"""Unique periods for `nudge`, so that each call changes the spec."""


@dataclass
class Stage:
    """Every name contains `mark`, so that this test's controller reconciles only its own parents.

    `api` is the administrator's client. `account` is the parents' default ServiceAccount, which has all permissions.
    """

    api: Api
    access: Access
    mark: str = field(default_factory=lambda: fresh("t"))
    made: list[Manifest] = field(default_factory=list)
    managers: list[RunningController] = field(default_factory=list)
    stack: ExitStack = field(default_factory=ExitStack)
    unseen: list[Manifest] = field(default_factory=list)  # new Namespaces and Tenants that a controller may not have cached
    _granted: list[Manifest] | None = None  # after `use_generated_roles`
    _least: Sequence[Identity] = ()  # the ServiceAccounts with those rules

    def __post_init__(self) -> None:
        self.home = self.namespace("home")
        self.account = self.service_account("runner", cluster_admin=True)

    # Objects.

    def name(self, word: str) -> str:
        """A name that contains the mark."""
        return f"{word}-{self.mark}"

    def create(self, manifest: Manifest) -> Manifest:
        """Create an object that is deleted after the test, and return it as stored."""
        if manifest["kind"] in PARENTS:
            self.catch_up()
        body: Manifest = self.api.create(manifest).expect(201).body
        self.made.append(body)
        if body["kind"] in ("Namespace", "Tenant"):
            self.unseen.append(body)
        return body

    def catch_up(self) -> None:
        """Wait until the running controllers have processed the Namespaces and Tenants created so far.

        Watches of different kinds are not ordered. A parent that overtakes its namespace is Ready without the targets there.
        """

        def seen(manifest: Manifest) -> bool:
            if all(manager.has_cached(manifest) for manager in self.managers if manager.alive):
                return True
            reply = self.api.get(manifest)
            return reply.status == 404 or reply.body["metadata"]["uid"] != manifest["metadata"]["uid"]

        while self.unseen:
            eventually(partial(seen, self.unseen.pop()))

    def namespace(self, word: str, tenant: str = "", **labels: str) -> str:
        """Create a namespace, optionally of a Tenant, with its `default` ServiceAccount. Returns the name."""
        manifest = ref("v1", "Namespace", self.name(word))
        manifest["metadata"]["labels"] = {**({f"{GROUP}/tenant": tenant} if tenant else {}), **labels}
        name: str = self.create(manifest)["metadata"]["name"]
        self.service_account("default", name)
        return name

    def tenant(self, word: str = "solar", **labels: str) -> str:
        """Create a Tenant with the default selector, and return its name."""
        manifest = ref(VERSION, "Tenant", self.name(word)) | {"spec": {"owners": [{"kind": "User", "name": "alice"}]}}
        manifest["metadata"]["labels"] = labels
        name: str = self.create(manifest)["metadata"]["name"]
        return name

    def service_account(self, word: str, namespace: str = "", *, cluster_admin: bool = False) -> Identity:
        """Create a ServiceAccount, by default without permissions."""
        namespace = namespace or self.home
        self.api.create(ref("v1", "ServiceAccount", word, namespace)).expect(201, 409)
        identity = Identity(namespace, word)
        if cluster_admin:
            self.grant(identity, [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
        return identity

    def grant(self, identity: Identity, rules: list[dict[str, Any]], namespace: str = "") -> None:
        """Grant permissions to a ServiceAccount in one namespace or cluster-wide, and wait until they take effect."""
        self._bind({"kind": "ServiceAccount", "name": identity.name, "namespace": identity.namespace}, rules, namespace)

    def grant_user(self, user: str, rules: list[dict[str, Any]], namespace: str = "") -> None:
        """Grant permissions to a user in one namespace or cluster-wide, and wait until they take effect."""
        self._bind({"apiGroup": RBAC, "kind": "User", "name": user}, rules, namespace)

    def _bind(self, subject: Manifest, rules: list[dict[str, Any]], namespace: str) -> None:
        name = fresh(self.name("grant"))
        kinds = ("Role", "RoleBinding") if namespace else ("ClusterRole", "ClusterRoleBinding")
        self.create(ref(f"{RBAC}/v1", kinds[0], name, namespace or None) | {"rules": rules})
        binding = {"roleRef": {"apiGroup": RBAC, "kind": kinds[0], "name": name}, "subjects": [subject]}
        stored = self.create(ref(f"{RBAC}/v1", kinds[1], name, namespace or None) | binding)
        if self.access.programs is not None:  # the embedded authorizer reads the store, so it never lags
            in_force(self.api, stored)

    def use_generated_roles(self, *namespaces: str) -> None:
        """From now on, `account` has only the rules that `copyhold rbac` prints for the specs so far, in all namespaces.

        A ServiceAccount with the same name in each of `namespaces` has the same rules.
        """
        self._least = [self.service_account("least", namespace) for namespace in (self.home, *namespaces)]
        self.account = self._least[0]
        self._granted = []

    def grant_for(self, groups: Sequence[Manifest]) -> None:
        """Add the generated rules for these groups, if the stage uses such rules."""
        if self._granted is not None and (new := [rule for rule in least_rules(groups) if rule not in self._granted]):
            self._granted += new
            for account in self._least:
                self.grant(account, new)

    # Parents.

    def global_resource(self, word: str, *groups: Manifest, **spec: Any) -> Manifest:
        """Create a GlobalTenantResource, by default with the stage's ServiceAccount, and return it as stored."""
        self.grant_for(groups)
        account = {"name": self.account.name, "namespace": self.account.namespace}
        body = {"serviceAccount": account, "resources": list(groups), **spec}
        return self.create(ref(VERSION, "GlobalTenantResource", self.name(word)) | {"spec": _given(body)})

    def tenant_resource(self, word: str, namespace: str, *groups: Manifest, **spec: Any) -> Manifest:
        """Create a TenantResource, by default with the `default` ServiceAccount of its namespace."""
        body = {"resources": list(groups), **spec}
        return self.create(ref(VERSION, "TenantResource", self.name(word), namespace) | {"spec": _given(body)})

    def edit(self, parent: Manifest, **spec: Any) -> Manifest:
        """Merge-patch the spec of a parent, and return it as stored."""
        self.grant_for(spec.get("resources") or ())
        self.catch_up()
        body: Manifest = self.api.merge_patch(parent, {"spec": spec}).expect(200).body
        return body

    def nudge(self, parent: Manifest, timeout: float = 20) -> Mapping[str, Any]:
        """Trigger a reconcile with a harmless edit, and return the Ready condition after it."""
        self.edit(parent, resyncPeriod=f"{next(_NUDGES)}s")

        def check() -> Mapping[str, Any]:
            condition = self.condition(parent)
            assert condition["status"] != "Unknown", condition
            return condition

        return eventually(check, timeout=timeout)

    def read(self, manifest: Manifest) -> Manifest:
        """Read an object that must exist."""
        body: Manifest = self.api.get(manifest).expect(200).body
        return body

    def condition(self, parent: Manifest, type_: str = "Ready") -> Mapping[str, Any]:
        """A condition of the current generation. Raises AssertionError if there is none yet."""
        live = self.read(parent)
        status = live.get("status") or {}
        assert status.get("observedGeneration") == live["metadata"]["generation"], f"not observed yet: {status}"
        found: list[Mapping[str, Any]] = [each for each in status["conditions"] if each["type"] == type_]
        assert found, f"no condition {type_}: {status['conditions']}"
        return found[0]

    def ready(self, parent: Manifest, status: str = "True", timeout: float = 20) -> Mapping[str, Any]:
        """Wait until the parent's Ready condition has this status, and return the condition."""

        def check() -> Mapping[str, Any]:
            condition = self.condition(parent)
            assert condition["status"] == status, f"Ready is {condition['status']}: {condition['reason']}: {condition['message']}"
            return condition

        return eventually(check, timeout=timeout)

    def items(self, parent: Manifest) -> dict[str, Manifest]:
        """The processed items of a parent: `Kind namespace/name` -> item."""
        items = (self.read(parent).get("status") or {}).get("processedItems") or []
        return {f"{item['kind']} {item.get('namespace', '')}/{item['name']}": item for item in items}

    # Waiting.

    def there(self, manifest: Manifest, timeout: float = 20) -> Manifest:
        """Wait until an object exists, and return it."""
        body: Manifest = eventually(lambda: self.api.get(manifest).expect(200), timeout=timeout).body
        return body

    def gone(self, manifest: Manifest, timeout: float = 20) -> None:
        """Wait until an object does not exist."""
        eventually(lambda: self.api.get(manifest).expect(404), timeout=timeout)

    def becomes(self, manifest: Manifest, check: Callable[[Manifest], bool], timeout: float = 20) -> Manifest:
        """Wait until an object exists and passes `check`, and return it."""

        def look() -> Manifest:
            body: Manifest = self.api.get(manifest).expect(200).body
            assert check(body), body
            return body

        return eventually(look, timeout=timeout)

    def established(self, definition: Manifest) -> Manifest:
        """Wait until a CRD is established. Until then, its conditions may be null."""
        return self.becomes(definition, established)

    def delete(self, manifest: Manifest) -> Reply:
        """Delete an object, and wait until it no longer exists."""
        reply = self.api.delete(manifest)
        self.gone(manifest, timeout=30)
        return reply

    # The controller.

    def manager(self, **settings: Any) -> RunningController:
        """Run a controller for this test's parents until the test ends. The keywords are those of ControllerSettings."""
        return self.stack.enter_context(self.stopped_manager(**settings))

    def wrapped_manager(self, wrap: Callable[[Any], Any]) -> RunningController:
        """Like `manager`, with a cluster that `wrap` has wrapped."""
        manager = self.stopped_manager()
        manager.wrap = wrap
        return self.stack.enter_context(manager)

    def stopped_manager(
        self, *, permits: bool = False, charts: Callable[[], Charts | None] = lambda: None, **settings: Any
    ) -> RunningController:
        """A controller that is not started. With `permits` it serves permits, and with `charts` it renders Helm charts."""
        chosen: ControllerSettings = options(self.account, **settings)
        self.managers.append(RunningController(self.access, self.mark, chosen, permits=permits, charts=charts))
        return self.managers[-1]

    def close(self) -> None:
        """Delete the parents and the objects that they refer to, stop the controller, and then delete the rest."""
        held = [manifest for manifest in self.made if manifest["kind"] in PARENTS]
        held += [manifest for manifest in self.made if manifest["kind"] == "Template"]
        for each in held:
            self.api.delete(each).expect(200, 202, 404)
        if any(manager.alive for manager in self.managers):
            # A parent that cannot be cleaned up must not fail or delay the end of the test.
            with suppress(AssertionError):
                eventually(lambda: all(map(self._is_finished, held)), timeout=0.5)
        self.stack.close()
        for manager in self.managers:  # a test may have started one itself
            manager.stop()
        for each in held:
            self._let_go(each)
        for each in self.made:
            if is_generated(each):
                self._let_go(each)
        # Namespaces come first, because protected objects can be deleted in a terminating namespace.
        for manifest in sorted(self.made, key=lambda each: each["kind"] != "Namespace"):
            self.api.delete(manifest).expect(200, 202, 404)
        if self.access.programs is not None:
            self._free_namespaces()

    def _free_namespaces(self) -> None:
        """Remove the finalizers that no controller of the real test server removes.

        The namespace controller would otherwise retry each such namespace until the run ends, with 80 requests each time.
        """
        for api_version, kind in (("v1", "PersistentVolumeClaim"), (VERSION, "ResourcePermit")):
            try:
                reply = self.api.list(api_version, kind).expect(200, 404)
            except NotServed:  # the server of the library has no CRDs of Copyhold
                continue
            for each in reply.body["items"] if reply.status == 200 else ():
                name, namespace = each["metadata"]["name"], each["metadata"]["namespace"]
                if self.mark in namespace:
                    self._let_go(ref(api_version, kind, name, namespace))

    def _is_finished(self, parent: Manifest) -> bool:
        """Whether a parent is deleted, or is a permit that stays only as a record."""
        reply = self.api.get(parent)
        return reply.status == 404 or "keepUntil" in (reply.body.get("status") or {})

    def _let_go(self, parent: Manifest) -> None:
        """Remove the finalizers that the controller would have removed if the test had not stopped it."""
        reply = self.api.get(parent)
        if reply.status == 200:
            self.api.merge_patch(parent, {"metadata": {"finalizers": None}}).expect(200, 404)


def _given(body: Manifest) -> Manifest:
    return {key: value for key, value in body.items() if value is not None}


def stage(api: Api, access: Access) -> Iterator[Stage]:
    """For a fixture: a stage that is cleared after the test."""
    made = Stage(api, access)
    yield made
    made.close()


# Short manifests.


def config_map(name: str, data: dict[str, Any] | None = None, namespace: str | None = None, **metadata: Any) -> Manifest:
    """A ConfigMap as a target or as an object."""
    manifest = ref("v1", "ConfigMap", name, namespace) | {"data": data or {}}
    manifest["metadata"] |= metadata
    return manifest


def group(*targets: Manifest, **fields: Any) -> Manifest:
    """One entry of `spec.resources` with these targets; a `policy` and anything else by keyword."""
    return {**({"targets": list(targets)} if targets else {}), **fields}
