"""Builds the output of `copyhold rbac` from the parents, permit templates and inventories in files or in a cluster."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce

from copyhold.apis.copyhold import globaltenantresource, resourcepermit, resourcepermittemplate
from copyhold.apis.intent import Family, Group, Identity, Query
from copyhold.apis.kind import EVERY, Parent, find, kinds
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Key, Manifest, Ref, text_at
from copyhold.apis.problems import Blocked, Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.cli.rbac.instance_outline import InstanceOutline, instance_kind, instance_outlines, rendered_instances
from copyhold.manager.client.planner.cached_objects import gather, objects_of
from copyhold.manager.client.planner.plan_report import Omission
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.inventories import Inventories
from copyhold.manager.dryrun.builtin_kinds import plural
from copyhold.manager.dryrun.template_outline import outlined
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import SERVICE_ACCOUNTS
from copyhold.policy.account import Accounts, account, account_field, exposure, named_account, resolve_account, with_recorded
from copyhold.policy.accounts_namespace import taken_refusal
from copyhold.policy.rbac.generated import (
    ANNOTATIONS,
    KEEP_ANNOTATIONS,
    LABELS,
    TEMPLATES,
    has_roles,
    is_for_controller,
    is_generated,
    role_name,
)
from copyhold.policy.rbac.needs import Needs, Outline, ResourceName, RoleScope, needs, read_kinds, source_kind, written_kinds
from copyhold.policy.rbac.outlines import of_parent, of_permit_template
from copyhold.policy.rbac.own_account import check_named
from copyhold.policy.rbac.permissions import (
    BINDINGS,
    ROLES,
    GroupKind,
    annotated,
    rbac_object,
    roles_and_bindings,
)
from copyhold.policy.rbac.placeholders import UNKNOWN, is_fixed
from copyhold.policy.rbac.prune_roles import is_prune_role, with_prune_roles
from copyhold.policy.rbac.root_binding import cluster_roles, with_root_binding
from copyhold.policy.rbac.watch_roles import POLLED_SECRETS, has_polled_secrets, kind_roles, source_roles
from copyhold.policy.render.bind_roles import bind_roles
from copyhold.policy.tenancy import terminating
from copyhold.policy.wording.lists import some

TENANT_CAN_USE = "a tenant can use these permissions: check that it may have them before you apply the output"

_SHIPPED = {
    Family.NATIVE: "distributor",
    Family.V1: "copyhold-templates",
    Family.LEGACY: "copyhold-templates",
    Family.V2: "copyhold-templates-v2",
}
"""The ServiceAccounts that an installation uses by default, in the controller's namespace."""


@dataclass(slots=True)
class RbacOutput:
    """The objects to apply, and warnings about missing or risky permissions."""

    objects: dict[Key, Manifest] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    without_status: bool = False  # the inventory of some parent is unknown
    notes: list[str] = field(default_factory=list)  # the warnings about obsolete roles and an unknown tenancy
    absent: set[str] = field(default_factory=set)  # the namespaces of RoleBindings that cannot be applied now
    gaps: dict[Identity, str] = field(default_factory=dict)  # by ServiceAccount, one of `Needs.gaps`


def takes(manifest: Manifest) -> bool:
    """Whether the command prints permissions for an object."""
    kind = find(*Ref.of(manifest).key[:2])
    return kind is not None and has_roles(kind)


async def named(reader: ClusterReader, text: str) -> Manifest:
    """The object of the argument KIND/NAME or KIND/NAMESPACE/NAME. Raises Invalid."""
    word, _, rest = text.partition("/")
    called = [kind for kind in kinds(EVERY) if kind.is_called(word) and has_roles(kind)]
    objects = [each for kind in called for each in await objects_of(reader, kind)]
    found = [each for each in objects if rest in ((ref := Ref.of(each)).name, f"{ref.namespace}/{ref.name}")]
    if len(found) > 1:
        refs = map(Ref.of, found)
        options = some([f"{ref.kind}.{ref.group}/{ref.namespace}/{ref.name}" for ref in refs])
        raise Invalid(Reason.INVALID, f"{text}: several objects have this name: write one of {options}")
    if not found:
        remedy = "write KIND/NAME or KIND/NAMESPACE/NAME, as in gtr/baseline, tr/shop/settings or grpt/pod-reader"
        raise Invalid(Reason.INVALID, f"{text}: no such parent, permit or permit template: {remedy}")
    return found[0]


