"""Checks the objects in a user's files, so that a mistake in a kind or an API group cannot hide a parent from a command."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from copyhold.apis.copyhold.common import SHARING_GROUP
from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Kind, Parent, find, kinds
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, GROUP, Ref, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import closest, correction, did_you_mean, did_you_mean_kind
from copyhold.manager.dryrun.builtin_kinds import well_known
from copyhold.manager.dryrun.folder import Folder, declared_kinds, is_crd
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.dryrun.preview import no_preview
from copyhold.manager.dryrun.validation import Validating, crd_errors
from copyhold.manager.kube.interfaces import Resource

COMMON_NAMES = frozenset({"Tenant", "Template", "TemplateInstance"})
"""Kinds that other projects have too, such as Capsule and OpenShift."""


class InputErrors(Invalid):
    """Mistakes in objects of the files. `errors` has each object with its message."""

    def __init__(self, errors: Sequence[tuple[Found, str]]) -> None:
        self.errors = [(item, f"{item.where} (document {item.document}): {message}") for item, message in errors]
        super().__init__(Reason.INVALID, self.errors[0][1])
        for _, message in self.errors[1:]:
            self.add_note(message)


def check_served(found: Sequence[Found]) -> None:
    """Raise InputErrors for broken CRDs, and for objects that look like Copyhold's or Capsule's but are not served."""
    definitions = [item for item in found if is_crd(item.manifest)]
    _raise((item, f"{Ref.of(item.manifest)}: {error}") for item in definitions for error in crd_errors(item.manifest)[:1])
    declared = {(each.group, each.kind) for each in declared_kinds(item.manifest for item in definitions)}
    known = {(each.api_version, each.kind) for each in well_known()}
    refs = ((item, Ref.of(item.manifest)) for item in found)
    unknown = ((item, ref) for item, ref in refs if (ref.api_version, ref.kind) not in known)
    _raise((item, f"{ref.kind} {ref.name}: {why}") for item, ref in unknown if (why := _mistake(ref, declared)))


def check_fields(found: Sequence[Found]) -> None:
    """Raise InputErrors for invalid Namespaces, Tenants, permits and permit templates. Other errors are part of the plan."""
    _raise(_invalid_objects(found))


def check_enabled(found: Iterable[Found], served: Collection[tuple[str, str]]) -> None:
    """Raise InputErrors for Template Operator's kinds that a cluster with Copyhold lacks. `served` has (group, kind)."""
    if any(group == GROUP for group, _ in served):
        _raise(
            (item, f"{kind.title(item.manifest)}: the cluster does not serve {kind.group}: install Copyhold with {kind.family}")
            for item, kind in copyhold_objects(found)
            if kind.family is not Family.NATIVE and (kind.group, kind.kind) not in served
        )


def namespaced(found: Sequence[Found], served: Sequence[Resource] = ()) -> list[Found]:
    """The objects whose kind is known to be namespaced."""
    declared = declared_kinds(item.manifest for item in found if is_crd(item.manifest))
    scoped = {(each.group, each.kind) for each in (*well_known(), *declared, *served) if each.namespaced}
    return [item for item in found if Ref.of(item.manifest).key[:2] in scoped]


def check_namespace(found: Sequence[Found], namespace: str, served: Sequence[Resource] = ()) -> None:
    """Raise InputErrors for the objects of another namespace, as `kubectl apply -n` refuses them."""
    refs = ((item, Ref.of(item.manifest)) for item in namespaced(found, served))
    why = f"metadata.namespace differs from -n {namespace}: omit -n, or read only the files for that namespace"
    _raise((item, f"{ref}: {why}") for item, ref in refs if ref.namespace not in ("", namespace))


def in_namespace(item: Found, namespace: str) -> Found:
    """The object with this namespace."""
    return replace(item, manifest=item.manifest | {"metadata": item.manifest["metadata"] | {"namespace": namespace}})


