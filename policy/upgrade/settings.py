"""Reads the published settings of a controller up to release 0.7.0, for the check before an upgrade."""

import re
from collections.abc import Mapping


def needs_upgrade(version: str) -> bool:
    """Whether a controller has a version before the safe defaults of 0.8.0."""
    numbers = re.match(r"(\d+)\.(\d+)\.", version)
    return numbers is not None and tuple(map(int, numbers.groups())) < (0, 8)


def confirms_data(unknown_settings: Mapping[str, object] | None) -> bool:
    """Whether such a controller deletes data only after a confirmation."""
    return bool(unknown_settings and unknown_settings.get("confirmDataDeletion"))
