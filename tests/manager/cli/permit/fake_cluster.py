"""An in-memory cluster for the permit commands, with templates, permits, keys and Copyhold's admission logic."""

import asyncio
import copy
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

import orjson
from click.testing import CliRunner, Result
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from copyhold.apis.copyhold.permitrecord import NAMESPACE_LABEL
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import LIST_TEMPLATES, TRANSITION
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Problem, Stale
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.permit.options import Access, program
from copyhold.manager.client.permits.session import Session
from copyhold.manager.common.frontends import report_retry
from copyhold.manager.kube.errors import RequestInfo, problem
from copyhold.manager.kube.interfaces import Event, Listing, Resource
from copyhold.manager.permits.signing import ed25519
from copyhold.policy.permits.lifecycle.user_steps import apply_request
from copyhold.policy.permits.status.conditions import enter_phase
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.trail import append, seal_text
from copyhold.policy.permits.status.transition import Transition

NOW = datetime(2026, 3, 1, 12, 0, 0, tzinfo=UTC)
PLACE = "solar-prod"
KEY = Ed25519PrivateKey.from_private_bytes(b"k" * 32)
PUBLIC = ed25519.raw(KEY)
KEY_ID = ed25519.key_id(PUBLIC)
ALICE: Manifest = {"name": "alice", "type": "User", "groups": ["dev"]}
SYSTEM: Manifest = {"name": "copyhold", "type": "System"}

SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "pull", "namespace": PLACE},
    "data": {"token": "sha256:aa"},
}
BINDING = {
    "apiVersion": "rbac.authorization.k8s.io/v1",
    "kind": "RoleBinding",
    "metadata": {"name": "incident", "namespace": PLACE},
    "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"},
    "subjects": [{"kind": "User", "name": "alice"}],
}
REQUEST: Manifest = {
    "template": {"kind": "ResourcePermitTemplate", "name": "pod-reader", "uid": "t-1", "generation": 3},
    "impersonation": {"namespace": PLACE, "name": "permit-runner"},
    "approvals": {"required": 1, "deadline": "24h", "approvers": [{"kind": "User", "name": "bob"}]},
    "duration": "30m",
    "maxDuration": "8h",
    "keepFor": "30d",
    "resources": [{"name": "rights", "policy": {"creation": "Owner", "deletion": "Remove"}, "targets": [SECRET, BINDING]}],
}
PREVIEW = [
    {"kind": "Secret", "version": "v1", "namespace": PLACE, "name": "pull", "verb": "Patch", "paths": [".data.token"]},
    {"group": "rbac.authorization.k8s.io", "kind": "RoleBinding", "namespace": PLACE, "name": "incident", "verb": "Create"},
]
GRANTS = [
    {
        "subject": "User/alice",
        "namespace": PLACE,
        "verbs": ["get", "list"],
        "apiGroups": [""],
        "resources": ["pods"],
        "via": f"RoleBinding {PLACE}/incident",
    }
]


def sign(data: bytes) -> tuple[str, str]:
    """Sign as the controller."""
    return KEY_ID, ed25519.sign(KEY, data)


def permit(name: str = "incident-1042", **spec: Any) -> Manifest:
    """A permit as it is stored after admission."""
    made: Manifest = {
        "apiVersion": "copyhold.dev/v1alpha1",
        "kind": "ResourcePermit",
        "metadata": {"namespace": PLACE, "name": name, "uid": f"uid-{name}", "creationTimestamp": "2026-03-01T11:00:00Z"},
        "spec": {
            "template": {"kind": "ResourcePermitTemplate", "name": "pod-reader"},
            "reason": "INC-1042",
            "requester": ALICE,
            **spec,
        },
    }
    key, signature = sign(seal_text(made))
    made["spec"]["requester"] = {**ALICE, "seal": {"key": key, "signature": signature}}
    return made


def went(one: Manifest, *steps: Transition) -> Manifest:
    """The permit after these steps."""
    status = one.get("status") or {}
    for step in steps:
        status = append(enter_phase(status, step.type, NOW), one["metadata"]["uid"], step, NOW, sign)
    return {**one, "status": status}


def requested(name: str = "incident-1042", **request: Any) -> Manifest:
    """A permit that waits for its reviewers."""
    made = went(permit(name), Transition(Phase.CREATED, ALICE, "CreatedByUser"))
    snapshot = Snapshot(*copy.deepcopy(({**REQUEST, **request}, PREVIEW, GRANTS)))
    made["status"] = snapshot.into(made["status"]) | {"review": {"verdict": "Pending"}}
    return went(made, Transition(Phase.REQUESTED, SYSTEM, "PendingReview"))