def offline_notes(found: Sequence[Found]) -> Iterator[str]:
    """Notes about objects that are probably missing or misspelt, when the files replace a cluster."""
    refs = [Ref.of(item.manifest) for item in found]
    accounts = {f"{ref.namespace}/{ref.name}" for ref in refs if ref.kind == "ServiceAccount"}
    for item, kind in copyhold_objects(found):
        name = text_at(item.manifest, "spec", "serviceAccount", "name")
        home = Ref.of(item.manifest).namespace if kind.namespaced else ACCOUNTS_NAMESPACE
        namespace = text_at(item.manifest, "spec", "serviceAccount", "namespace") or home
        if name and (named := f"{namespace}/{name}") not in accounts and (hint := did_you_mean(named, accounts)):
            yield f"{item.where}: {kind.title(item.manifest)}: the ServiceAccount {named} does not exist in the files: {hint}"
    if not any(ref.kind == "Namespace" for ref in refs):
        yield "the files contain no Namespace, and no cluster is read: add the Namespaces and Tenants with -f, or use --context"


def copyhold_objects(found: Iterable[Found]) -> Iterator[tuple[Found, Kind]]:
    """The objects of the kinds that Copyhold serves, each with its kind."""
    for item in found:
        ref = Ref.of(item.manifest)
        if kind := find(ref.group, ref.kind):
            yield item, kind


def parent_names(found: Iterable[Found]) -> tuple[str, ...]:
    """The parents in the files except permits, as the arguments `KIND/NAME` and `KIND/NAMESPACE/NAME`."""
    parents = (Parent(kind, item.manifest) for item, kind in copyhold_objects(found) if kind.lower and not kind.traits.temporary)
    return tuple("/".join(filter(None, (each.kind.crd_name, each.namespace, each.name))) for each in parents)


def _invalid_objects(found: Sequence[Found]) -> Iterator[tuple[Found, str]]:
    schemas = Validating(Folder(), no_preview)
    for item in found:
        if (item.manifest["apiVersion"], item.manifest["kind"]) == ("v1", "Namespace"):
            yield from ((item, f"{Ref.of(item.manifest)}: {error}") for error in schemas.errors(item.manifest, complete=False))
    for item, kind in copyhold_objects(found):
        if kind.family is Family.NATIVE and (not kind.is_parent or kind.traits.temporary):
            try:
                kind.parse(item.manifest)
            except Invalid as problem:
                yield item, str(problem)


def _raise(errors: Iterable[tuple[Found, str]]) -> None:
    if listed := list(errors):
        raise InputErrors(listed)


def _mistake(ref: Ref, declared: Collection[tuple[str, str]]) -> str:
    """The reason why Copyhold would ignore an object that is probably meant for it, or an empty string."""
    names = {kind.kind for kind in kinds(EVERY)}
    name = ref.kind if ref.kind in names else closest(ref.kind, names)
    candidates = [kind for kind in kinds(EVERY) if kind.kind == name]
    api_version = ref.api_version.lower()
    if "capsule" in api_version and name not in (None, *COMMON_NAMES):
        converter = ", which `copyhold import capsule` prints" if candidates[0].sharing_group == SHARING_GROUP else ""
        return f"Copyhold does not serve Capsule's API ({ref.api_version}): use {candidates[0].api_version} {name}{converter}"
    if (ref.group, ref.kind) in declared:
        return ""
    groups = {kind.group for kind in kinds(EVERY)}
    group = ref.group if ref.group in groups else closest(ref.group, groups)
    in_group = [kind for kind in candidates if kind.group == group]
    # Other projects have kinds such as TenantResourceQuota, so a kind in another API group must have almost the same name.
    same_name = name is not None and abs(len(name) - len(ref.kind)) <= 2
    ownerless = "." not in ref.group or ("stakater" in api_version and name != "Tenant")
    if in_group or "copyhold" in api_version or group == GROUP or (same_name and (ownerless or name not in COMMON_NAMES)):
        meant = next(iter(in_group or candidates), None)
        if meant is None:
            hint = f"its kinds are {', '.join(kind.kind for kind in kinds())}"
        else:
            hint = correction((ref.api_version, ref.kind), (meant.api_version, meant.kind))
        return f"Copyhold does not serve {ref.api_version} {ref.kind}: {hint}"
    if "." in ref.group:
        return ""
    # No CRD can define an API group without a dot.
    hint = did_you_mean_kind(ref.api_version, ref.kind, ((each.api_version, each.kind) for each in well_known()))
    return f"Kubernetes does not serve {ref.api_version} {ref.kind}: {hint or 'correct apiVersion and kind'}"
