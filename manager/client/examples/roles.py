"""Provides Copyhold's roles to the examples that need them. `make chart` copies the files from `deploy`."""

import json
from collections.abc import Iterator, Sequence
from pathlib import Path

import yaml

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.permissions.roles import Role

SHIPPED = Path(__file__).with_name("roles-users.yaml")


def user_roles() -> tuple[Manifest, ...]:
    """The shipped ClusterRoles. They have no aggregation labels, so `edit` and `admin` do not change."""
    roles = list(yaml.load_all(SHIPPED.read_text(encoding="utf-8"), yaml.CSafeLoader))
    return tuple(_standalone(role, roles) for role in roles)


def restarter_roles(namespace: str) -> tuple[Manifest, ...]:
    """The policy and the role for restarts by a controller in this namespace. A local controller may impersonate anyone."""
    text = SHIPPED.with_name("restarter.yaml").read_text(encoding="utf-8")
    objects = json.loads(json.dumps(list(yaml.load_all(text, yaml.CSafeLoader))).replace("copyhold-system", namespace))
    return tuple(each for each in objects if "namespace" not in each["metadata"])


def _standalone(role: Manifest, roles: Sequence[Manifest]) -> Manifest:
    """The role without labels, and with the rules that it would aggregate."""
    parts = [part for part in roles if Role.of(role).takes(Role.of(part))] or [role]
    rules = [rule for part in parts for rule in part["rules"]]
    return {
        "apiVersion": role["apiVersion"],
        "kind": role["kind"],
        "metadata": {"name": role["metadata"]["name"]},
        "rules": rules,
    }


def bound_roles(objects: Sequence[Manifest]) -> tuple[Manifest, ...]:
    """The shipped ClusterRoles that these objects bind."""
    references = list(_role_refs(list(objects)))
    return tuple(role for role in user_roles() if any(_refers_to(reference, role) for reference in references))


def _role_refs(value: object) -> Iterator[object]:
    """Each `roleRef` at any depth, because a binding may be the target of a parent or a permit template."""
    if isinstance(value, dict):
        if "roleRef" in value:
            yield value["roleRef"]
        yield from _role_refs(list(value.values()))
    elif isinstance(value, list):
        for each in value:
            yield from _role_refs(each)


def _refers_to(reference: object, role: Manifest) -> bool:
    return isinstance(reference, dict) and (reference.get("kind"), reference.get("name")) == (
        role["kind"],
        role["metadata"]["name"],
    )
