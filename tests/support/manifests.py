"""Parses YAML streams that repeat large documents, such as the CRDs in each rendering of the chart."""

import pickle
import re
from functools import cache
from typing import Any

import yaml


def manifests_in(text: str) -> list[dict[str, Any]]:
    """The documents that are not empty. The caller may change them."""
    return [manifest for part in re.split(r"(?m)^(?=---$)", text) for manifest in pickle.loads(_parsed(part))]


@cache
def _parsed(text: str) -> bytes:
    return pickle.dumps([manifest for manifest in yaml.load_all(text, yaml.CSafeLoader) if manifest])
