"""Every YAML block in the docs is valid: its fields exist, and its templates and conditions compile.

A block has complete manifests, or it is a fragment whose first line names what it belongs to: `# GlobalTenantResource`,
`# values.yaml` for the chart, or the name of another file.
"""

import json
import re

import pytest
import yaml

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Parent, find, kinds
from copyhold.apis.meta import Manifest, split_api_version
from copyhold.manager.client.planner.unknown_fields import unknown_fields
from copyhold.manager.permits.validation.template import judge
from tests.docs.pages import PAGES, ROOT, Block, blocks
from tests.support.rendering import Shared

BLOCKS = {
    f"{page.relative_to(ROOT)}:{block.line}": block
    for page in PAGES
    for block in blocks(page.read_text())
    if block.language == "yaml"
}
GROUPS = {kind.group for kind in kinds(EVERY)}
TARGETS = [{"targets": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "any"}}]}]


def manifests(block: Block) -> list[Manifest]:
    """The manifests of a block. A fragment of a Copyhold kind is completed, and other fragments are ignored."""
    documents = list(yaml.safe_load_all(block.text))
    if all(isinstance(each, dict) and "apiVersion" in each for each in documents):
        return documents
    named = re.match(r"# (\S+)", block.text)
    assert named, "start a fragment with a comment that names its kind or its file"
    [fragment] = documents
    if named[1] == "values.yaml":
        assert unknown_values(fragment, json.loads((ROOT / "deploy/chart/values.schema.json").read_text())) == []
    kind = find("copyhold.dev", named[1])
    if kind is None:
        return []
    spec = {"resources": TARGETS} if kind.kind.endswith(("TenantResource", "PermitTemplate")) else {}
    metadata = {"name": "any", "namespace": "default"} | fragment.get("metadata", {})
    return [
        fragment
        | {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata, "spec": spec | fragment.get("spec", {})}
    ]


def unknown_values(values: object, schema: Manifest) -> list[str]:
    """The chart values that the chart's schema does not allow."""
    if not isinstance(values, dict):
        return []
    known = schema.get("properties", {})
    unknown = [name for name in values if name not in known and schema.get("additionalProperties") is False]
    return unknown + [f"{name}.{inner}" for name in values for inner in unknown_values(values[name], known.get(name, {}))]


@pytest.mark.parametrize("place", BLOCKS)
async def test_a_yaml_block_is_valid(place: str) -> None:
    """The controller would accept each object of a kind that it serves."""
    renderer = Shared()
    try:
        for manifest in manifests(BLOCKS[place]):
            group, _ = split_api_version(manifest["apiVersion"])
            if group not in GROUPS:
                continue
            kind = find(group, manifest["kind"])
            assert kind is not None
            assert kind.api_version == manifest["apiVersion"]
            kind.parse(manifest)
            assert list(unknown_fields(Parent(kind, manifest))) == []
            if kind.kind.endswith("PermitTemplate"):
                await judge(manifest, renderer.check)
            elif kind.lower and kind.family is Family.NATIVE and not kind.gated:
                assert await renderer.check(Parent(kind, manifest).intent().groups) == []
    finally:
        await renderer.close()
