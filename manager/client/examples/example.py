"""Reads and validates an example folder without running it.

README.md       what the example shows
cluster/*.yaml  the objects that exist beforehand: namespaces, ServiceAccounts, Tenants ...
parent.yaml     the parents
expect.yaml     the steps: requests, time that passes, and expectations (see `manager.client.examples.script`)
"""

from collections.abc import Iterator, Mapping
from dataclasses import field
from pathlib import Path
from typing import Any

import yaml
from pydantic import ValidationError

from copyhold.apis.copyhold import globalresourcepermittemplate, resourcepermit, resourcepermittemplate
from copyhold.apis.intent import Family, Identity
from copyhold.apis.invalid import explain
from copyhold.apis.kind import NATIVE, find
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.optional_kinds import V2_TEMPLATE
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.client.examples.roles import bound_roles
from copyhold.manager.client.examples.script import Script, ScriptStep
from copyhold.manager.client.planner.inputs import check_served
from copyhold.manager.dryrun.files import parse_one, read_text
from copyhold.manager.dryrun.manifests import Found, read
from copyhold.policy.account import by_family
from copyhold.policy.plan.order import rank
from copyhold.policy.ssa.fields import at

EXPECT, PARENT, CLUSTER = "expect.yaml", "parent.yaml", "cluster"
LARGEST = 4 * 1024 * 1024
"""The maximum number of characters in an expect.yaml, with aliases expanded."""

_PERMITS = {
    (kind.group, kind.kind) for kind in (resourcepermit.KIND, resourcepermittemplate.KIND, globalresourcepermittemplate.KIND)
}


@value_class
class Setup:
    """The initial objects of an example: `cluster/*.yaml` in the order in which they can be applied, then `parent.yaml`."""

    folder: Path
    cluster: tuple[Manifest, ...]
    parents: tuple[Manifest, ...]
    places: Mapping[Key, str] = field(default_factory=dict)  # the file and line of an object, for messages

    @property
    def name(self) -> str:
        """The name of the folder."""
        return self.folder.resolve().name

    @property
    def roles(self) -> tuple[Manifest, ...]:
        """Copyhold's ClusterRoles that the folder binds. A cluster on which Copyhold is installed has them already."""
        return bound_roles((*self.cluster, *self.parents))

    @property
    def objects(self) -> tuple[Manifest, ...]:
        """Everything that an empty cluster needs, in order."""
        return (*self.roles, *self.cluster, *self.parents)


@value_class
class Example:
    """A setup and its script. `applied` has the objects that each step applies, including those from files."""

    setup: Setup
    script: Script
    applied: Mapping[int, tuple[Manifest, ...]]

    @property
    def title(self) -> str:
        """The title of the script, or else the name of the folder."""
        return self.script.title or self.setup.name

    def makes(self) -> Iterator[Ref]:
        """Every object that the folder and its steps would create, in order, each once."""
        yield from dict.fromkeys(Ref.of(manifest) for manifest in self._manifests())

    def _manifests(self) -> Iterator[Manifest]:
        yield from self.setup.cluster
        yield from self.setup.parents
        for step in self.applied.values():
            yield from step

    @property
    def namespaces(self) -> tuple[str, ...]:
        """The namespaces that the example creates."""
        return tuple(ref.name for ref in self.makes() if (ref.group, ref.kind) == ("", "Namespace"))

    @property
    def families(self) -> frozenset[Family]:
        """The API groups that the example uses, and always the native one."""
        found = (find(ref.group, ref.kind) for ref in self.makes())
        return NATIVE | {kind.family for kind in found if kind is not None}

    @property
    def accounts(self) -> dict[Family, Identity]:
        """The ServiceAccounts that the script names for the API groups whose objects cannot name one."""
        return accounts_of(self.script)

    @property
    def restarts(self) -> bool:
        """Whether a parent of the example has `policy.restart`."""
        return self._has_policy("restart")

    @property
    def saves_versions(self) -> bool:
        """Whether a parent of the example has `policy.condition`, so that the controller may save a generated Secret."""
        return self._has_policy("condition")

    def _has_policy(self, name: str) -> bool:
        specs = (each.get("spec") for each in self._manifests() if each["kind"].endswith("TenantResource"))
        return any(at(group, ("policy", name)) for spec in specs for group in at(spec, ("resources",)) or ())

    @property
    def permits(self) -> bool:
        """Whether the example has permits or permit templates."""
        return any((ref.group, ref.kind) in _PERMITS for ref in self.makes())

    @property
    def admitted(self) -> bool:
        """Whether the example needs the admission webhooks, for permits or for Templates that refuse drift."""
        return self.permits or any(_is_strict(manifest) for manifest in self._manifests())


