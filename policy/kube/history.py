"""Decides from two states of a collection whether the cluster's history was rewound between them, as by a restore of etcd."""

from collections.abc import Iterable, Mapping

from copyhold.apis.meta import Manifest, older

_DOTTED_BUILT_IN = frozenset({"rbac.authorization.k8s.io", "networking.k8s.io", "apiextensions.k8s.io"})


def place_of(item: Manifest) -> str:
    """The `<namespace>/<name>` of an object."""
    metadata = item["metadata"]
    return f"{metadata.get('namespace') or ''}/{metadata['name']}"


def mark_of(item: Manifest) -> str:
    """The `<uid> <resourceVersion>` of an object."""
    metadata = item["metadata"]
    return f"{metadata.get('uid') or ''} {metadata.get('resourceVersion') or ''}"


def marks_of(items: Iterable[Manifest]) -> dict[str, str]:
    """Map the `<namespace>/<name>` of each object to its `<uid> <resourceVersion>`."""
    return {place_of(item): mark_of(item) for item in items}


def continues(before: str, after: str) -> bool:
    """Whether two results of `mark_of` are of the same object, and the second is not older."""
    (uid, version), (later_uid, later_version) = before.split(" ", 1), after.split(" ", 1)
    return uid == later_uid and not older(later_version, version)


def rewound(known: Mapping[str, str], since: str, items: Iterable[Manifest], version: str) -> bool:
    """Whether a list at `version` contradicts the `known` objects, which were complete at the resourceVersion `since`.

    An object that was last written up to `since` must be known in exactly that version. This also reveals a restored cluster
    whose resourceVersion has overtaken `since`.
    """
    differing = (item["metadata"].get("resourceVersion") or "" for item in items if known.get(place_of(item)) != mark_of(item))
    return older(version, since) or any(older(each, since) or (since.isdigit() and each == since) for each in differing)


def in_etcd(group: str) -> bool:
    """Whether an API group is certainly stored in etcd. An aggregated API server may number its objects in any way."""
    return "." not in group or group in _DOTTED_BUILT_IN
