"""Finds the object that an argument `KIND/NAME` or `KIND/NAMESPACE/NAME` names."""

from collections.abc import Sequence

from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.problems import Gone, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.suggest import did_you_mean
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.kube.interfaces import ClusterReader, Resource
from copyhold.manager.kube.resources import CAPSULE_TENANTS
from copyhold.manager.kube.restmapper import has_name
from copyhold.policy.wording.lists import some


def key_of(resource: Resource, manifest: Manifest) -> Key:
    """The key of an object, of which only the metadata may have been read."""
    return Key(resource.group, resource.kind, text_at(manifest, "metadata", "namespace"), manifest["metadata"]["name"])


async def named_object(reader: ClusterReader, text: str, namespace: str) -> tuple[Key, Manifest]:
    """The key and the metadata of the only match. Without any namespace, all are searched. Raises Invalid."""
    word, *names = text.split("/")
    if len(names) not in (1, 2) or not all((word, *names)):
        raise Invalid(Reason.INVALID, "write KIND/NAME or KIND/NAMESPACE/NAME, as in namespace/shop or secret/shop/registry")
    resources = await named_kinds(reader, word)
    if len(names) == 2:
        namespace = names[0]
        resources = [resource for resource in resources if resource.namespaced]
        if not resources:
            raise Invalid(Reason.INVALID, f"this kind has no namespace: write {word}/{names[1]}")

    found = await _search(reader, resources, namespace, names[-1])
    if len(found) > 1:
        raise Invalid(Reason.INVALID, f"several objects have this name: write one of {some(sorted(map(_argument, found)))}")
    if not found:
        place = f" in namespace {namespace}" if namespace and resources[0].namespaced else ""
        raise Invalid(Reason.ABSENT, f"no {resources[0].kind}{place} has the name {names[-1]}: correct the argument")
    return found.popitem()


async def named_kinds(reader: ClusterReader, word: str) -> list[Resource]:
    """The kinds that a word names, in all API groups. Raises Invalid if there is none."""
    # Files can contain Capsule's Tenants without their CRD.
    served = {(each.group, each.kind): each for each in (CAPSULE_TENANTS, *await reader.served())}.values()
    found = [each for each in served if has_name(each, word)]
    if not found:
        hint = did_you_mean(word, {each.kind for each in served}) or "correct it, or add its CRD"
        raise Invalid(Reason.KIND_UNKNOWN, f"the kind {word} is unknown: {hint}")
    return [each for each in found if not each.group] or found  # as in kubectl, the core API takes precedence


async def _search(reader: ClusterReader, resources: Sequence[Resource], namespace: str, name: str) -> dict[Key, Manifest]:
    """The matches in all API groups. A group that the user may not read is an error only if no other has a match."""
    found: dict[Key, Manifest] = {}
    denials = []
    for resource in resources:
        try:
            found |= {key_of(resource, item): item for item in await _matches(reader, resource, namespace, name)}
        except Invalid as problem:
            denials.append(problem)
    if denials and not found:
        raise denials[0]
    return found


async def _matches(reader: ClusterReader, resource: Resource, namespace: str, name: str) -> Sequence[Manifest]:
    is_search = resource.namespaced and not namespace
    try:
        if is_search:
            return (await reader.list(resource, fields=f"metadata.name={name}", metadata=True)).items
        found = await reader.get(resource, namespace if resource.namespaced else "", name, metadata=True)
    except Gone:  # the kind or the namespace does not exist
        return []
    except Unreadable as problem:
        remedy = "name the namespace" if is_search else "write KIND.GROUP if you mean another API group"
        raise Invalid(Reason.FORBIDDEN, f"{problem}, or {remedy}") from problem
    return [] if found is None else [found]


def _argument(key: Key) -> str:
    return "/".join(filter(None, (f"{key.kind}.{key.group}".rstrip("."), key.namespace, key.name)))
