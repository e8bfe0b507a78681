"""Assigns a rendered document its namespace according to the scope, checks it against its policy, and makes it a Desired."""

from collections.abc import Collection
from dataclasses import replace
from sys import intern

from copyhold.apis.advice import advised
from copyhold.apis.intent import NO_GROUP, Creation, Deletion, GroupRef, Policy, ScopeKind, WriteOptions
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.parts import item_key
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import CRD, has_values, is_access, is_stateless
from copyhold.policy.render.item_digests import recorded_digest
from copyhold.policy.ssa.fields import at, steps
from copyhold.policy.ssa.large_contents import payload_digest
from copyhold.policy.ssa.lineage import NO_LINEAGE, Lineage
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.payload import PLAIN, Desired, normalise, nulls
from copyhold.policy.ssa.placeholders import required_placeholders, without_placeholders
from copyhold.policy.tenancy import BY_NAMESPACE, Unit

NEEDED_VERBS = frozenset({"get", "patch", "delete"})

_SELECT_NAMESPACES = "remove it, and select the namespaces with namespaceNames"
_USE_FOR_EACH = (
    "remove it, or to write to another namespace, add "
    "`forEach: {apiVersion: v1, kind: Namespace, name: '{{ namespace.metadata.name }}'}` to the group"
)


@value_class
class KindInfo:
    """The discovery information that placement needs about a kind."""

    plural: str
    namespaced: bool
    verbs: frozenset[str]


@value_class
class Place:
    """The context in which a document was rendered, and the rules that apply to it."""

    unit: Unit
    scope: ScopeKind
    namespaced_parent: bool
    account: str
    policy: Policy
    source: str  # "spec.resources[0].targets[1]"
    until: str = ""  # the end of temporary access
    is_permit_or_instance: bool = False  # such a parent may have cluster-scoped targets, even if it is namespaced
    elsewhere: bool = False  # a document may name a namespace other than the unit's
    write_options: WriteOptions = PLAIN
    immutable: bool = False  # the document is part of a permit's snapshot, and never changes
    local_permit: bool = False  # the parent is a permit of a local template
    library: bool = False  # the parent is an owner of the Python library
    group: GroupRef = NO_GROUP
    lineage: Lineage = NO_LINEAGE
    item: str = ""  # of `forEach`
    item_digest: str = ""
    in_waves: bool = False  # the parent has `spec.rollout`
    instance: bool = False  # the parent is an instance of a Template
    selected: bool = False  # a selector or an item has chosen the name of the document


def place(
    ref: Ref, manifest: Manifest, served: KindInfo, where: Place, nullable: Collection[tuple[str | int, ...]] = ()
) -> Desired:
    """Assign a document to the namespace that its scope requires. `ref` is the reference that the document itself states.

    `nullable` are the paths of the nulls that the kind's schema accepts as values.
    Raises Invalid, or Blocked(KindUnknown) while the kind's CRD is being deleted. Messages name the source, object and fix.
    """
    # 1. Check the document against its kind, its scope and its policy.
    what = f"{where.source}: {ref.api_version}/{ref.kind} {ref.name}"
    _check_verbs(served, what)
    namespace = _namespace(ref, served, where, what)
    own_unit = (ref.group, ref.kind, ref.name) == ("", "Namespace", where.unit.namespace)
    _check_policy(ref, where.policy, what, own_unit=own_unit)
    _check_string_data(manifest, what)
    _check_merged(manifest, where.policy, what)

    # 2. Normalise it. Empty placeholders for fields that a controller fills are dropped, or ignored if they are required.
    clean = without_placeholders(ref, normalise(manifest, () if where.write_options.retain else nullable))
    if placeholders := required_placeholders(ref, clean):
        where = replace(where, write_options=replace(where.write_options, ignore=(*where.write_options.ignore, *placeholders)))
    clean["metadata"].pop("namespace", None)
    if namespace:
        clean["metadata"]["namespace"] = namespace

    # 3. Compute the digest that shows a later change, and describe the target.
    null_paths = tuple(nulls(manifest)) if where.write_options.retain else ()
    digest = payload_digest(
        _digest_input(clean, where), where.policy.protect, where.account, *_extra_digest_inputs(where, null_paths)
    )
    states_keep = _needs_keep_annotation(where) and is_stateless(ref.key)  # `release --delete` keeps the other kinds in any case
    return Desired(
        ref=Ref(intern(ref.group), intern(ref.version), intern(ref.kind), namespace, intern(ref.name)),  # records share them
        resource=served.plural,
        cluster_scoped=not served.namespaced,
        unit=where.unit.key,
        tenant=where.unit.tenant,
        policy=replace(where.policy, deletion=Deletion.ORPHAN) if where.write_options.stays else where.policy,
        manifest=clean,
        digest=digest,
        sources=(where.source,),
        groups=(where.group,),
        until=where.until,
        write_options=where.write_options,
        nulls=null_paths,
        own_unit=own_unit,
        states_orphan=where.library and where.policy.deletion == Deletion.ORPHAN,
        states_local=where.local_permit,
        lineage=where.lineage,
        item=where.item,
        scope=_recorded_scope(ref, where),
        item_digest=where.item_digest and recorded_digest(where.item_digest, ref.key, digest, in_waves=where.in_waves),
        templated=where.instance and (ref.group, ref.kind) == CRD and not where.write_options.crd_file,
        selected=where.selected,
        states_keep=states_keep,
    )


