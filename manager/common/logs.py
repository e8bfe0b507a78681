"""The logger of the code that the commands and the Python library share with the controller."""

import logging
from typing import Any


def logger() -> Any:
    """structlog if the process has configured it, and otherwise `logging`. structlog's default would print to stdout."""
    import structlog  # it takes long to import, and most commands log nothing

    if structlog.is_configured():
        return structlog.get_logger("copyhold")
    render = structlog.processors.KeyValueRenderer(key_order=["event"])
    return structlog.wrap_logger(logging.getLogger("copyhold"), [render], structlog.stdlib.BoundLogger)
