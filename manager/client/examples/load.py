"""Collects the objects that `copyhold up --load` applies from files and folders, in an order that a cluster accepts."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import NATIVE, find
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.client.examples.example import CLUSTER, EXPECT, PARENT, Setup, accounts_of, script
from copyhold.manager.client.examples.script import Script
from copyhold.manager.client.examples.users import users_of
from copyhold.manager.client.planner.inputs import check_served, copyhold_objects
from copyhold.manager.dryrun.files import name_of, read_text
from copyhold.manager.dryrun.manifests import Found, Skipped, helm_hook_warnings, is_script, scan
from copyhold.policy.plan.order import rank
from copyhold.policy.ssa.payload import SERVER_SET
from copyhold.policy.tenancy import TenantSource

SHOWN = 10
"""The maximum number of skipped files that one note lists."""


@value_class
class Load:
    """The objects to apply, the API groups and ServiceAccounts that they need, and notes for the user."""

    setup: Setup
    families: frozenset[Family]
    accounts: Mapping[Family, Identity]
    notes: tuple[str, ...]


def load(paths: Sequence[str]) -> Load:
    """Read files and folders. The files that the steps of an example apply later are left out. Raises Invalid."""
    items = list(scan(paths, whole_examples=True))
    skipped = [item for item in items if isinstance(item, Skipped)]
    later = {file for item in skipped if is_script(item.path) for file in _step_files(item.path)} - set(map(Path, paths))
    found = [item for item in items if isinstance(item, Found) and Path(item.file) not in later]
    notes = [f"skipped {item.warning}" for item in skipped if item.warning]
    if paths and not found:
        hint = notes[0] if notes else "check the path"
        raise Invalid(Reason.INVALID, f"{', '.join(map(name_of, paths))}: contains no Kubernetes objects: {hint}")
    check_served(found)
    notes += helm_hook_warnings(found)
    if others := [str(item.path) for item in skipped if not item.warning]:
        more = f" and {len(others) - SHOWN} more" if len(others) > SHOWN else ""
        notes.append(f"skipped, because they are hidden or not manifests: {', '.join(others[:SHOWN])}{more}")
    notes += [f"skipped {file}, because a step of {EXPECT} applies it: apply it with kubectl" for file in sorted(later)]
    latest: dict[Key, Found] = {}
    for item in found:
        key = Ref.of(item.manifest).key
        notes += [f"skipped {latest[key].where}, because {item.where} defines {key} again"] if key in latest else []
        latest[key] = item
    objects = tuple(_without_server_fields(latest[key].manifest) for key in sorted(latest, key=_position))
    families = NATIVE | {kind.family for _, kind in copyhold_objects(item for item in items if isinstance(item, Found))}
    setup = Setup(Path(), objects, (), {key: item.where for key, item in latest.items()})
    return Load(setup, families, example_accounts(paths), tuple(notes))


def example_accounts(paths: Iterable[str]) -> dict[Family, Identity]:
    """The ServiceAccounts for Templates that the example folders among these paths name. Raises Invalid."""
    return {family: account for each in _scripts(paths) for family, account in accounts_of(each).items()}


def example_tenants(paths: Iterable[str]) -> TenantSource:
    """Capsule, if an example folder among these paths uses its Tenants. Raises Invalid."""
    capsule = any(each.tenants is TenantSource.CAPSULE for each in _scripts(paths))
    return TenantSource.CAPSULE if capsule else TenantSource.COPYHOLD


def example_users(paths: Iterable[str], setup: Setup) -> dict[str, tuple[str, ...]]:
    """The users that the example folders among these paths or the loaded bindings name, with their groups. Raises Invalid."""
    return users_of(_scripts(paths), setup.objects)


def _scripts(paths: Iterable[str]) -> list[Script]:
    files = [str(file) for path in paths if (file := Path(path, EXPECT)).is_file() and is_script(file)]
    return [script(file, read_text(file)) for file in files]


def _step_files(expect: Path) -> Iterator[Path]:
    for step in script(str(expect), read_text(str(expect))).steps:
        names = (Path(each) for each in step.apply if isinstance(each, str))
        yield from (expect.parent / name for name in names if name.parts[:1] not in ((PARENT,), (CLUSTER,)))


def _position(key: Key) -> tuple[int, int]:
    """Parents come after everything that they read, and permits after their templates."""
    kind = find(key.group, key.kind)
    return (0 if kind is None or not kind.is_parent else 1 + kind.traits.temporary), rank(key)


def _without_server_fields(manifest: Manifest) -> Manifest:
    """The output of `kubectl get` has a UID and a resourceVersion, which a new cluster rejects."""
    return manifest | {"metadata": {name: value for name, value in manifest["metadata"].items() if name not in SERVER_SET}}
