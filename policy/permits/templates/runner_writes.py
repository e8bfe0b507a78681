"""The writes that each permit of a template needs, as far as they are known without a request.

A template that is not Ready refuses all requests. A target therefore counts only if a denial proves that its permits would fail.
"""

from collections.abc import Iterator
from dataclasses import replace

from copyhold.apis.intent import Creation, Identity
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.values import value_class
from copyhold.policy.rbac.needs import Outline, target_kind, targets_of
from copyhold.policy.rbac.placeholders import is_fixed, placeholder
from copyhold.policy.read.denials import see_rbac

LIMIT = 5
"""How many targets are checked, and how many values of a parameter. A tenant chooses the size of a template."""

_REQUEST_NAME = placeholder("request.name")  # no role can list its values
_OWN_NAMESPACE = ("", placeholder("request.namespace"))


@value_class
class Write:
    """The runner needs the `verbs` on one of the `names` in one of the `namespaces`.

    The name "" stands for all. Without `namespaces`, the target is in the namespace of the permit.
    """

    api_version: str
    kind: str
    names: tuple[str, ...]
    namespaces: tuple[str, ...]
    verbs: tuple[str, ...]


def needed_writes(written: Outline, outlined: Outline) -> list[tuple[Write, ...]]:
    """Each entry has the writes of which the runner needs one. `outlined` has placeholders, and the documents of each `template`.

    The `targets` without a condition are always applied. If there are none, a permit needs one of the other targets.
    """
    always = [
        replace(masked, targets=masked.targets[: len(group.targets)])
        for group, masked in zip(written.groups, outlined.groups, strict=True)
        if not group.policy.condition
    ]
    if certain := list(dict.fromkeys(filter(None, _writes(replace(outlined, groups=tuple(always)))))):
        return [(each,) for each in certain[:LIMIT]]
    possible = list(dict.fromkeys(_writes(outlined)))
    return [tuple(filter(None, possible))] if 0 < len(possible) <= LIMIT and None not in possible else []


def _writes(outline: Outline) -> Iterator[Write | None]:
    return (_write(target, group.policy.creation, outline) for group in outline.groups for target in targets_of(group))


def _write(target: Manifest, creation: Creation, outline: Outline) -> Write | None:
    """None if a role could list values that the template does not show."""

    def values(text: str) -> tuple[str, ...]:
        found = (text,) if is_fixed(text) else outline.choices.get(text, ())
        return found if len(found) <= LIMIT else ()

    name, namespace = (text_at(target, "metadata", field) for field in ("name", "namespace"))
    names = ("",) if _REQUEST_NAME in name else values(name)
    namespaces = () if namespace in _OWN_NAMESPACE else values(namespace)
    if not (target_kind(target) and name and names and (namespaces or namespace in _OWN_NAMESPACE)):
        return None
    verbs = ("create", "patch") if creation is Creation.OWNER else ("patch",)  # a prune role alone allows a patch
    return Write(target["apiVersion"], target["kind"], names, namespaces, verbs)


def write_denial(runner: Identity, write: Write, argument: str) -> str:
    """The message for a write that the runner may make nowhere. `argument` names the template in a command."""
    return (
        f"ServiceAccount {runner.namespace}/{runner.name} may not apply the template's {write.kind}, so each permit would fail: "
        f"bind a role with the verbs get, create, patch and delete to it{see_rbac(argument)}"
    )
