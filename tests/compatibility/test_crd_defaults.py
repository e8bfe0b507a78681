"""The CRDs are upgraded before the controller, so they must add nothing to the objects that the old replicas still read."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from copyhold.apis.crd import crd
from copyhold.apis.kind import EVERY, kinds
from tests.compatibility.recordings import each_release, files_in


def defaults(node: Any, path: tuple[str | int, ...] = ()) -> Iterator[tuple[tuple[str | int, ...], Any]]:
    """Each default of a CRD, with its path."""
    for key, value in node.items() if isinstance(node, dict) else enumerate(node) if isinstance(node, list) else ():
        if key == "default" and path[-1] != "properties":
            yield path, value
        else:
            yield from defaults(value, (*path, key))


def is_required(crds: Any, path: tuple[str | int, ...]) -> bool:
    """Whether these CRDs require the field at a path. Each stored object then has it, and gets no default."""
    schema = crds
    for key in path[:-2]:
        schema = schema.get(key, {}) if isinstance(schema, dict) else schema[key]
    return path[-1] in schema.get("required", ())


@pytest.mark.e2e
@each_release("deploy.tar.xz")
def test_the_crds_have_the_defaults_of_the_release(recording: Path) -> None:
    """A new field needs `UNSTORED_DEFAULT`: the release refuses a spec with a field that it does not know.

    The defaults inside `spec.rollout` reach only the objects that set this field, which 0.1.0 does not have.
    The releases accept the default of `status`, which `test_released_code.py` checks.
    """
    loaded = [yaml.load(text, yaml.CSafeLoader) for name, text in files_in(recording).items() if "files/crds/" in name]
    crds = {each["metadata"]["name"]: each for each in loaded}
    released = dict(defaults(crds))
    today = dict(defaults({kind.crd_name: crd(kind) for kind in kinds(EVERY)}))
    today = {path: value for path, value in today.items() if path in released or not is_required(crds, path)}
    if recording.parent.name == "0.1.0":
        today = {path: value for path, value in today.items() if "rollout" not in path[:-1]}
    assert {path: value for path, value in today.items() if path in released or value != {"observedGeneration": -1}} == released
