"""Computes the digest of a snapshot. An approval is valid only for this digest."""

from collections.abc import Sequence
from hashlib import sha256

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.canonical import canonical

_EXCLUDED_FIELDS = frozenset({"digest", "secret"})
"""The digest itself, and the name of the Secret with the unmasked values. Neither affects what the permit grants."""


def digest(request: Manifest, grants: Sequence[Manifest], roles: Sequence[Manifest]) -> str:
    """The SHA-256 of the snapshot, its grants and their roles, in the form that the API server stores.

    `request` includes the ServiceAccount, the policies, the approval rules, the duration, the start time and the retention.
    """
    covered = {field: value for field, value in request.items() if field not in _EXCLUDED_FIELDS}
    text = canonical({"request": covered, "grants": list(grants), "roles": list(roles)})
    return f"sha256:{sha256(text).hexdigest()}"
