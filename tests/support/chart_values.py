"""Files of chart values for the option `--values`."""

import json
from pathlib import Path
from typing import Any

FAMILIES = ["stakater-legacy", "stakater-v1", "stakater-v2"]


def values_flag(folder: Path, **values: Any) -> str:
    """Write the values, and return the option. `-f FOLDER` skips the file, because its name starts with a dot."""
    (file := folder / ".values.yaml").write_text(json.dumps(values))
    return f"--values={file}"


def templates_as(account: str) -> dict[str, Any]:
    """The values that serve all of Template Operator's API groups with this ServiceAccount."""
    shared = {"serviceAccount": {"existing": account}}
    return {"families": FAMILIES, "templates": shared, "templatesV2": shared}
