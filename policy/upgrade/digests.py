"""Keeps the stored digests of groups and queries valid, although these classes have gained fields."""

from dataclasses import asdict

from copyhold.apis.intent import Group, Query

_LATER_FIELDS = frozenset({"for_each", "where", "status", "rename_keys"})


def digest_input(value: Group | Query) -> dict[str, object]:
    """The fields for a stored digest. Those that release 0.3.0 did not have count only if they are set."""
    return asdict(
        value, dict_factory=lambda pairs: {name: stated for name, stated in pairs if stated or name not in _LATER_FIELDS}
    )
