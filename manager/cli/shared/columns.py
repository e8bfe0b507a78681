"""Aligns the cells of a table as kubectl does."""

from collections.abc import Iterable, Iterator

from rich.cells import cell_len

from copyhold.manager.common.frontends import plain

GAP = "   "


def aligned(rows: Iterable[Iterable[str]]) -> Iterator[str]:
    """One line for each row. No cell can control the terminal."""
    cells = [[plain(cell) for cell in row] for row in rows]
    widths = [max(map(cell_len, column)) for column in zip(*cells, strict=True)]
    for row in cells:
        padded = (cell + " " * (width - cell_len(cell)) for cell, width in zip(row, widths, strict=True))
        yield GAP.join(padded).rstrip()
