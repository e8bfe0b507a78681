"""Decides in which namespaces the console looks for permit templates, and groups those that it finds."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

from copyhold.apis.copyhold.resourcepermit import TemplateKind
from copyhold.apis.meta import Manifest

_SYSTEM = ("kube-", "copyhold-")


class Offered(NamedTuple):
    """A template, and the namespaces in which the user can request it."""

    template: Manifest
    namespaces: list[str]


def likely_first(namespaces: Collection[str], own: Iterable[str], templates: Iterable[Manifest]) -> list[str]:
    """The user's `own` namespaces, then those that a readable template offers access to, and those of the system last."""
    named = {name for template in templates for name in _offered_in(template)}
    return list(dict.fromkeys([*own, *sorted(namespaces, key=lambda name: (name not in named, name.startswith(_SYSTEM), name))]))


def _offered_in(template: Manifest) -> Sequence[str]:
    home = template["metadata"].get("namespace")
    return [home] if home else (template.get("status") or {}).get("namespaces") or ()


def grouped(found: Mapping[str, Iterable[Manifest]]) -> list[Offered]:
    """The templates of these namespaces, by name. A global one appears once, but equal local names are different templates."""
    offers: dict[tuple[str, str], Offered] = {}
    for namespace, templates in found.items():
        for template in templates:
            key = template["metadata"]["name"], namespace if template["kind"] == TemplateKind.LOCAL else ""
            offers.setdefault(key, Offered(template, [])).namespaces.append(namespace)
    return [offers[key] for key in sorted(offers)]
