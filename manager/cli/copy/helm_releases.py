"""Finds out whether an object is still part of a Helm release. Its annotations stay after the chart has dropped it."""

import zlib
from base64 import b64decode
from collections.abc import Iterable

import orjson

from copyhold.apis.meta import Key, Manifest, text_at
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.files import parse
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.kube.resources import SECRETS
from copyhold.policy.wording.lists import some

_LARGEST = 64 << 20
"""A tenant can write the record of a release, and it is compressed."""


async def check_not_released(reader: ClusterReader, objects: Iterable[tuple[Key, Manifest]]) -> None:
    """Raise Blocked for the objects that a Helm release still contains, or may contain. Its next upgrade would fail."""
    released = []
    for key, found in objects:
        namespace, name = (
            text_at(found, "metadata", "annotations", f"meta.helm.sh/release-{at}") for at in ("namespace", "name")
        )
        if name and (how := await _containing(reader, namespace or key.namespace, name, key)):
            released.append(f"{key} {how} Helm release {namespace or key.namespace}/{name}")
    if released:
        raise Blocked(
            Reason.FOREIGN,
            f"{some(released)}, whose upgrades would fail after a takeover: the team must first annotate the object with "
            "helm.sh/resource-policy=keep, remove it from the chart, and upgrade the release; "
            "until then, leave the namespace out with --except, or add --allow-externally-managed to take the object anyway",
        )


async def _containing(reader: ClusterReader, namespace: str, name: str, key: Key) -> str:
    """The words for the object's relation to the release, or "" if no current revision contains it."""
    try:
        revisions = await reader.list(SECRETS, namespace, labels=f"owner=helm,name={name},status notin (superseded,uninstalled)")
        return "is part of" if any(_contains(revision, key) for revision in _current(revisions.items)) else ""
    except Problem, ValueError, zlib.error:  # the message of a parser could quote a Secret of the release
        return "may be part of the unreadable"


def _current(revisions: Iterable[Manifest]) -> list[Manifest]:
    """The deployed revision and the later ones. An earlier one that has failed keeps its status."""
    ordered = sorted(revisions, key=lambda each: int(text_at(each, "metadata", "labels", "version")))
    deployed = [at for at, each in enumerate(ordered) if text_at(each, "metadata", "labels", "status") == "deployed"]
    return ordered[max(deployed, default=0) :]


def _contains(revision: Manifest, key: Key) -> bool:
    packed = b64decode(b64decode(text_at(revision, "data", "release")))
    release = orjson.loads(zlib.decompressobj(wbits=31).decompress(packed, _LARGEST))
    documents = (each for _, each in parse("release", text_at(release, "manifest")) if isinstance(each, dict))
    objects = (each for document in documents for each in document.get("items") or [document])
    return any((text_at(each, "kind"), text_at(each, "metadata", "name")) == (key.kind, key.name) for each in objects)
