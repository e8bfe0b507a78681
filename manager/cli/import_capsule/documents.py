"""Converts the documents of an import: Capsule's replications and permit templates. Other objects are kept."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.suggest import closest, correction
from copyhold.manager.cli.import_capsule.go_templates import translate
from copyhold.manager.cli.import_capsule.replications import checked_conversion
from copyhold.manager.dryrun.builtin_kinds import plural
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.permits.validation.template import judge
from copyhold.manager.render.pool import Renderer
from copyhold.policy.capsule.convert import Conversion
from copyhold.policy.capsule.model import KINDS
from copyhold.policy.capsule.permit_kinds import TEMPLATES, is_capsules, permit_kind, refusal
from copyhold.policy.capsule.permit_template import Converted, convert_template
from copyhold.policy.capsule.rbac import needed_verbs, permissions


@dataclass(slots=True)
class Imported:
    """The result of an import. Each message names the file, the object and the field."""

    documents: list[Manifest] = field(default_factory=list)
    rbac: list[Manifest] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)

    def add(self, item: Found, name: str, converted: Conversion | Converted) -> None:
        """Add the conversion of an object."""
        title = ": ".join(filter(None, (item.where, name)))
        self.documents.append(converted.manifest)
        self.warnings += [f"{title}: {message}" for message in dict.fromkeys(converted.warnings)]
        self.errors += [f"{title}: {message}" for message in dict.fromkeys(converted.errors)]


async def import_all(
    found: Sequence[Found], account: Identity | None, renderer: Renderer, served: Sequence[Resource] = ()
) -> Imported:
    """Convert Capsule's objects, and keep the others. With the `served` kinds, also build the RBAC objects."""
    result, known = Imported(), {Ref.of(item.manifest).key for item in found}
    for item in found:
        ref = Ref.of(item.manifest)
        if kind := _meant_kind(ref):
            conversion, objects = await _replication(Parent(kind, item.manifest), account, renderer, served)
            result.add(item, str(conversion.replication), conversion)
            result.rbac += [one for one in objects if Ref.of(one).key not in known]
            known.update(Ref.of(one).key for one in objects)
        elif permit_kind(ref):
            converted = await _permit_template(item.manifest, account, renderer)
            if served:
                converted.warnings.append("spec.impersonation: gets no permissions here: print them with `copyhold rbac -f`")
            result.add(item, f"{ref.kind} {'/'.join(filter(None, (ref.namespace, ref.name)))}", converted)
        else:
            result.documents.append(item.manifest)
    if result.documents == [item.manifest for item in found]:
        result.warnings.append("found no GlobalTenantResource, TenantResource or permit template of Capsule")
    return result


def _meant_kind(ref: Ref) -> Kind | None:
    """The kind of replication that an object is or resembles. A misspelt kind must not be copied as an unrelated document."""
    name = ref.kind if ref.kind in KINDS else closest(ref.kind, KINDS)
    return KINDS[name] if name and is_capsules(ref) else None


async def _replication(
    replication: Parent, account: Identity | None, renderer: Renderer, served: Sequence[Resource]
) -> tuple[Conversion, list[Manifest]]:
    """The conversion, and the RBAC objects."""
    ref, kind, conversion = Ref.of(replication.object), replication.kind, Conversion(replication)
    if (ref.api_version, ref.kind) == (kind.api_version, kind.kind):
        conversion = await checked_conversion(replication, account, renderer)
    else:
        hint = correction((ref.api_version, ref.kind), (kind.api_version, kind.kind))
        conversion.errors.append(f"Capsule has no {ref.api_version} {ref.kind}: {hint}")
    if served and kind.namespaced and not ref.namespace:
        conversion.errors.append("metadata.namespace: is not set, but the RBAC objects need it: add it")
    objects, warnings = _rbac(conversion, served) if served and not conversion.errors else ([], [])
    conversion.warnings += warnings
    return conversion, objects


async def _permit_template(manifest: Manifest, account: Identity | None, renderer: Renderer) -> Converted:
    """Convert a permit template, and run the checks of admission on it."""
    if reason := refusal(manifest):
        return Converted(errors=[reason])
    converted = convert_template(manifest, account, translate)
    if not converted.errors:
        try:
            await judge(converted.manifest, renderer.check)
        except Invalid as problem:
            converted.errors.append(str(problem).removeprefix(f"{TEMPLATES[manifest['kind']].title(converted.manifest)}: "))
    return converted


def _rbac(conversion: Conversion, served: Iterable[Resource]) -> tuple[list[Manifest], list[str]]:
    plurals = {(one.group, one.kind): one.plural for one in served}
    guessed = {kind: plural(kind[1]) for kind in needed_verbs(conversion) if kind not in plurals}
    objects, warnings = permissions(conversion, plurals | guessed)
    remedy = "check the ClusterRole, or add the CRD"
    return objects, warnings + [
        f"spec.resources: assuming that {kind[1]} has the plural {name}: {remedy}" for kind, name in guessed.items()
    ]
