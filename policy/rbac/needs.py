"""Computes the minimal permissions for the sources, the targets and the inventory of one parent or permit template.

A target is created by a server-side apply, whose path has the name. `resourceNames` therefore limits the verb `create` too.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from itertools import product
from typing import Any, NamedTuple

from copyhold.apis.intent import Creation, Deletion, Family, Group, Identity, Policy, Query
from copyhold.apis.kind import find
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, GROUP, RBAC, TENANT_LABEL, Manifest, split_api_version, text_at
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.kube.jobs import JOB
from copyhold.policy.kube.lists import is_list
from copyhold.policy.rbac.permissions import BINDINGS, PRUNING, ROLES, WRITE, GroupKind, Permission
from copyhold.policy.rbac.placeholders import UNKNOWN, is_fixed, placeholder
from copyhold.policy.render.bind_roles import BIND_ROLES
from copyhold.policy.tenancy import fixed_names
from copyhold.policy.wording.lists import some

EVERYWHERE = ("",)
"""The namespaces of a parent that can reach any namespace."""

_OWN_NAMESPACE = (placeholder("namespace.metadata.name"), placeholder("request.namespace"))
_ITEM_NAMESPACE = placeholder("item.metadata.namespace")
_OWN_TENANT = placeholder("tenant.metadata.name")
_NAMESPACE = ("", "Namespace")
_GRANTING = frozenset({"bind", "escalate", "impersonate", "impersonate-on"})
"""The verbs that grant more, up to their first colon. Constrained impersonation adds a mode, as in `impersonate:user-info`."""

_BY_HAND = "grant that with a role of your own"


class RoleScope(StrEnum):
    """Whether the namespaces that a cluster-scoped parent names get RoleBindings, which exist only as long as they do."""

    AUTO = "auto"
    CLUSTER = "cluster"
    NAMESPACE = "namespace"

    def resolved(self, account: Identity) -> RoleScope:
        """The scope for a ServiceAccount. By default, only one that no team can use gets more than its parent names."""
        if self is not RoleScope.AUTO:
            return self
        return RoleScope.CLUSTER if account.namespace == ACCOUNTS_NAMESPACE else RoleScope.NAMESPACE


class ResourceName(NamedTuple):
    """The resource name and the scope of a kind."""

    plural: str
    namespaced: bool


@value_class
class Outline:
    """The parts of a parent or a permit template on which its permissions depend.

    The strings of `groups` have placeholders for their expressions, and the documents of a `template` are among the `targets`.
    """

    groups: tuple[Group, ...]
    namespaces: tuple[str, ...] = EVERYWHERE  # of its units
    per_namespace: bool = False  # each target is in the namespace of its unit
    home: str = ""  # the namespace of the object; a tenant controls an object that has one
    confined: bool = False  # it can reach only `namespaces`
    shared: bool = False  # tenants can use its ServiceAccount through other objects
    choices: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # the possible values of placeholders
    records: tuple[Record, ...] = ()
    scope: RoleScope = RoleScope.NAMESPACE
    fail_safe: bool = False  # each namespace with a target also gets a Job
    bind_roles: tuple[str, ...] = ()  # the roles that a computed `roleRef` may name

    @property
    def may_escalate(self) -> bool:
        """Whether its ServiceAccount may get the verbs `bind` and `escalate`."""
        return not (self.home or self.shared)


@dataclass(slots=True)
class Needs:
    """The permissions of the ServiceAccount, the (group, plural) that the controller watches, and warnings for the user."""

    permissions: set[Permission] = field(default_factory=set)
    resources: set[tuple[str, str]] = field(default_factory=set)
    warnings: list[str] = field(default_factory=list)
    gaps: list[str] = field(default_factory=list)  # those of the warnings that make the parent fail without other roles
    releasing: set[Permission] = field(default_factory=set)  # those that prune targets other than roles and bindings
    revoking: set[Permission] = field(default_factory=set)  # those that prune roles and bindings
    reads: set[Permission] = field(default_factory=set)  # those that read sources, in their namespaces whatever the scope


def targets_of(group: Group) -> Iterator[Manifest]:
    """The targets of a group, and outlines of its copies. A list is replaced by its items."""
    waiting = list(group.targets)
    for target in waiting:
        kind, items = text_at(target, "kind"), target.get("items")
        outline = target | {"apiVersion": text_at(target, "apiVersion"), "kind": kind, "items": None}
        if "items" not in target or not is_list(outline):
            yield target
            continue
        implied = {} if kind == "List" else {"apiVersion": target.get("apiVersion"), "kind": kind.removesuffix("List")}
        listed = items if isinstance(items, list) else [items] if items else []
        waiting += [implied | (item if isinstance(item, dict) else {}) for item in listed]
    for query in group.copies:
        metadata = {"name": query.copy_name or query.name or UNKNOWN}
        yield {"apiVersion": query.api_version, "kind": query.kind, "metadata": metadata, "rules": UNKNOWN}


def source_kind(query: Query) -> GroupKind:
    """The API group and the kind of a source."""
    return split_api_version(query.api_version)[0], query.kind


def target_kind(target: Manifest) -> GroupKind | None:
    """The API group and the kind of a target, or None if a template computes them."""
    api_version, kind = text_at(target, "apiVersion"), text_at(target, "kind")
    group, version = split_api_version(api_version)
    known = version and (group or is_fixed(version)) and re.fullmatch(r"[a-z0-9.-]*/[A-Za-z][A-Za-z0-9-]*", f"{group}/{kind}")
    return (group, kind) if known else None


def read_kinds(groups: Iterable[Group]) -> set[GroupKind]:
    """The kinds of the sources."""
    return {source_kind(query) for group in groups for query in group.queries.values()}


def written_kinds(groups: Iterable[Group]) -> set[GroupKind]:
    """The kinds of the targets, as far as they are known without rendering."""
    return {kind for group in groups for target in targets_of(group) if (kind := target_kind(target))}


def needs(outline: Outline, resources: Mapping[GroupKind, ResourceName]) -> Needs:
    """The permissions that an outline needs. `resources` must have every kind that it reads or writes."""
    collector = _Collector(outline, resources)
    for position, group in enumerate(outline.groups):
        collector.add_group(group, group.place or f"spec.resources[{position}]")
    collector.add_bindings()
    collector.add_records()
    return collector.result()


class _Target(NamedTuple):
    place: str
    kind: GroupKind
    manifest: Manifest
    policy: Policy
    namespaces: tuple[str, ...]

    @property
    def name(self) -> str:
        return text_at(self.manifest, "metadata", "name") or UNKNOWN


@dataclass(slots=True)
class _Collector:
    outline: Outline
    resources: Mapping[GroupKind, ResourceName]
    found: Needs = field(default_factory=Needs)
    targets: list[_Target] = field(default_factory=list)
    covered: list[_Target] = field(default_factory=list)  # the roles whose permissions the ServiceAccount gets
    incomplete: bool = False  # a template computes the kind of a target

    def add_group(self, group: Group, place: str) -> None:
        units = self._units(group)
        for query in filter(None, (*group.context, group.for_each)):
            self._add_source(query, units, units)
        for query in group.copies:
            self._add_source(query, (self.outline.home,), units)
        copies = list(targets_of(replace(group, targets=())))
        for manifest in targets_of(group):
            if (kind := target_kind(manifest)) is None:
                self.incomplete = True
                remedy = "write them literally, or apply the parent and run this command with --context, which reads its status"
                self._warn(place, f"a template computes the apiVersion or the kind of a target, so it may be missing: {remedy}")
                continue
            stated = self._stated_namespace(group, manifest)
            # The copy of a Secret is recreated without a dry run, which would need `create` for every name.
            policy = replace(group.policy, recreate=False) if kind == ("", "Secret") and manifest in copies else group.policy
            target = _Target(place, kind, manifest, policy, self._namespaces(kind, stated, units, units))
            self.targets.append(target)
            self._add_target(target, units)

    def _stated_namespace(self, group: Group, manifest: Manifest) -> str:
        """The namespace of a target, or "" for that of its unit."""
        stated = text_at(manifest, "metadata", "namespace")
        if group.for_each is None:
            return "" if self.outline.per_namespace else stated
        is_beside_item = stated == _ITEM_NAMESPACE or not (stated or self.outline.per_namespace)
        return group.for_each.namespace if is_beside_item else stated

    def _units(self, group: Group) -> tuple[str, ...]:
        names, known = fixed_names(group), self.outline.namespaces
        return known if names is None else tuple(sorted(names if known == EVERYWHERE else names.intersection(known)))

    def _values(self, text: str) -> tuple[str, ...]:
        """The values that a name can have, or only "" if it can have any."""
        return (text,) if is_fixed(text) else self.outline.choices.get(text, ("",))

    def _namespaces(self, kind: GroupKind, stated: str, default: tuple[str, ...], units: tuple[str, ...]) -> tuple[str, ...]:
        if not self.resources[kind].namespaced:
            return EVERYWHERE
        found = default if not stated else units if stated in _OWN_NAMESPACE else self._values(stated)
        return self.outline.namespaces if found == EVERYWHERE and self.outline.confined else found

    def _grant(self, namespaces: Iterable[str], group: str, plural: str, names: Iterable[str], verbs: Iterable[str]) -> None:
        self.found.permissions.update(_each(namespaces, group, plural, names, verbs))

    def _use(self, kind: GroupKind, namespaces: Iterable[str], names: Iterable[str], verbs: Iterable[str]) -> None:
        self.found.resources.add(resource := (kind[0], self.resources[kind].plural))
        self._grant(namespaces, *resource, names, verbs)

    def _warn(self, place: str, message: str) -> None:
        self.found.warnings.append(f"{place}: {message}" if place else message)

    def _add_source(self, query: Query, default: tuple[str, ...], units: tuple[str, ...]) -> None:
        kind = source_kind(query)
        namespaces = self._namespaces(kind, query.namespace, default, units)
        names, verbs = self._values(query.name), ["get" if query.name else "list"]
        self._use(kind, namespaces, names, verbs)
        self.found.reads.update(_each(namespaces, kind[0], self.resources[kind].plural, names, verbs))

    def _add_target(self, target: _Target, units: tuple[str, ...]) -> None:
        names, unused = self._values(target.name), {"delete"} if target.policy.deletion is Deletion.ORPHAN else set()
        if target.kind == _NAMESPACE and target.name in _OWN_NAMESPACE:  # it exists, so it can only be adopted
            names, unused = units, {"create", "delete"}
        self._use(target.kind, target.namespaces, names, set(WRITE) - unused)
        self._add_release(target.kind, self.resources[target.kind].plural, target.namespaces, names, set(PRUNING) - unused)
        if target.policy.recreate and "delete" not in unused:  # its dry run is a POST, which has no name
            self._use(target.kind, target.namespaces, [""], ["create"])
        if self.outline.fail_safe and self.resources[target.kind].namespaced:
            self._grant(target.namespaces, JOB[0], "jobs", [""], WRITE)
        if target.kind in ROLES:
            self._add_role(target)
        elif target.kind == _NAMESPACE:
            self._add_assignment(target)
        elif (kind := find(*target.kind)) is not None and kind.is_parent and (kind.family is Family.NATIVE or self.outline.home):
            remedy = (
                "pipe the output of `copyhold render` to this command too, with `-f -`; "
                "if it names a ServiceAccount, grant the outer parent's ServiceAccount the verb impersonate on that one"
            )
            self._warn(
                target.place, f"a {kind.kind} is a parent itself, and the permissions for its targets are missing: {remedy}"
            )

    def _add_release(
        self, kind: GroupKind, plural: str, namespaces: Iterable[str], names: Iterable[str], verbs: Iterable[str]
    ) -> None:
        found = self.found.revoking if kind in ROLES | BINDINGS else self.found.releasing
        found.update(_each(namespaces, kind[0], plural, names, verbs))

    def _allow_rbac_writes(self, permissions: Iterable[Permission]) -> None:
        """RBAC requires these for every patch of a role or a binding, also for one that releases or orphans it."""
        for each in permissions:
            self.found.permissions.add(each)
            self.found.revoking.add(each)

    def _add_assignment(self, namespace: _Target) -> None:
        """Add the permission to label a Namespace for a Tenant, unless a tenant could choose that Tenant."""
        tenant = text_at(namespace.manifest, "metadata", "labels", TENANT_LABEL)
        if not tenant:
            return
        names = self._values(tenant)
        if self.outline.may_escalate and (all(names) or tenant == _OWN_TENANT):
            self._grant(EVERYWHERE, GROUP, "tenants", names, ["assign"])
        else:
            self._warn(namespace.place, f"the label {TENANT_LABEL} needs the verb assign on each possible Tenant: {_BY_HAND}")

    def _add_role(self, role: _Target) -> None:
        """Add the permissions to write a role. RBAC requires all permissions in the role, or the broader verb `escalate`."""
        partial = role.policy.creation is not Creation.OWNER and ("rules" not in role.manifest or bool(role.policy.merge_lists))
        granted = None if partial or role.manifest.get("aggregationRule") else self._role_permissions(role)
        if granted is not None:
            self._allow_rbac_writes(granted)
            self.covered.append(role)
            return
        cause = f"the rules of a {role.kind[1]} have a wildcard, or are not all written literally"
        if not self.outline.may_escalate:
            self._warn(role.place, f"{cause}, and the ServiceAccount needs every permission in them: {_BY_HAND}")
            return
        plural = self.resources[role.kind].plural
        self._allow_rbac_writes(_each(role.namespaces, RBAC, plural, self._values(role.name), ["escalate"]))
        self._warn(role.place, f"{cause}, so the output has the verb escalate, which can grant any permission: review it")

    def _role_permissions(self, role: _Target) -> set[Permission] | None:
        """The permissions in the rules of a role, or None if they are unknown or have a wildcard."""
        rules, found = role.manifest.get("rules") or [], set[Permission]()
        for rule in rules if isinstance(rules, list) else [None]:
            if not isinstance(rule, dict) or not all(map(is_fixed, rule)):
                return None
            groups, plurals, urls, verbs = (
                self._words(rule.get(name)) for name in ("apiGroups", "resources", "nonResourceURLs", "verbs")
            )
            if groups is None or plurals is None or urls is None or verbs is None:
                return None
            names = self._words(rule.get("resourceNames")) or [""]
            found.update(map(Permission._make, product(role.namespaces, groups, plurals, names, verbs)))
            found.update(Permission("", "", url, "", verb) for url in urls for verb in verbs)
        return found

    def _words(self, value: Any) -> list[str] | None:
        """The strings of a list in a rule, or None if one is unknown or has a wildcard."""
        items = value if isinstance(value, list) else [value] if value else []
        if not all(is_fixed(item) or (isinstance(item, str) and item in self.outline.choices) for item in items):
            return None
        words = [word for item in items for word in self._values(item)]
        return None if any("*" in word for word in words) else words

    def add_bindings(self) -> None:
        """Add the permissions to write bindings. RBAC requires all permissions of the role, or `bind` on that role."""
        for target in (target for target in self.targets if target.kind in BINDINGS):
            kind, name = (text_at(target.manifest, "roleRef", part) or UNKNOWN for part in ("kind", "name"))
            if _has_role(self.covered, target, kind, name):
                continue
            names = self._values(name)
            if not all(names) and not _has_role(self.targets, target, kind, name):
                names = self._listed_roles(target) or names
            if not self.outline.may_escalate:
                role = f"{kind} {name}" if is_fixed(kind + name) else "its role"
                remedy = f"if tenants may have them, bind {role} to the ServiceAccount too"
                self._warn(target.place, f"a {target.kind[1]} needs every permission of {role}: {remedy}")
            elif all(names) or _has_role(self.targets, target, kind, name):
                for _, role_kind in ROLES:
                    if role_kind == kind or not is_fixed(kind):
                        self._allow_rbac_writes(_each(target.namespaces, RBAC, f"{role_kind.lower()}s", names, ["bind"]))
            else:
                cause = f"the roleRef of a {target.kind[1]} is not written literally"
                remedy = f"list the roles that it may name in metadata.annotations, as in `{BIND_ROLES}: view,edit`"
                self._warn(target.place, f"{cause}, and the ServiceAccount needs bind on each possible role: {remedy}")
                self.found.gaps.append(self.found.warnings[-1])

    def _listed_roles(self, binding: _Target) -> tuple[str, ...]:
        listed = self.outline.bind_roles
        names = tuple(name for name in listed if not re.search(r"[*/%\s]", name))
        if wrong := sorted(set(listed).difference(names)):
            self._warn(binding.place, f"{some(wrong)} in the annotation {BIND_ROLES} is ignored: write names, as in `view,edit`")
        return names

    def add_records(self) -> None:
        """Add the permissions for recorded targets that the groups do not show: those to prune, and those whose kind is
        computed.
        """
        planned = frozenset(self.found.permissions)
        reaches_all = self.outline.per_namespace and any(self._units(group) == EVERYWHERE for group in self.outline.groups)
        anywhere = reaches_all and self.incomplete  # an old target may be from a spec that named only its namespace
        for record in (record for record in self.outline.records if record.resource):
            group, kind, namespace, name = record.key
            released = record.policy.deletion is Deletion.ORPHAN or not (record.created or record.pending)
            removing = ("get", "patch") if released else PRUNING
            verbs = WRITE if self.incomplete else removing
            missing = [verb for verb in verbs if not Permission(namespace, group, record.resource, name, verb).is_among(planned)]
            namespaces = EVERYWHERE if anywhere else [namespace]
            self._grant(namespaces, group, record.resource, [name], missing)
            self.found.resources.add((group, record.resource))
            self._add_release((group, kind), record.resource, namespaces, [name], removing)
            if "patch" in missing and (group, kind) in ROLES | BINDINGS and (self.incomplete or (released and record.uid)):
                self._warn("status", f"to change {kind} {name}, the ServiceAccount needs the permissions in it: {_BY_HAND}")

    def result(self) -> Needs:
        permissions = self.found.permissions if self.outline.may_escalate else self._for_tenants()
        releasing = {each for each in self.found.releasing if each.is_among(permissions)}
        revoking = {each for each in self.found.revoking if each.is_among(permissions)}
        reads = self.found.reads & permissions
        if self.outline.may_escalate and self.outline.scope is RoleScope.CLUSTER:
            permissions, releasing, revoking = map(_cluster_wide, (permissions, releasing, revoking))
        self._warn_of_secrets(permissions)
        if any(each.verb == "bind" and not each.name for each in permissions):
            self._warn("", "the output has the verb bind without resourceNames, which can grant any role: review it")
        used = self.found.resources & {(each.group, each.resource) for each in permissions}
        return Needs(permissions, used, list(dict.fromkeys(self.found.warnings)), self.found.gaps, releasing, revoking, reads)

    def _warn_of_secrets(self, permissions: set[Permission]) -> None:
        places = {each.namespace for each in permissions if (each.group, each.resource, each.name) == ("", "secrets", "")}
        if places:
            where = "the whole cluster" if "" in places else f"namespace {some(sorted(places))}"
            self._warn("", f"the output grants access to every Secret in {where}: to avoid that, write the names literally")

    def _for_tenants(self) -> set[Permission]:
        """Drop the permissions that a tenant must not get: cluster-wide ones, those that grant more, and other namespaces."""
        outline = self.outline
        refused = {
            each
            for each in self.found.permissions
            if each.verb.partition(":")[0] in _GRANTING
            or (outline.home and not each.namespace)
            or (outline.confined and each.namespace not in outline.namespaces)
        }
        if refused:
            listed = some(sorted(set(map(str, refused))))
            self._warn("", f"tenants can use its ServiceAccount, so the output leaves out {listed}: if that is safe, {_BY_HAND}")
        return self.found.permissions - refused


def _each(namespaces: Iterable[str], group: str, plural: str, names: Iterable[str], verbs: Iterable[str]) -> Iterator[Permission]:
    return map(Permission._make, product(namespaces, [group], [plural], names, verbs))


def _cluster_wide(permissions: Iterable[Permission]) -> set[Permission]:
    return {each._replace(namespace="") for each in permissions}


def _has_role(roles: Iterable[_Target], binding: _Target, kind: str, name: str) -> bool:
    """Whether the role of a binding is among these targets."""
    return name != UNKNOWN and any(
        (role.kind, role.name) == ((RBAC, kind), name) and role.namespaces in (EVERYWHERE, binding.namespaces) for role in roles
    )