def _check_verbs(served: KindInfo, what: str) -> None:
    """Reject a kind whose objects Copyhold cannot read, write and delete."""
    missing = NEEDED_VERBS - served.verbs
    if missing == {"patch"}:  # while a CRD is being deleted, its objects can be read and deleted but not written
        why = "the CustomResourceDefinition is being deleted: install it again afterwards, or remove the target"
        raise Blocked(Reason.KIND_UNKNOWN, f"{what}: {why}")
    if missing:
        raise Invalid(Reason.INVALID, f"{what}: the kind does not support {', '.join(sorted(missing))}, so it cannot be managed")


def _check_policy(ref: Ref, policy: Policy, what: str, *, own_unit: bool) -> None:
    """Reject a policy that does not fit the target. With `own_unit`, the target is the Namespace that it is rendered for."""
    if own_unit and policy.creation is Creation.TAKE_OVER:
        why = "creation: TakeOver would delete the namespace when it is no longer selected"
        raise Invalid(Reason.INVALID, advised(f"{what}: {why}", "move this target to a group with creation: Merge"))
    if policy.restart and not has_values(ref.key):
        why = "policy.restart applies only to Secrets and ConfigMaps"
        raise Invalid(Reason.INVALID, advised(f"{what}: {why}", "move this target to a group without it"))


def _needs_keep_annotation(where: Place) -> bool:
    """Whether the group restricts deletions, and no other annotation shows that."""
    if where.policy.deletion is Deletion.ORPHAN:
        return not where.library and not where.is_permit_or_instance
    return where.policy.confirm_deletion


def _digest_input(manifest: Manifest, where: Place) -> Manifest:
    """The manifest without Secret values that cannot change. The digest is in the status, where it could confirm a guess."""
    return manifest | {"data": None} if where.immutable and is_secret(manifest) else manifest


def _extra_digest_inputs(where: Place, null_paths: tuple[tuple[str, ...], ...]) -> list[object]:
    """The inputs of the payload digest besides the manifest. The list is empty for most targets."""
    write_options = where.write_options
    has_options = null_paths or where.policy.merge_lists or write_options.owner or write_options.ignore or write_options.salt
    until: list[object] = [where.until] if where.until else []
    if not has_options:
        return until

    inputs = {"nulls": null_paths, "owner": write_options.owner, "ignore": write_options.ignore, "salt": write_options.salt}
    inputs["mergeLists"] = where.policy.merge_lists
    used = {name: value for name, value in inputs.items() if value}
    return [*until, used]


def _check_merged(manifest: Manifest, policy: Policy, what: str) -> None:
    """Reject a path in `mergeLists` whose value is not a list. The path may be absent in some targets of the group."""
    for path in policy.merge_lists:
        if not isinstance(at(manifest, steps(path)), list | None):
            raise Invalid(Reason.INVALID, advised(f"{what}: {path} is not a list", "remove it from policy.mergeLists"))


def _check_string_data(manifest: Manifest, what: str) -> None:
    """Reject `stringData` values that are not strings, such as `[a]` or `True`, as the API server does."""
    if (manifest["apiVersion"], manifest["kind"]) != ("v1", "Secret"):
        return
    if not all(value is None or isinstance(value, str) for value in (manifest.get("stringData") or {}).values()):
        raise Invalid(Reason.INVALID, f"{what}: stringData has a value that is not a string: quote it")


def _namespace(ref: Ref, served: KindInfo, where: Place, what: str) -> str:
    """The namespace of the target, or "" for a cluster-scoped one. Raises Invalid if the scope does not allow it."""
    if not served.namespaced:
        if where.namespaced_parent and not where.is_permit_or_instance:
            message = advised(
                f"{what}: cluster-scoped kind {ref.api_version}/{ref.kind} is not allowed in a TenantResource",
                "ask an administrator to use a GlobalTenantResource",
            )
            raise Invalid(Reason.CLUSTER_SCOPED, message)
        return ""

    # The unit is a namespace, so the target belongs there.
    if where.scope in BY_NAMESPACE:
        if ref.namespace and where.elsewhere:
            return ref.namespace
        if ref.namespace and ref.namespace != where.unit.namespace:
            remedy = _SELECT_NAMESPACES if where.namespaced_parent else _USE_FOR_EACH
            remedy = "remove it from the Template" if where.is_permit_or_instance else remedy
            cause = f"metadata.namespace is {ref.namespace}, but the target is rendered for namespace {where.unit.namespace}"
            message = advised(f"{what}: {cause}", remedy)
            raise Invalid(Reason.FOREIGN_NAMESPACE, message)
        return where.unit.namespace

    # Otherwise, the document or its item must have a namespace.
    if ref.namespace:
        return ref.namespace
    if where.item and (item_namespace := item_key(where.item).namespace):
        return item_namespace
    why = "the owner is cluster-scoped" if where.library else f"scope {where.scope} has no default namespace"
    raise Invalid(Reason.INVALID, advised(f"{what}: metadata.namespace is missing", f"set it, because {why}"))


def _recorded_scope(ref: Ref, where: Place) -> str:
    """`Record.scope`. Only a GlobalTenantResource has a scope that can be edited."""
    is_fixed = where.namespaced_parent or where.is_permit_or_instance or where.library
    return where.scope.value if not is_fixed and is_access(ref.key, generated=False) else ""
