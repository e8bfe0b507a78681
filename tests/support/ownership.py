"""Reads the ownership of a target from its labels and managedFields, independently of the code under test."""

from tests.support.api import Manifest

GROUP = "copyhold.dev"


def manager_of(parent: Manifest) -> str:
    """The field manager of a parent."""
    return f"{GROUP}/{parent['kind'].lower()}/{parent['metadata']['uid']}"


def hold_of(target: Manifest, parent: Manifest) -> str | None:
    """The parent's ownership of the target: `created`, `adopted` or None."""
    hold: str | None = (target["metadata"].get("labels") or {}).get(f"parent.{GROUP}/{parent['metadata']['uid']}")
    return hold


def marks(target: Manifest) -> set[str]:
    """The keys of Copyhold's labels and annotations."""
    metadata = target["metadata"]
    keys = [*(metadata.get("labels") or {}), *(metadata.get("annotations") or {})]
    return {key for key in keys if key.partition("/")[0].endswith(GROUP)}


def holders(target: Manifest) -> set[str]:
    """The field managers of parents that have an entry in managedFields."""
    entries = target["metadata"].get("managedFields") or []
    return {entry["manager"] for entry in entries if entry["manager"].startswith(f"{GROUP}/")}


def owns(target: Manifest, manager: str, *path: str) -> bool:
    """Does this field manager own the field at this path (`data`, `a`) by an apply?"""
    for entry in target["metadata"].get("managedFields") or []:
        if entry["manager"] == manager and entry["operation"] == "Apply":
            fields = entry["fieldsV1"]
            for part in path:
                fields = fields.get(f"f:{part}")
                if fields is None:
                    break
            else:
                return True
    return False