def active(until: str = "2026-03-01T12:29:58Z") -> Manifest:
    """An Active permit."""
    made = requested()
    approval = {"reviewer": {"name": "bob", "type": "User"}, "time": "2026-03-01T12:00:00Z", "digest": digest(made)}
    made["status"] |= {"review": {"verdict": "Approved", "reviewer": approval["reviewer"], "approvals": [approval]}}
    made = went(made, Transition(Phase.APPROVED, approval["reviewer"], "ApprovedByUser"))
    made["status"] |= {"active": {"from": "2026-03-01T11:59:58Z", "until": until}, "keepUntil": "2026-03-31T12:29:58Z"}
    return went(made, Transition(Phase.ACTIVE, SYSTEM, "ActivatedBySystem", until=until))


def digest(one: Manifest) -> str:
    """The digest of its snapshot."""
    found: str = one["status"]["request"]["digest"]
    return found


def keys(namespace: str = "copyhold-system") -> Manifest:
    """The ConfigMap with the public keys."""
    public = ed25519.b64encode(PUBLIC).decode()
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"namespace": namespace, "name": "copyhold-permit-keys"},
        "data": {"current": KEY_ID, KEY_ID: public},
    }


def record(one: Manifest) -> Manifest:
    """The record of a permit whose namespace is deleted."""
    uid, labels = one["metadata"]["uid"], {NAMESPACE_LABEL: one["metadata"]["namespace"]}
    metadata = {"name": uid, "uid": f"record-{uid}", "resourceVersion": "1", "labels": labels}
    return {"apiVersion": one["apiVersion"], "kind": "PermitRecord", "metadata": metadata, "permit": one}


def template(schema: Manifest | None = None, *, name: str = "pod-reader", namespace: str = PLACE) -> Manifest:
    """A permit template, which is global if `namespace` is empty."""
    kind = "ResourcePermitTemplate" if namespace else "GlobalResourcePermitTemplate"
    return {
        "apiVersion": "copyhold.dev/v1alpha1",
        "kind": kind,
        "metadata": {"name": name} | ({"namespace": namespace} if namespace else {}),
        "spec": {"resources": [{"targets": [SECRET]}]} | ({"paramSchema": schema} if schema is not None else {}),
    }


