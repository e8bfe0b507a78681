"""Sets the defaults of a CRD, detects name conflicts, and derives the resources that are served for it."""

from collections.abc import Iterable
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.crd.definition_checks import stored_versions, validate_crd
from copyhold.manager.apimachinery.crd.structural import from_crd_version
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.served import Served, TableColumn

__all__ = ["Naming", "columns_of", "default_crd", "naming", "served_of", "stored_versions", "validate_crd"]

VERBS = frozenset({"create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"})
NAME_COLUMN = TableColumn("Name", "string", ".metadata.name", 0, "name")
AGE_COLUMN = TableColumn("Age", "date", ".metadata.creationTimestamp")


def default_crd(crd: Manifest) -> Manifest:
    """Return the CRD with the defaults for `singular`, `listKind` and `conversion`."""
    spec = dict(crd.get("spec") or {})
    names = dict(spec.get("names") or {})
    if not names.get("singular"):
        names["singular"] = (names.get("kind") or "").lower()
    if not names.get("listKind") and names.get("kind"):
        names["listKind"] = f"{names['kind']}List"
    spec["names"] = names
    if spec.get("conversion") is None:
        spec["conversion"] = {"strategy": "None"}
    return crd | {"spec": spec}


def served_of(crd: Manifest) -> list[Served]:
    """Return the served versions of a CRD, in its order. They use the accepted names if the CRD has any."""
    spec = crd["spec"]
    accepted = (crd.get("status") or {}).get("acceptedNames") or {}
    names = accepted if accepted.get("plural") else spec["names"]
    storage = next((version["name"] for version in spec["versions"] if version.get("storage")), "")
    return [_served(crd, version, names, storage) for version in spec["versions"] if version.get("served")]


def _served(crd: Manifest, version: Manifest, names: Manifest, storage: str) -> Served:
    subresources = version.get("subresources") or {}
    return Served(
        group=crd["spec"]["group"],
        version=version["name"],
        kind=names["kind"],
        plural=names["plural"],
        namespaced=crd["spec"]["scope"] == "Namespaced",
        singular=names.get("singular") or names["kind"].lower(),
        short_names=tuple(names.get("shortNames") or ()),
        categories=tuple(names.get("categories") or ()),
        verbs=VERBS,
        subresources=frozenset(name for name in ("status", "scale") if subresources.get(name) is not None),
        scale=subresources.get("scale"),
        storage=storage,
        schema=from_crd_version(version),
        columns=columns_of(version),
        definition=crd["metadata"]["name"],
        ending=bool(crd["metadata"].get("deletionTimestamp")),
        selectable=tuple(each["jsonPath"].removeprefix(".") for each in version.get("selectableFields") or ()),
    )


def _column(column: Manifest) -> TableColumn:
    return TableColumn(
        column["name"],
        column["type"],
        column["jsonPath"],
        column.get("priority") or 0,
        column.get("format") or "",
        column.get("description") or "",
    )


def columns_of(version: Manifest) -> tuple[TableColumn, ...]:
    """Return the columns of a version: the name, then its printer columns, or the age if it has none."""
    own = tuple(_column(column) for column in version.get("additionalPrinterColumns") or ())
    return (NAME_COLUMN, *(own or (AGE_COLUMN,)))


@value_class
class Naming:
    """The accepted names of a CRD, and the reason and message of its NamesAccepted condition."""

    accepted: Manifest
    reason: str = "NoConflicts"
    message: str = "no conflicts found"

    @property
    def all(self) -> bool:
        """True if all requested names were accepted."""
        return self.reason == "NoConflicts"


def naming(crd: Manifest, others: Iterable[Manifest]) -> Naming:
    """Accept each name of the CRD that no other CRD of the API group already has."""
    group = crd["spec"]["group"]
    taken = [(other.get("status") or {}).get("acceptedNames") or {} for other in others if other["spec"]["group"] == group]
    resources = {name for each in taken for name in (each.get("plural"), each.get("singular"), *(each.get("shortNames") or ()))}
    kinds = {name for each in taken for name in (each.get("kind"), each.get("listKind"))}
    wanted, had = crd["spec"]["names"], dict((crd.get("status") or {}).get("acceptedNames") or {})
    accepted, why = dict(had), ("NoConflicts", "no conflicts found")
    for name, reason, used in (
        ("plural", "PluralConflict", resources),
        ("singular", "SingularConflict", resources),
        ("shortNames", "ShortNamesConflict", resources),
        ("kind", "KindConflict", kinds),
        ("listKind", "ListKindConflict", kinds),
    ):
        clash = _clash(wanted.get(name), had.get(name), used)
        if clash:
            why = (reason, clash)
        elif wanted.get(name):
            accepted[name] = wanted[name]
        else:
            accepted.pop(name, None)
    accepted.pop("categories", None)
    if wanted.get("categories"):
        accepted["categories"] = wanted["categories"]
    return Naming(accepted, *why)


def _clash(wanted: Any, had: Any, used: set[Any]) -> str:
    if isinstance(wanted, list):
        problems = [problem for each in wanted if each not in (had or ()) and (problem := _clash(each, None, used))]
        return problems[0] if len(problems) == 1 else f"[{', '.join(problems)}]" if problems else ""
    return f"{quote(wanted)} is already in use" if wanted and wanted != had and wanted in used else ""
