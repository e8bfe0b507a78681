"""Builders for the inputs of decisions, which keep the rows of table tests short."""

from dataclasses import replace
from typing import Any

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.intent import Creation, Deletion, GroupRef, Policy, WriteOptions
from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import GROUP, MANAGED, PARENT_PREFIX, Manifest, Ref
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.plan.peers import Peer, Precedence, Proof
from copyhold.policy.ssa.ownership import Holding, Live
from copyhold.policy.ssa.payload import Desired, digest_of

ME = "uid-me"
OTHER = "uid-other"
MANAGER = f"{GROUP}/globaltenantresource/{ME}"
OWNER = Owner(MANAGER, ME, "platform/distributor")
SHARED_MANAGER = "template-operator/templateinstance"
"""The `manager_prefix` value of the parents that share a field manager."""
INSTANCE = Owner(f"{SHARED_MANAGER}/{ME}", ME, "platform/distributor", finalizer=OUTPUT_FINALIZER)
FIELDS = "f0f0f0f0f0f0f0f0"
"""The default digest of the field set that Copyhold owns after an apply."""


def ref(name: str = "settings", *, kind: str = "ConfigMap", namespace: str = "solar-dev", api: str = "v1") -> Ref:
    """A reference; `api` is `v1` or `apps/v1`."""
    return Ref.of({"apiVersion": api, "kind": kind, "metadata": {"name": name, "namespace": namespace}})


def policy(**changes: Any) -> Policy:
    """The default policy with some fields changed. Enum values may be given as strings."""
    words: dict[str, Any] = {"creation": Creation, "deletion": Deletion}
    return Policy(**{field: words[field](value) if field in words else value for field, value in changes.items()})


def want(
    name: str = "settings",
    *,
    kind: str = "ConfigMap",
    namespace: str = "solar-dev",
    api: str = "v1",
    unit: str = "solar-dev",
    source: str = "spec.resources[0].targets[0]",
    body: Manifest | None = None,
    write_options: WriteOptions | None = None,
    **rules: Any,
) -> Desired:
    """A desired target. `body` has its top-level fields except the identity, and `rules` the fields of its policy."""
    target, metadata = ref(name, kind=kind, namespace=namespace, api=api), {"name": name}
    if namespace:
        metadata["namespace"] = namespace
    manifest = {"apiVersion": api, "kind": kind, "metadata": metadata, **({"data": {"a": "1"}} if body is None else body)}
    return Desired(
        ref=target,
        resource=f"{kind.lower()}s",
        cluster_scoped=not namespace,
        unit=unit,
        tenant="solar",
        policy=policy(**rules),
        manifest=manifest,
        digest=digest_of([manifest, rules.get("protect", True), OWNER.account]),
        sources=(source,),
        groups=(GroupRef("spec.resources[0]"),),
        write_options=write_options or WriteOptions(),
    )


def hold(
    parent: str = ME,
    mark: str = "created",
    *,
    fields: str = FIELDS,
    kind: str = "globaltenantresource",
    manager_prefix: str = "",
) -> Holding:
    """A parent's proven ownership of an object. `manager_prefix` stands for the field manager and the kind."""
    return Holding(f"{manager_prefix or f'{GROUP}/{kind}'}/{parent}", mark, fields)


def live(
    *holds: Holding, uid: str = "u1", version: str = "10", terminating: bool = False, finalizers: tuple[str, ...] = ()
) -> Live:
    """A live object and its owners. Without owners, it is unmanaged."""
    return Live(uid, version, terminating, holds, finalizers)


def record(of: Desired | None = None, **known: Any) -> Record:
    """The inventory record after a successful apply of `of`. `known` overrides its fields."""
    target = of or want()
    applied = Record(
        ref=target.ref,
        resource=target.resource,
        cluster_scoped=target.cluster_scoped,
        unit=target.unit,
        tenant=target.tenant,
        policy=replace(target.policy, condition=None),
        account=OWNER.account,
        uid="u1",
        created=True,
        payload=target.digest,
        fields=FIELDS,
        last_apply="2026-01-01T00:00:00Z",
        ok=True,
        reason=Reason.SUCCEEDED,
    )
    return replace(applied, **known)


