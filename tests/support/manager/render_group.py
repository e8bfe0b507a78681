"""Renders one group in this process."""

from typing import Any

import orjson

from copyhold.manager.render import wire
from copyhold.manager.render.group import BatchVariables, compile_group, render_job

LIMITS = wire.WorkerLimits()
NOW = "2026-01-01T00:00:00Z"


def group(**parts: Any) -> dict[str, Any]:
    """A group as a worker receives it."""
    empty = {"name": "g", "targets": [], "template": "", "labels": {}, "annotations": {}, "clocked": False}
    return {**empty, "path": "spec.resources[0]", "queries": [], "indexes": [], "condition": None, **parts}


def render(
    made: dict[str, Any], copies: list[Any] | None = None, limits: wire.WorkerLimits = LIMITS, **variables: Any
) -> list[Any]:
    """(manifest, source, scalars) of each document."""
    objects: list[Any] = []
    wanted: dict[str, Any] = {}
    for name, value in variables.items():
        if name == "context":
            wanted[name] = {index: len(objects) + place for place, index in enumerate(value)}
            objects += list(value.values())
        else:
            wanted[name] = len(objects)
            objects.append(value)
    job = {"variables": wanted, "copies": copies or []}
    answers = render_job(compile_group(made), job, BatchVariables(objects, NOW), limits)
    return [(item["manifest"], item["source"], item["scalars"]) for item in orjson.loads(orjson.dumps(answers))]


def config(**data: Any) -> dict[str, Any]:
    """A ConfigMap with these data."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}, "data": data}