@dataclass
class FakeCluster:
    """The stored objects, the current user, and the later states of a new permit. `refused` has the errors for reading a kind."""

    objects: list[Manifest] = field(default_factory=list)
    user: str = "bob"
    groups: tuple[str, ...] = ()
    later: Sequence[Manifest] = ()
    refused: dict[str, Problem] = field(default_factory=dict)
    patches: list[Manifest] = field(default_factory=list)
    before_patch: Manifest | None = None
    admission: bool = True
    offered: Sequence[Manifest] | None = None  # the templates that the webhook lists; None if it cannot list
    refuse_create: Problem | None = None
    forbidden: tuple[str, ...] = ()  # the subresources that RBAC does not let the user patch; "" is the permit itself
    forbidden_writes: int = 0
    refused_gets: int = 0
    controller: Callable[[Manifest, Manifest], Sequence[Manifest]] = lambda _annotated, changed: [changed]
    watched_since: str | None = None

    @property
    def client(self) -> FakeCluster:
        """The fake is its own client."""
        return self

    def forget_idle(self) -> None:
        """The fake has no idle connections."""

    @asynccontextmanager
    async def connect(self, access: Access) -> AsyncIterator[Session]:
        """Replaces `Access.connect`."""
        self.user, self.groups = access.user or self.user, access.groups
        yield Session(self, access.namespace or PLACE, lambda: NOW, program(), report_retry)  # type: ignore[arg-type]

    async def user_info(self) -> Manifest:
        return {"username": self.user}

    async def resource(self, api_version: str, kind: str) -> Resource:
        """Every kind is served."""
        group, _, version = api_version.rpartition("/")
        return Resource(group, version, kind, f"{kind.lower()}s", not kind.startswith("Global"))

    async def any_version(self, group: str, kind: str) -> Resource:
        return await self.resource(f"{group}/v1", kind)

    async def get(self, resource: Resource, namespace: str, name: str, **_: Any) -> Manifest | None:
        if resource.kind in self.refused:
            self.refused_gets += 1
            raise self.refused[resource.kind]
        return copy.deepcopy(self._find(resource, namespace, name))

    async def list(self, resource: Resource, namespace: str = "", *, fields: str = "", labels: str = "", **_: Any) -> Listing:
        """The objects of a kind, by namespace and name."""
        if resource.kind in self.refused:
            raise self.refused[resource.kind]
        places = [one for one in self.objects if one["kind"] == resource.kind]
        named = [one for one in places if namespace in ("", one["metadata"].get("namespace"))]
        found = [one for one in named if fields in ("", f"metadata.name={one['metadata']['name']}")]
        label, value = labels.split("=") if labels else ("", "")
        return Listing(copy.deepcopy([one for one in found if one["metadata"].get("labels", {}).get(label, "") == value]), "1")

    async def watch(self, resource: Resource, namespace: str = "", *, since: str, **_: Any) -> AsyncIterator[Event]:
        """The later states of the permit, and optionally its deletion."""
        self.watched_since = since
        for one in self.later:
            gone = bool(one["metadata"].get("deletionTimestamp"))
            yield Event("DELETED" if gone else "MODIFIED", copy.deepcopy(one))
        for _ in range(20):
            await asyncio.sleep(0)
        raise AssertionError("the command should have ended")

    async def create(self, resource: Resource, namespace: str, manifest: Manifest, *, dry_run: bool = False) -> Manifest:
        """Store the object with a generated name and UID."""
        if resource.kind == "SelfSubjectRulesReview":
            return {**manifest, "status": {"resourceRules": []}}
        if resource.kind == "SelfSubjectAccessReview":
            if resource.kind in self.refused:
                raise self.refused[resource.kind]
            asked = manifest["spec"]["resourceAttributes"]
            unreadable = [f"{kind.lower()}s" for kind, error in self.refused.items() if isinstance(error, Forbidden)]
            denied = asked["subresource"] in self.forbidden if asked["verb"] == "patch" else asked["resource"] in unreadable
            return {**manifest, "status": {"allowed": not denied}}
        metadata = {**manifest["metadata"]}
        if self.refuse_create is not None:
            raise self.refuse_create
        if LIST_TEMPLATES in metadata.get("annotations", ()) and self.offered is not None:
            assert dry_run
            return {**manifest, "spec": {**manifest["spec"], "params": {"templates": self.offered}}}
        metadata["name"] = metadata.get("name") or metadata.pop("generateName") + "x7k2p"
        if self._find(resource, namespace, metadata["name"]):
            raise Stale(f"{resource.kind} {namespace}/{metadata['name']} already exists")
        made = {**manifest, "metadata": {**metadata, "uid": f"uid-{metadata['name']}"}}
        if not dry_run:
            self.objects.append(made)
        return copy.deepcopy(made) | {"metadata": made["metadata"] | {"resourceVersion": "7"}}

    async def merge_patch(
        self,
        resource: Resource,
        namespace: str,
        name: str,
        patch: Manifest,
        *,
        manager: str,
        subresource: str = "",
        dry_run: bool = False,
    ) -> Manifest:
        """Apply the admission logic to a patch of the status or of an annotation."""
        if subresource in self.forbidden:
            self.forbidden_writes += 1
            raise Forbidden(f"cannot patch resourcepermits/{subresource}")
        self.patches.append(patch)
        if self.before_patch is not None:
            self.objects = [self.before_patch]
        request = RequestInfo("PATCH", f"{resource.kind} {namespace}/{name}", resource.plural)
        found = self._find(resource, namespace, name)
        if found is None:
            raise problem(request, 404, _status(404, f'resourcepermits.copyhold.dev "{name}" not found'))
        asked = patch["status"] if subresource else orjson.loads(patch["metadata"]["annotations"][TRANSITION])
        wanted = _merged(found.get("status") or {}, asked)
        # The webhook is not called for an unchanged annotation.
        if not self.admission or (not subresource and _merged(found, patch) == found):
            found.update({} if dry_run else _merged(found, patch))
            return copy.deepcopy(found)
        actor = {"name": self.user, "type": "User", "groups": list(self.groups)}
        try:
            change = apply_request(found, wanted, actor, NOW)
        except Refused as refused:
            words = f'admission webhook "permits.copyhold.dev" denied the request: {refused.message}'
            raise problem(request, refused.code, _status(refused.code, words)) from None
        uid = found["metadata"]["uid"]
        changed = found | {"status": append(change.status, uid, change.step, NOW, sign) if change.step else change.status}
        if not subresource:
            signed = {TRANSITION: orjson.dumps({"status": asked, "actor": actor}).decode()}
            annotated: Manifest = _merged(found, {"metadata": {"annotations": signed}})
            self.later = self.controller(annotated, changed)
            return annotated
        if not dry_run:
            found.update(changed)
        return copy.deepcopy(changed)

    def _find(self, resource: Resource, namespace: str, name: str) -> Manifest | None:
        key = (resource.kind, namespace, name)
        return next((one for one in self.objects if key == (one["kind"], *_place(one))), None)


Open = Callable[..., FakeCluster]


def call(*words: str, stdin: str | None = None) -> Result:
    """Run a command in this process."""
    return CliRunner().invoke(main, ["permit", *words], input=stdin, prog_name="copyhold")


def _place(one: Manifest) -> tuple[str, str]:
    return one["metadata"].get("namespace", ""), one["metadata"]["name"]


def _status(code: int, message: str) -> bytes:
    return orjson.dumps({"kind": "Status", "code": code, "message": message})


def _merged(old: Any, patch: Any) -> Any:
    if not isinstance(patch, dict) or not isinstance(old, dict):
        return patch
    return {**old, **{key: _merged(old.get(key), value) for key, value in patch.items()}}
