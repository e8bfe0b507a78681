"""Exports the permits that `keepFor` retains, so that `copyhold uninstall --remove` can delete them."""

import os
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from pathlib import Path

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.resources import CONFIG_MAPS
from copyhold.manager.permits.export import bundle
from copyhold.manager.permits.signing.keys import NAME as KEYS
from copyhold.policy.kube.deep_json import encode_json

SELECTOR = "app.kubernetes.io/component=permit-export"

CONFIG_MAP_SIZE = 1_000_000
"""Bytes. The API server accepts 1 MiB."""


async def export_lines(cluster: ApiCluster, namespace: str, permits: Sequence[Manifest]) -> list[bytes]:
    """The lines that `copyhold permit export` prints. If the public keys are deleted, the lines have none."""
    keys = await cluster.get(CONFIG_MAPS, namespace, KEYS) or {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {}}
    return [encode_json(bundle(permit, keys)) + b"\n" for permit in permits]


def save_file(lines: Iterable[bytes], now: datetime) -> str:
    """Write the lines to a file in the working directory, and return where they are. Raises Blocked."""
    path = Path(f"{_name(now)}.jsonl").absolute()
    try:
        with path.open("ab") as file:
            file.writelines(lines)
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        remedy = "run this command again in a folder that you can write"
        raise Blocked(Reason.REFUSED, f"the retained permits cannot be saved in {path} ({error.strerror}): {remedy}") from error
    return str(path)


async def save_config_maps(cluster: ApiCluster, namespace: str, lines: Iterable[bytes], now: datetime) -> str:
    """Like `save_file`, for the chart's Job, whose files and log do not outlast it. Raises the problems of the requests."""
    key, _, value = SELECTOR.partition("=")
    for chunk in _chunks(lines):
        metadata = {"generateName": f"{_name(now)}-", "labels": {key: value}}
        manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"permits": chunk.decode()}}
        await cluster.create(CONFIG_MAPS, namespace, manifest)
    return f"the ConfigMaps of the namespace {namespace} with the label {SELECTOR}"


def _name(now: datetime) -> str:
    return f"copyhold-permits-{now:%Y%m%d-%H%M%S}"


def _chunks(lines: Iterable[bytes]) -> Iterator[bytearray]:
    chunk = bytearray()
    for line in lines:
        if chunk and len(chunk) + len(line) > CONFIG_MAP_SIZE:
            yield chunk
            chunk = bytearray()
        chunk += line
    if chunk:
        yield chunk