def _is_strict(manifest: Manifest) -> bool:
    ref = Ref.of(manifest)
    sync = (manifest.get("spec") or {}).get("sync") or {}
    return (ref.group, ref.kind) == (V2_TEMPLATE.group, V2_TEMPLATE.kind) and sync.get("mode") == "strict"


def accounts_of(steps: Script) -> dict[Family, Identity]:
    """The ServiceAccounts for Templates that an expect.yaml names."""
    return by_family(_identity(steps.template_service_account), _identity(steps.template_v2_service_account))


def _identity(text: str) -> Identity | None:
    namespace, _, name = text.partition("/")
    return Identity(namespace, name) if text else None


def setup(folder: Path) -> Setup:
    """Read the initial objects of an example. Raises Invalid with the file, the line and the remedy."""
    if not folder.is_dir():
        raise _invalid(f"{folder}: no such folder: name a folder that contains {PARENT} and {CLUSTER}/*.yaml")
    parent = folder / PARENT
    if not parent.is_file():
        raise _invalid(f"{folder}: {PARENT} is missing: an example needs it. To get an example, run `copyhold init DIR`")
    before = folder / CLUSTER
    found = read([str(before)]) if before.is_dir() else []
    parents = read([str(parent)])
    check_served([*found, *parents])
    ordered = sorted(_manifests(found), key=lambda manifest: rank(Ref.of(manifest).key))
    return Setup(folder, tuple(ordered), tuple(_manifests(parents)))


def example(folder: Path) -> Example:
    """Read a whole example. Raises Invalid with the file, the line, the step, the field and the remedy."""
    place = folder / EXPECT
    setting = setup(folder)
    if not place.is_file():
        raise _invalid(
            f"{folder}: {EXPECT} is missing: add it, with the steps of the test. `copyhold init DIR` writes an example"
        )
    written = script(str(place), read_text(str(place)))
    applied = {
        number: tuple(_step_manifests(folder, place, number, step)) for number, step in enumerate(written.steps) if step.apply
    }
    return Example(setting, written, applied)


def script(name: str, text: str) -> Script:
    """Parse the text of a script. `name` is the file name for messages. Raises Invalid."""
    value = parse_one(name, text, LARGEST)
    if not isinstance(value, dict):
        raise _invalid(f"{name}: must be a map with `steps`, a list")
    try:
        return Script.model_validate(value)
    except ValidationError as error:
        first = error.errors(include_url=False, include_input=False)[0]["loc"]
        raise _invalid(explain(_location(name, text, value, first), error, Script)) from error


def _manifests(found: list[Found]) -> Iterator[Manifest]:
    for item in found:
        yield item.manifest


def _step_manifests(folder: Path, place: Path, number: int, step: ScriptStep) -> Iterator[Manifest]:
    for each in step.apply:
        if not isinstance(each, str):
            yield each
            continue
        file = folder / each
        if not file.resolve().is_relative_to(folder.resolve()) or not file.exists():
            raise _invalid(f"{place}: step {number + 1}: apply: {each}: no such file in the folder: correct the name")
        yield from _manifests(read([str(file)]))


def _invalid(message: str) -> Invalid:
    return Invalid(Reason.INVALID, message)


# The location of an error.


def _location(name: str, text: str, value: Any, place: tuple[int | str, ...]) -> str:
    """A location such as `expect.yaml line 12: step 3 (the quota exists)`."""
    try:
        where = f"{name} line {_line(next(yaml.compose_all(text, Loader=yaml.CSafeLoader)), place)}"
    except yaml.YAMLError:  # JSON that is not YAML
        where = name
    if len(place) < 2 or place[0] != "steps" or not isinstance(place[1], int):
        return where
    step = value["steps"][place[1]]
    title = step.get("title") if isinstance(step, dict) else None
    return f"{where}: step {place[1] + 1}" + (f" ({title})" if isinstance(title, str) else "")


def _line(node: Any, place: tuple[int | str, ...]) -> int:
    """The line of the deepest node on the path. An index is ignored where a single entry was written without a list."""
    line = int(node.start_mark.line) + 1
    for part in place:
        if isinstance(node, yaml.MappingNode):
            found = next(((key, item) for key, item in node.value if key.value == part), None)
            if found is not None:
                line, node = int(found[0].start_mark.line) + 1, found[1]
        elif isinstance(node, yaml.SequenceNode) and isinstance(part, int) and part < len(node.value):
            node = node.value[part]
            line = int(node.start_mark.line) + 1
    return line