async def rbac(
    planner: Planner, refs: Sequence[Ref], scope: RoleScope = RoleScope.AUTO, *, pruned: Collection[tuple[Key, Key]] = ()
) -> RbacOutput:
    """The RBAC objects for these parents and permit templates. A permit is replaced by its template. Raises a Problem.

    The records of the `pruned` (parent, target) get no permissions.
    """
    omissions: list[Omission] = []
    planner = replace(planner, omit=omissions.append)
    cache = await gather(planner.reader, planner.settings, planner.omit)
    builder = _Builder(planner, cache, Inventories(planner.reader, cache), scope, pruned)
    subjects = {each.ref.key: each for ref in refs if (each := await builder.subject(ref))}
    if not subjects:
        raise Invalid(Reason.INVALID, builder.output.warnings[0])
    rendering = planner.with_accounts(reduce(_with_shipped, _SHIPPED, planner.accounts))
    instances = await instance_outlines(rendering, [each for each in subjects.values() if instance_kind(each.ref.key[:2])])
    for key, subject in sorted(subjects.items()):
        outline = await builder.add(subject, instances.get(key))
        if subject.kind is globaltenantresource.KIND and any(map(instance_kind, written_kinds(outline.groups))):
            await builder.add_instances(subject, await rendered_instances(rendering, subject))
    builder.output.notes += [f"{each.kind} is left out, because {each.message}" for each in dict.fromkeys(omissions)]
    # A permit starts as soon as its ServiceAccount exists, and fails if the roles are not there yet.
    ordered = sorted(builder.output.objects.items(), key=lambda item: item[0].kind == "ServiceAccount")
    return replace(builder.output, objects=dict(ordered))


def _with_shipped(accounts: Accounts, family: Family) -> Accounts:
    return with_recorded(accounts, family, [f"{accounts.manager_namespace}/{_SHIPPED[family]}"])


def _template_of(permit: Parent) -> Ref:
    kind, name = (text_at(permit.object, "spec", "template", part) for part in ("kind", "name"))
    known = next((each for each in TEMPLATES if each.kind == kind), resourcepermittemplate.KIND)
    return Ref(known.group, known.version, known.kind, permit.namespace if known.namespaced else "", name)


