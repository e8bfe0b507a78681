"""The logger of the steps that the Python library shares with the controller."""

import logging
from typing import Any

import structlog


def logger() -> Any:
    """structlog if the process has configured it, and otherwise `logging`. structlog's default would print to stdout."""
    if structlog.is_configured():
        return structlog.get_logger("copyhold")
    render = structlog.processors.KeyValueRenderer(key_order=["event"])
    return structlog.wrap_logger(logging.getLogger("copyhold"), [render], structlog.stdlib.BoundLogger)
