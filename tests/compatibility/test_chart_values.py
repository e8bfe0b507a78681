"""A values file that was written for a release keeps working: the chart still has each value of its `deploy.tar.xz`."""

import json

import yaml

from tests.compatibility.recordings import ROOT, each_release, files_in
from tests.compatibility.surface import schema_paths

pytestmark = each_release("deploy.tar.xz")

SCHEMA, VALUES = "deploy/chart/values.schema.json", "deploy/chart/values.yaml"
IGNORED = {".confirmDataDeletion bool", ".leaveUnconfirmedData bool", ".impersonation.limited bool"}
"""The deleted values, which the schema still accepts."""


def accepted(schema):
    """Each path with each type and each choice that the schema accepts there."""
    found = set()
    for path, node in schema_paths(json.loads(schema)):
        types = node.get("type", [])
        found |= {f"{path} {each}" for each in ([types] if isinstance(types, str) else types)}
        found |= {path, *(f"{path} = {choice}" for choice in node.get("enum", ()))}
    return found


def defaults(node, path=""):
    """Each path of a values file, with the type of its default."""
    yield f"{path} {type(node).__name__}"
    for key, child in node.items() if isinstance(node, dict) else ():
        yield from defaults(child, f"{path}.{key}")


def test_the_schema_accepts_every_released_value(recording):
    """The schema refuses unknown keys, so a lost path would fail the upgrade."""
    assert sorted(accepted(files_in(recording)[SCHEMA]) - accepted((ROOT / SCHEMA).read_bytes())) == []


def test_every_released_value_still_has_a_default_of_its_type(recording):
    """A value that only the schema keeps would be accepted and ignored."""
    released, today = (yaml.load(text, yaml.CSafeLoader) for text in (files_in(recording)[VALUES], (ROOT / VALUES).read_bytes()))
    assert sorted(set(defaults(released)) - set(defaults(today)) - IGNORED) == []
