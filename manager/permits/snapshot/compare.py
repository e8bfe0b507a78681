"""Compares two previews of a snapshot, and describes the changes that the reviewers have not seen. Pure."""

from collections.abc import Iterator, Sequence

from copyhold.apis.meta import Key, Manifest

CHANGES = frozenset({"Adopt", "Patch"})
"""The verbs that change an existing object."""


def describe_growth(before: Sequence[Manifest], after: Sequence[Manifest]) -> str:
    """Describe the additional changes in the newer preview, or return "". Fewer changes and a lost permission do not count.

    Both arguments are lists of rows of `status.preview`.
    """
    seen = {key_of(row): row for row in before}
    return "; ".join(filter(None, (_describe_row_growth(seen.get(key_of(row)), row) for row in after)))


def _describe_row_growth(before: Manifest | None, after: Manifest) -> str:
    if before is None:
        return f"{key_of(after)}: was not in the preview"
    return next(_reasons(before, after), "")


def _reasons(before: Manifest, after: Manifest) -> Iterator[str]:
    key, was, now = key_of(after), before["verb"], after["verb"]
    if now == "Conflict" and was != "Conflict":
        yield f"{key}: has a conflict now"
    if now == "Adopt" and was == "Create":
        yield f"{key}: did not exist, and exists now"
    if now in CHANGES and was != "Skip":
        for field, words in (("paths", "changes"), ("taken", "overwrites")):
            more = sorted(set(after.get(field) or ()) - set(before.get(field) or ()))
            if more:
                yield f"{key}: {words} {_join_paths(more)}, too"


def _join_paths(paths: Sequence[str]) -> str:
    return ", ".join(paths[:5]) + (f" and {len(paths) - 5} more" if len(paths) > 5 else "")


def with_fields(row: Manifest, other: Manifest) -> Manifest:
    """The row with the changed and the overwritten fields of another row."""
    return row | {name: sorted({*row.get(name, ()), *other[name]}) for name in ("paths", "taken") if other.get(name)}


def with_returning_fields(row: Manifest, own: Sequence[str], previews: Sequence[Manifest]) -> Manifest:
    """The row of a booking, with those of its `own` paths that other permits have changed and will restore before it starts."""

    def is_own(path: str) -> bool:
        return any(path == each or path.startswith((f"{each}[", f"{each}.")) for each in own)

    for other in previews:
        if row["verb"] in CHANGES and key_of(other) == key_of(row):
            row = with_fields(row, {name: list(filter(is_own, other.get(name) or ())) for name in ("paths", "taken")})
    return row


def key_of(row: Manifest) -> Key:
    """The target of a preview row."""
    return Key(row.get("group") or "", row["kind"], row.get("namespace") or "", row["name"])
