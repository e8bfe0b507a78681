"""Each alternative of the advice in a message works for the user who gets it, loses nothing, and lets the next change arrive."""

from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path

import pytest

from copyhold.apis.reasons import Reason
from tests.realserver.access import Access
from tests.scenario.remedies.scene import LOCAL, Row, Scene, Terminal
from tests.scenario.remedies.tables import ALL_ROWS
from tests.support.stage import Stage


def cases() -> Iterator[object]:
    """Every remedy of every row, for each kind of parent. Only the first row runs outside the soak."""
    for number, (name, row) in enumerate(ALL_ROWS.items()):
        marks = pytest.mark.soak if number else pytest.mark.essential
        for kind in row.kinds:
            for at, advice in enumerate(row.remedies):
                yield pytest.param(row, kind, advice, id=f"{name}, {kind}, remedy {at + 1}", marks=marks)


@pytest.mark.e2e(but="source in all namespaces, GlobalTenantResource, remedy 1")
@pytest.mark.parametrize(("row", "kind", "advice"), list(cases()))
def test_the_advice_works(stage: Stage, server: Access, tmp_path: Path, row: Row, kind: str, advice: str) -> None:
    """The user of a TenantResource is a tenant. An administrator helps only if the advice asks for one."""
    scene = Scene(stage, kind, Terminal(server, tmp_path))
    user = scene.as_tenant if kind == LOCAL else nullcontext
    row.provoke(scene)
    with user():
        message = scene.says(*row.remedies, hear=row.hear)
    assert row.reason in (None, Reason.SOURCE_MISSING) or str(row.reason) in message  # a failure to render shows only its message
    assert [text for text in row.never if text in message] == []

    with nullcontext() if "an administrator" in advice else user():
        row.remedies[advice](scene)
    scene.check_ready()
    scene.check_change_arrives()
