"""Jobs and limits for the pool of render workers."""

from datetime import UTC, datetime
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.render import wire
from copyhold.manager.render.documents import Document

NOW = datetime(2026, 1, 1, 12, tzinfo=UTC)
LIMITS = wire.WorkerLimits(wall=60.0)  # so that valid jobs finish even on a busy machine


def config(**data: Any) -> Manifest:
    """A ConfigMap with these data."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}, "data": data}


def data(answer: list[Document] | Problem) -> Any:
    """The data of the only document of a successful result."""
    assert not isinstance(answer, Problem), answer
    return answer[0].manifest["data"]["a"]