@dataclass(slots=True)
class _Builder:
    planner: Planner
    cache: Cache
    inventories: Inventories
    scope: RoleScope
    pruned: Collection[tuple[Key, Key]]
    output: RbacOutput = field(default_factory=RbacOutput)

    def _warn(self, subject: Parent, *messages: str) -> None:
        self.output.warnings += [f"{subject}: {message}" for message in messages]

    def _note(self, subject: Parent, *messages: str) -> None:
        self.output.notes += [f"{subject}: {message}" for message in messages]

    async def subject(self, ref: Ref) -> Parent | None:
        """The object as it is after the files are applied. For a permit it is its template, or None if that is unknown."""
        kind, reader = find(ref.group, ref.kind), self.planner.reader
        found = await reader.get(await reader.resource(ref.api_version, ref.kind), ref.namespace, ref.name)
        if kind is None or found is None:
            return None
        parent = Parent(kind, found)
        if kind is not resourcepermit.KIND:
            return parent
        if (template := await self.subject(wanted := _template_of(parent))) is None:
            remedy = "add its file with -f, or use --context if it still exists in the cluster"
            self._warn(parent, f"its permissions are those of {wanted.kind} {wanted.name}, which was not found: {remedy}")
        return template

    async def add(self, subject: Parent, instance: InstanceOutline | None) -> Outline:
        """Print the objects for one parent or permit template."""
        records = await self._records(subject)
        outline, explicit = self._outline(subject, instance, records)
        groups = [await self._with_copied_bindings(subject, group) for group in outline.groups]
        identity = await self._add_account(subject, explicit, records)
        if self.scope is RoleScope.CLUSTER and outline.may_escalate and identity.namespace != ACCOUNTS_NAMESPACE:
            users = f"every user who can run Pods in namespace {identity.namespace}"
            self._warn(subject, f"with --scope cluster, {users} can use its permissions in all namespaces")
        outline = replace(outline, groups=tuple(groups), scope=self.scope.resolved(identity), bind_roles=bind_roles(subject))
        await self._add_roles(subject, role_name(subject), outline, identity)
        if subject.namespace and instance is None:
            self._warn(subject, TENANT_CAN_USE)
        return outline

    async def _with_copied_bindings(self, subject: Parent, group: Group) -> Group:
        """The group with each copied RoleBinding as a source and a target, because only the source shows the role."""
        for query in [query for query in group.copies if source_kind(query) in BINDINGS]:
            source = replace(query, namespace=query.namespace or subject.namespace)
            bindings = await self._read(source)
            if not bindings:
                self._warn(subject, "the source of a copied RoleBinding is unknown: add it with -f, or use --context")
                continue
            metadata = {"name": query.copy_name or query.name or UNKNOWN}
            group = replace(
                group,
                copies=tuple(other for other in group.copies if other is not query),
                context=(*group.context, replace(source, namespace=source.namespace or UNKNOWN)),
                targets=(*group.targets, *(binding | {"metadata": metadata} for binding in bindings)),
            )
        return group

    async def _read(self, query: Query) -> list[Manifest]:
        """The objects that a query finds now, or none if it has a template."""
        selector = str(query.selector or "")
        if not is_fixed(query.namespace + query.name) or "{" in selector:
            return []
        reader = self.planner.reader
        listing = await reader.list(await reader.resource(query.api_version, query.kind), query.namespace, labels=selector)
        return [item for item in listing.items if query.name in ("", item["metadata"]["name"])]

    async def add_instances(self, subject: Parent, instances: Sequence[tuple[Parent, InstanceOutline]]) -> None:
        """Print the objects for the instances that a GlobalTenantResource creates, once for each API group."""
        if not instances:
            remedy = "add a Namespace that it selects, and its Tenant, with -f, or use --context"
            self._warn(subject, f"it renders no instance now, so the permissions for their targets are missing: {remedy}")
        for family in sorted({instance.kind.family for instance, _ in instances}):
            found = [(instance, outline) for instance, outline in instances if instance.kind.family is family]
            records = tuple([record for instance, _ in found for record in await self._records(instance)])
            for instance, outline in found:
                self._warn(instance, *outline.warnings)
            groups = tuple(group for _, outline in found for group in outline.groups)
            identity = await self._add_account(found[0][0], None, records)
            await self._add_roles(
                subject, f"{role_name(subject)}:{family}", Outline(groups, shared=True, records=records), identity
            )

    async def _add_roles(self, subject: Parent, name: str, outline: Outline, identity: Identity) -> None:
        found = needs(outline, await self._resources(subject, outline))
        for_kinds = list(kind_roles(name, found.resources, is_local=bool(subject.namespace)))
        for_sources = self._source_roles(subject, name, found)
        revoking = set() if subject.kind in TEMPLATES else found.revoking  # the controller may revoke a permit's access itself
        if subject.namespace:
            objects = list(roles_and_bindings(name, identity, found.permissions))
            if subject.kind not in TEMPLATES:
                is_complete = not outline.confined or subject.namespace in self.cache.tenancy.owner
                objects = with_root_binding(objects, subject, identity, for_sources, complete=is_complete)
            objects = [*with_prune_roles(objects, identity, found.releasing | revoking), *for_kinds, *for_sources]
        else:
            # A prune role that stays for data must not keep the verb bind, so roles and bindings have their own.
            objects = cluster_roles(name, identity, found.permissions, [*for_kinds, *for_sources], found.releasing, revoking)
            self._warn_of_absent(subject, [Ref.of(each).key for each in objects], outline, identity)
        for manifest in objects:
            self._print(manifest)
        self._warn(subject, *found.warnings)
        if found.gaps:
            self.output.gaps[identity] = f"{subject}: {found.gaps[0]}"
        await self._warn_of_obsolete(subject, name)

    def _source_roles(self, subject: Parent, name: str, found: Needs) -> list[Manifest]:
        """The objects for a controller that may not list Secrets. A permit reads its sources only once."""
        controller = self.planner.settings.source_watcher
        if controller is None or subject.kind in TEMPLATES:
            return []
        if has_polled_secrets(found.reads):
            self._warn(subject, POLLED_SECRETS)
        return list(source_roles(name, controller, found.reads, is_local=bool(subject.namespace)))

    def _print(self, manifest: Manifest) -> None:
        metadata = manifest["metadata"] | {"labels": LABELS | manifest["metadata"].get("labels", {})}
        key = Ref.of(manifest).key
        annotations = KEEP_ANNOTATIONS if is_prune_role(key) else ANNOTATIONS
        self.output.objects[key] = annotated(manifest | {"metadata": metadata}, annotations)

    def _warn_of_absent(self, subject: Parent, keys: Sequence[Key], outline: Outline, identity: Identity) -> None:
        """Warn about the RoleBindings whose namespaces are missing, or are being deleted."""
        known = self.cache.namespaces
        namespaces = {key.namespace for key in keys} - {"", identity.namespace}
        missing = {name for name in namespaces if name not in known or terminating(known[name])}
        self.output.absent.update(missing)
        # No remedy below helps with the binding for a source. The parent reports that source itself.
        absent = sorted(missing & {key.namespace for key in keys if not is_for_controller(key.name)})
        if not absent:
            return
        if outline.shared:
            alternative = "grant them with a ClusterRole of your own"
        elif identity.namespace == ACCOUNTS_NAMESPACE:
            alternative = "omit --scope namespace"
        else:
            alternative = f"use a ServiceAccount in {ACCOUNTS_NAMESPACE}: set spec.{account_field(subject)} without a namespace"
        fault = f"its RoleBindings need namespace {some(absent)}, which the command has not found"
        self._warn(subject, f"{fault}: if it is missing, apply the roles again after it is created, or {alternative}")

    async def _records(self, subject: Parent) -> tuple[Record, ...]:
        """The inventory of a parent, or those of the permits of a template."""
        parents = [subject]
        if subject.kind in TEMPLATES:
            parents = [
                each for each in self.cache.parents.values() if each.traits.temporary and _template_of(each) == subject.ref
            ]
        self.output.without_status |= not subject.status
        records: list[Record] = []
        for parent in parents:
            try:
                records += (await self.inventories.of(parent)).values()
            except Unreadable as problem:
                self._warn(parent, f"its inventory is not read, so it may be unable to prune: {problem}")
            except Problem as problem:
                remedy = "to read it from the cluster, add --context"
                self._warn(parent, f"its inventory is not read ({problem.reason}), so it may be unable to prune: {remedy}")
        return tuple(record for record in records if (subject.ref.key, record.key) not in self.pruned)

    def _outline(
        self, subject: Parent, instance: InstanceOutline | None, records: tuple[Record, ...]
    ) -> tuple[Outline, Identity | None]:
        """The outline, and the ServiceAccount that the spec names."""
        if subject.kind in TEMPLATES:
            outline, identity = of_permit_template(subject.kind.parse(subject.object).spec, subject.namespace)
            return replace(outline, groups=tuple(map(outlined, outline.groups)), records=records), identity
        if instance is not None:
            self._warn(subject, *instance.warnings)
            return Outline(instance.groups, home=subject.namespace, shared=True, records=records), None
        intent = subject.intent()
        outline, warnings = of_parent(replace(intent, groups=tuple(map(outlined, intent.groups))), self.cache.tenancy, records)
        report = self._warn if subject.namespace in self.cache.tenancy.owner else self._note
        report(subject, *warnings)
        return outline, intent.identity

    async def _add_account(self, subject: Parent, explicit: Identity | None, records: Sequence[Record]) -> Identity:
        check_named(subject)
        family, recorded = subject.kind.family, {record.account for record in records if record.account}
        if family is Family.NATIVE:  # its records may have the ServiceAccount of an earlier spec
            recorded = set()
        accounts = _with_shipped(with_recorded(self.planner.accounts, family, recorded), family)
        try:
            if subject.kind in TEMPLATES:
                identity = resolve_account(explicit, subject.namespace, accounts, "spec.impersonation")
            else:
                identity = account(subject.intent(), subject.namespace, accounts)
        except Blocked as problem:
            raise problem.reworded(f"{subject}: {problem}") from None
        if refusal := taken_refusal(named_account(subject), self.cache.namespaces):
            raise refusal.reworded(f"{subject}: {refusal}")
        if exposed := exposure(subject, self.cache.tenancy.owner, accounts):
            self._warn(subject, exposed)
        if family is not Family.NATIVE:
            title = f"ServiceAccount {identity.namespace}/{identity.name}"
            self._warn(subject, f"all instances share {title}, so each of them can use these permissions: review them")
        # An apply of a bare ServiceAccount would remove fields from one that another manifest defines.
        live = await self.planner.reader.get(SERVICE_ACCOUNTS, identity.namespace, identity.name)
        shipped = identity.name == "default" or identity == Identity(accounts.manager_namespace, _SHIPPED[family])
        if not shipped and (live is None or is_generated(live)):
            self._print(rbac_object("ServiceAccount", identity.name, identity.namespace))
        return identity

    async def _resources(self, subject: Parent, outline: Outline) -> dict[GroupKind, ResourceName]:
        recorded = {each.key[:2]: ResourceName(each.resource, not each.cluster_scoped) for each in outline.records}
        found = {}
        for kind in sorted(read_kinds(outline.groups) | written_kinds(outline.groups)):
            try:
                resource = await self.planner.reader.any_version(*kind)
                found[kind] = ResourceName(resource.plural, resource.namespaced)
            except Blocked as problem:
                if problem.reason != Reason.KIND_UNKNOWN:
                    raise
                known = kind in recorded and recorded[kind].plural
                found[kind] = recorded[kind] if known else ResourceName(plural(kind[1]), namespaced=True)
                if not known:
                    guess = (
                        f"assuming that {'.'.join(filter(None, kind[::-1]))} is namespaced and has the plural {found[kind][0]}"
                    )
                    self._warn(subject, f"{guess}: check its spelling, and add its CRD with -f or use --context")
        return found

    async def _warn_of_obsolete(self, subject: Parent, name: str) -> None:
        """Warn about objects of an earlier output that this one lacks, because an apply does not delete them."""
        reader = self.planner.reader
        for kind in sorted(ROLES | BINDINGS):
            try:
                listing = await reader.list(await reader.any_version(*kind), fields=f"metadata.name={name}", metadata=True)
            except Unreadable as problem:
                self._note(subject, f"obsolete objects of an earlier output are not reported, because {problem.denied}")
                return
            keys = (Key(*kind, text_at(each, "metadata", "namespace"), name) for each in listing.items)
            for key in (key for key in keys if key not in self.output.objects):
                command = f"kubectl delete {key.kind.lower()} {name}{f' -n {key.namespace}' if key.namespace else ''}"
                self._note(subject, f"a {key.kind} of an earlier output is no longer needed: run `{command}`")
