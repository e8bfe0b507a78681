"""Owners of a custom kind for the tests of the Python library, and a client that records or breaks its requests."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager
from copy import deepcopy
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from unittest.mock import patch

import yaml

import copyhold
from copyhold.manager.kube.discovery import ACCEPT
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Response
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.names import fresh
from tests.support.stage import Stage

EXAMPLE = Path(__file__).parents[2] / "examples/operator"
GROUP = "library.example.com"
OPEN = copyhold.Policy(protect=False)
OWNER_RULES = [{"apiGroups": [GROUP], "resources": ["databases", "databases/status"], "verbs": ["get", "patch"]}]
TARGET_RULES = [{"apiGroups": [""], "resources": ["configmaps", "secrets"], "verbs": ["get", "create", "patch", "delete"]}]


def definition(kind: str = "Database", status: Manifest | None = None, *, scope: str = "Namespaced", **version: Any) -> Manifest:
    """The example's CRD with any spec, and with further own status fields. `status` replaces the schema of the status."""
    crd = yaml.safe_load((EXAMPLE / "crd.yaml").read_text())
    crd["metadata"]["name"] = f"{kind.lower()}s.{GROUP}"
    crd["spec"] |= {"group": GROUP, "scope": scope, "names": {"kind": kind, "plural": f"{kind.lower()}s"}}
    [served] = crd["spec"]["versions"]
    fields = served["schema"]["openAPIV3Schema"]["properties"]
    fields["status"]["properties"] |= {"size": {"type": "string"}, "records": {"type": "integer"}}
    fields |= {"spec": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}, "status": status or fields["status"]}
    served |= version
    return crd


def define(api: Api, crd: Manifest) -> None:
    """Install a CRD, and wait until discovery lists its kind."""
    api.create(crd).expect(201, 409)
    group, names = crd["spec"]["group"], crd["spec"]["names"]

    def served() -> bool:
        groups = [each for each in api.request("GET", "/apis", accept=ACCEPT).body["items"] if each["metadata"]["name"] == group]
        kinds = [one["resource"] for each in groups for version in each["versions"] for one in version.get("resources", ())]
        return names["plural"] in kinds and api.list(f"{group}/v1", names["kind"]).status == 200

    eventually(served)


def adopted(manifest: Manifest, owner: Manifest, *, controller: bool = True) -> Manifest:
    """The manifest with the owner reference that `kopf.adopt` adds."""
    added = reference(owner) | {"controller": controller, "blockOwnerDeletion": True}
    return manifest | {"metadata": manifest["metadata"] | {"ownerReferences": [added]}}


def secret(name: str, value: str) -> Manifest:
    """A Secret with one key."""
    return ref("v1", "Secret", name) | {"stringData": {"key": value}}


@dataclass(frozen=True)
class Request:
    """One request of the library."""

    method: str
    path: str
    query: str
    headers: str
    body: bytes | None

    @property
    def writes(self) -> bool:
        """Whether it can change what the server stores."""
        return self.method != "GET" and "dryRun" not in self.query and not self.path.endswith("reviews")


Send = Callable[[], Awaitable[Response]]
Intercept = Callable[[Request, Send], Awaitable[Response]]


@contextmanager
def intercepted(intercept: Intercept) -> Iterator[None]:
    """Pass each request of the connections that are opened in this block through a function."""

    class Intercepting(Client):
        async def request(self, method: str, path: str, **options: Any) -> Response:
            request = Request(method, path, options.get("query", ""), options.get("headers", ""), options.get("body"))
            return await intercept(request, lambda: Client.request(self, method, path, **options))

    with patch("copyhold.manager.api.Client", Intercepting):
        yield


