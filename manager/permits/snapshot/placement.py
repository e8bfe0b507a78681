"""Turns rendered documents into targets: assigns their namespaces and rejects objects that a permit may not create."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from copyhold.apis.intent import Group, Identity, ScopeKind
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.permits.snapshot.kinds import DEFINITION, kinds_of
from copyhold.manager.permits.snapshot.layout import Rendered
from copyhold.manager.permits.snapshot.request import PermitRequest
from copyhold.manager.permits.snapshot.sources import GroupContext
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.render.documents import LAST_APPLIED, Document, Path
from copyhold.policy.account import Accounts
from copyhold.policy.accounts_namespace import check_outside
from copyhold.policy.permits.templates.refused_kinds import is_copyhold_group, why_refused
from copyhold.policy.render.documents import check_document
from copyhold.policy.render.duplicates import distinct
from copyhold.policy.render.placement import KindInfo, Place, place
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import Unit

KUBE_SYSTEM = "kube-system"


async def place_targets(
    plan_ctx: PlanContext, case: PermitRequest, identity: Identity, rendered: Sequence[tuple[GroupContext, Sequence[Document]]]
) -> list[Rendered]:
    """Return the targets of each group, in order.

    Raises Invalid with the source, the object and a remedy. Also raises the errors of looking up kinds.
    """
    documents = [(reading, document) for reading, several in rendered for document in several]
    refs = [check_document(document.manifest, _source(reading, document)) for reading, document in documents]
    known = await kinds_of(plan_ctx.reader, [document.manifest for _, document in documents])
    placing = _Placer(case, plan_ctx.accounts, identity, plan_ctx.reserved)
    targets = []
    for ref, (reading, document) in zip(refs, documents, strict=True):
        manifest, nullable = document.manifest, []
        if not known.is_coming(ref):
            manifest = await plan_ctx.schemas.coerce(ref, manifest, document.scalars, _source(reading, document))
            nullable = await plan_ctx.schemas.nullable(ref, manifest)
        targets.append(placing.place(ref, manifest, known.find(ref), reading.group, _source(reading, document), nullable))
    return list(_group_targets([reading.group for reading, _ in rendered], [reading.group for reading, _ in documents], targets))


def _source(reading: GroupContext, document: Document) -> str:
    return f"{reading.title}.{document.source}"


def _group_targets(groups: Sequence[Group], origins: Sequence[Group], targets: Sequence[Desired]) -> Iterator[Rendered]:
    """Put each target in the first group that renders it. Raises Invalid(DuplicateTarget) if two versions of it differ."""
    chosen, clashes = distinct(targets)
    if clashes:
        raise next(iter(clashes.values()))
    first: dict[Key, Group] = {}
    for target, group in zip(targets, origins, strict=True):
        first.setdefault(target.key, group)
    for group in groups:
        yield Rendered(group, tuple(target for key, target in chosen.items() if first[key] is group))


@value_class
class _Placer:
    case: PermitRequest
    accounts: Accounts
    identity: Identity
    reserved: frozenset[str]

    def place(
        self, ref: Ref, manifest: Manifest, resource: Resource, group: Group, source: str, nullable: Sequence[Path]
    ) -> Desired:
        what = f"{source}: {ref.api_version}/{ref.kind} {ref.name}"
        if self.case.local:
            check_local(ref, self.case.namespace, namespaced=resource.namespaced, what=what)
        namespace = (ref.namespace or self.case.namespace) if resource.namespaced else ""
        check_allowed(replace(ref, namespace=namespace), self.accounts, self.identity, what)
        check_outside(replace(ref, namespace=namespace), self.reserved, source)
        unit = Unit(self.case.namespace, namespace=self.case.namespace)
        account = f"{self.identity.namespace}/{self.identity.name}"
        where = Place(unit, ScopeKind.NONE, False, account, group.policy, source)
        served = KindInfo(resource.plural, resource.namespaced, resource.verbs)
        return place(replace(ref, namespace=namespace), manifest, served, where, nullable)


def check_local(ref: Ref, namespace: str, *, namespaced: bool, what: str) -> None:
    """Raise Invalid if a namespaced template renders an object outside its own namespace."""
    remedy = "use a GlobalResourcePermitTemplate"
    if not namespaced:
        message = f"{what}: the kind is cluster-scoped, and a ResourcePermitTemplate is limited to its own namespace: {remedy}"
        raise Invalid(Reason.CLUSTER_SCOPED, message)
    if ref.namespace not in ("", namespace):
        message = (
            f"{what}: metadata.namespace is {ref.namespace}, but a ResourcePermitTemplate is limited to its own namespace "
            f"{namespace}: remove the field, or {remedy}"
        )
        raise Invalid(Reason.FOREIGN_NAMESPACE, message)


def check_allowed(ref: Ref, accounts: Accounts, identity: Identity, what: str) -> None:
    """Raise Invalid for a target that could change Copyhold, admission policies or the system namespace."""
    why = _why_forbidden(ref, accounts, identity)
    if why:
        raise Invalid(Reason.INVALID, f"{what}: {why}: remove it from the template")


def _why_forbidden(ref: Ref, accounts: Accounts, identity: Identity) -> str:
    if why := why_refused(ref.group):
        return why
    if ref.kind in (DEFINITION, "APIService") and is_copyhold_group(ref.name.partition(".")[2]):
        return "a permit cannot change Copyhold's CRDs or APIServices"
    namespace = ref.name if (ref.group, ref.kind) == ("", "Namespace") else ref.namespace
    if namespace == accounts.manager_namespace:
        return f"a permit cannot apply objects in {namespace}, the controller's namespace"
    if namespace == KUBE_SYSTEM and identity not in accounts.allowed:
        return (
            f"a permit cannot apply objects in {KUBE_SYSTEM}, unless --allow-service-account names "
            f"ServiceAccount {identity.namespace}/{identity.name}"
        )
    return ""


# Secrets.


def check_secrecy(reading: GroupContext, documents: Sequence[Document], blind: Sequence[Document] | Problem) -> None:
    """Raise Invalid unless a group that reads Secrets renders only Secrets, and uses the values only in their data.

    `blind` is the result of rendering the group with replaced Secret values.
    """
    for document in documents:
        manifest = document.manifest
        if not is_secret(manifest):
            name = (manifest.get("metadata") or {}).get("name", "")
            message = f"{_source(reading, document)}: {manifest['kind']} {name} is in a group that reads Secrets"
            shared = "a Secret in spec.context counts for all groups, so move that query to the context of its group"
            raise _leak_error(message, f"render only Secrets in it, and everything else in another group; {shared}")
    if isinstance(blind, Problem) or list(_visible_fields(documents)) != list(_visible_fields(blind)):
        message = f"{reading.title}: a field outside data and stringData depends on the Secrets that the group reads"
        raise _leak_error(message, "use their values in data and stringData only")


def _leak_error(message: str, remedy: str) -> Invalid:
    return Invalid(Reason.SECRET_IN_PLAIN_TARGET, f"{message}, whose content must stay hidden: {remedy}")


def _visible_fields(documents: Iterable[Document]) -> Iterator[Manifest]:
    """The rendered Secrets without their values."""
    for document in documents:
        manifest = document.manifest
        keys = {name: _keys(manifest.get(name)) for name in ("data", "stringData")}
        metadata = manifest.get("metadata")
        annotations = metadata.get("annotations") if isinstance(metadata, dict) else None
        if isinstance(annotations, dict) and LAST_APPLIED in annotations:  # it is removed before anything is stored
            metadata = {**manifest["metadata"], "annotations": {**annotations, LAST_APPLIED: ""}}
        yield {**manifest, **keys, "metadata": metadata}


def _keys(value: Any) -> Any:
    return sorted(map(str, value)) if isinstance(value, dict) else value
