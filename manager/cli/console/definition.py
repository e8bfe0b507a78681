"""What the page of a parent shows of its spec: its sources, its selectors and its manifest."""

import asyncio
from functools import partial
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.manager.cli.console.rules.outline import Flow, flows_of
from copyhold.manager.cli.console.rules.parent_manifest import shown_parent
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.common.yaml_writer import to_yaml


class Definition(NamedTuple):
    """`flows` is None if the spec is not valid."""

    flows: list[Flow] | None
    yaml: str
    hides_values: bool


async def read_definition(viewer: Viewer, parent: Parent) -> Definition:
    """A spec can have a megabyte, so it is converted in a thread, and not again for each change of the status."""
    version = f"{parent.generation} {parent.labels} {parent.annotations}"
    return await viewer.cached((parent.uid, "definition"), partial(asyncio.to_thread, _definition, parent), version=version)


def _definition(parent: Parent) -> Definition:
    try:
        flows = flows_of(parent.intent())
    except Invalid:  # its message may quote a value, and the page still has the manifest
        flows = None
    manifest, hides_values = shown_parent(parent)
    return Definition(flows, to_yaml(manifest), hides_values)