@dataclass
class Shop:
    """A namespace for owners and targets. `sent` has the requests of the last call."""

    stage: Stage
    access: Access
    folder: Path
    sent: list[Request] = field(default_factory=list)
    before: Callable[[Request], None] = lambda _request: None

    def __post_init__(self) -> None:
        self.api, self.home = self.stage.api, self.stage.home
        self.kubeconfig = self.access.kubeconfig(self.folder / fresh("kubeconfig"))

    def owner(self, name: str = "orders", kind: str = "Database", **metadata: Any) -> Manifest:
        """Create an owner. Its spec has field names that mean something else in a TenantResource."""
        manifest = ref(f"{GROUP}/v1", kind, name, self.home) | {"spec": {"cordoned": True, "resources": {"cpu": "1"}}}
        manifest["metadata"] |= metadata
        return self.stage.create(manifest)

    def log_in(self, *rules: Manifest, everywhere: Iterable[Manifest] = ()) -> None:
        """Continue as the ServiceAccount `operator`, which may write owners and has these further permissions."""
        account = self.stage.service_account("operator")
        self.stage.grant(account, [*OWNER_RULES, *rules], self.home)
        if everywhere:
            self.stage.grant(account, list(everywhere))
        token = self.access.account_token(self.home, "operator")
        self.kubeconfig = self.access.kubeconfig(self.folder / fresh("kubeconfig"), token=token)

    def reconcile(self, owner: Manifest, *groups: copyhold.Group, **options: Any) -> copyhold.Result:
        """Reconcile on a new connection."""
        return self._call("reconcile", owner, groups, options)

    def plan(self, owner: Manifest, *groups: copyhold.Group, **options: Any) -> list[copyhold.Change]:
        """Plan on a new connection, and assert that this only reads."""
        changes = self._call("plan", owner, groups, options)
        assert [each for each in self.sent if each.method != "GET" and not each.path.endswith("selfsubjectreviews")] == []
        return changes

    def settled(self, owner: Manifest, *groups: copyhold.Group, **options: Any) -> copyhold.Result:
        """Reconcile twice, and assert that the second call sends no write, not even a dry run. Returns the first result."""
        first, second = self.reconcile(owner, *groups, **options), self.reconcile(owner, *groups, **options)
        assert [each for each in self.sent if each.method != "GET" and not each.path.endswith("selfsubjectreviews")] == []
        assert (second.ready, second.items, second.changes) == (first.ready, first.items, [])
        return first

    def _call(self, method: str, owner: Manifest, groups: Iterable[copyhold.Group], options: Manifest) -> Any:
        async def record(request: Request, send: Send) -> Response:
            self.sent.append(request)
            self.before(request)
            return await send()

        async def call() -> Any:
            async with copyhold.connect(self.kubeconfig) as manager:
                return await getattr(manager, method)(owner, groups, **options)

        self.sent, given = [], deepcopy((owner, groups))
        with intercepted(record):
            result = asyncio.run(call())
        assert (owner, groups) == given, "the call has changed its arguments"
        return result

    def find(self, name: str, kind: str = "ConfigMap") -> Manifest | None:
        """A target in the namespace, if it exists."""
        reply = self.api.get(ref("v1", kind, name, self.home)).expect(200, 404)
        return reply.body if reply.status == 200 else None

    def names(self) -> list[str]:
        """The ConfigMaps in the namespace that Copyhold manages."""
        listing = self.api.list("v1", "ConfigMap", self.home, labelSelector="copyhold.dev/managed").expect(200)
        return sorted(each["metadata"]["name"] for each in listing.body["items"])

    def delete(self, owner: Manifest) -> Manifest:
        """Start the deletion of an owner, and return it."""
        self.api.delete(owner).expect(200, 202)
        return self.stage.read(owner)

    def close(self) -> None:
        """Remove the finalizers that would block the namespace."""
        for each in self.stage.made:
            if each["apiVersion"].startswith(GROUP):
                self.api.merge_patch(each, {"metadata": {"finalizers": None}}).expect(200, 404)
        self.stage.close()


def reference(owner: Manifest) -> Manifest:
    """An owner reference with only the required fields."""
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"]} | {key: owner["metadata"][key] for key in ("name", "uid")}
