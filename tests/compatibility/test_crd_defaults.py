"""The CRDs are upgraded before the controller, so they must add nothing to the objects that the old replicas still read."""

import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from apis.crd import crd
from apis.kind import EVERY, Kind, kinds


@pytest.fixture(scope="module")
def released() -> dict[str, Any]:
    """The CRDs of release 9dc2ae4, by name."""
    with tarfile.open(Path(__file__).with_name("deploy-9dc2ae4.tar.xz")) as archive:
        files = [archive.extractfile(member) for member in archive if member.isfile() and "files/crds/" in member.name]
        return {found["metadata"]["name"]: found for found in (yaml.load(file, yaml.CSafeLoader) for file in files)}


def defaults(node: Any, path: tuple[str | int, ...] = ()) -> Iterator[tuple[tuple[str | int, ...], Any]]:
    """Each default of a CRD, with its path."""
    for key, value in node.items() if isinstance(node, dict) else enumerate(node) if isinstance(node, list) else ():
        if key == "default" and path[-1] != "properties":
            yield path, value
        else:
            yield from defaults(value, (*path, key))


@pytest.mark.parametrize("kind", kinds(EVERY), ids=str)
def test_a_crd_has_the_defaults_of_the_release(kind: Kind, released: dict[str, Any]) -> None:
    """A new field needs `UNSTORED_DEFAULT`: the release refuses a spec with a field that it does not know.

    The defaults inside `spec.rollout` reach only the objects that set this new field.
    """
    assert {path: value for path, value in defaults(crd(kind)) if "rollout" not in path[:-1]} == dict(
        defaults(released[kind.crd_name])
    )