def item(
    desired: Desired | None = None,
    there: Live | None = None,
    remembered: Record | None = None,
    *,
    condition: bool | Problem = True,
    managed_by: tuple[Holding, ...] = (),
    higher: tuple[Holding, ...] = (),
    lower: tuple[Holding, ...] = (),
    transfer_from: tuple[str, ...] = (),
    proof: Proof | None = None,
    **facts: Any,
) -> Item:
    """The input of a decision: the desired, live and recorded state, and the other parents. Each of them has the `proof`."""
    source = desired or remembered
    key = source.key if source is not None else ref().key
    ranks = dict.fromkeys(managed_by, Precedence.EQUAL) | dict.fromkeys(higher, Precedence.HIGHER)
    ranks |= dict.fromkeys(lower, Precedence.LOWER)
    named = {one.manager: one for one in (*managed_by, *higher, *lower)}.values()  # a ranked holding has the title
    peers = tuple(Peer(one, one in managed_by, ranks[one]) for one in named)
    built = Item(key, desired, there, remembered, condition, peers=peers, **facts)
    built = built.with_proof(Proof.TRANSFERS, *(one for one in named if one.manager in transfer_from))
    assert proof is None or peers
    return built if proof is None else built.with_proof(proof, *named)


def parent(
    name: str = "baseline",
    *,
    kind: str = "GlobalTenantResource",
    namespace: str = "",
    uid: str = ME,
    generation: int = 1,
    spec: Manifest | None = None,
    status: Manifest | None = None,
    **metadata: Any,
) -> Parent:
    """A stored parent. `spec` is merged into a spec that renders a ConfigMap."""
    found = find(GROUP, kind)
    assert found is not None
    about: Manifest = {"name": name, "uid": uid, "generation": generation, "resourceVersion": "1", **metadata}
    if namespace:
        about["namespace"] = namespace
    target = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"a": "1"}}
    whole = {"resources": [{"targets": [target]}], **(spec or {})}
    manifest = {"apiVersion": found.api_version, "kind": kind, "metadata": about, "spec": whole}
    return Parent(found, manifest if status is None else {**manifest, "status": status})


def stored(
    *entries: Manifest,
    labels: dict[str, str] | None = None,
    annotations: dict[str, str] | None = None,
    body: Manifest | None = None,
    **metadata: Any,
) -> Manifest:
    """An object as the server returns it, with these managedFields entries."""
    about: Manifest = {"name": "settings", "namespace": "solar-dev", "uid": "u1", "resourceVersion": "10", **metadata}
    about["managedFields"] = list(entries)
    if labels is not None:
        about["labels"] = labels
    if annotations is not None:
        about["annotations"] = annotations
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": about, **({"data": {"a": "1"}} if body is None else body)}


def entry(manager: str, fields: Manifest, *, operation: str = "Apply", subresource: str = "") -> Manifest:
    """One entry of managedFields."""
    plain: Manifest = {
        "manager": manager,
        "operation": operation,
        "apiVersion": "v1",
        "time": "2026-01-01T00:00:00Z",
        "fieldsType": "FieldsV1",
        "fieldsV1": fields,
    }
    return {**plain, "subresource": subresource} if subresource else plain


def applied(parent_uid: str = ME, *, kind: str = "globaltenantresource", **fields: Manifest) -> Manifest:
    """The entry of a parent that applied its metadata and these top-level fields. `f_data` stands for `f:data`."""
    labels: Manifest = {f"f:{MANAGED}": {}, f"f:{PARENT_PREFIX}{parent_uid}": {}}
    more = {f"f:{name.removeprefix('f_')}": inner for name, inner in fields.items()}
    return entry(f"{GROUP}/{kind}/{parent_uid}", {"f:metadata": {"f:labels": labels}, **more})
