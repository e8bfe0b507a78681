"""Each alternative of the advice in a parent's status makes the parent Ready, and loses nothing."""

from collections.abc import Iterator

import pytest

from apis.reasons import Reason
from tests.scenario.remedies.rows import ROWS
from tests.scenario.remedies.scene import Row, Scene
from tests.support.stage import Stage


def cases() -> Iterator[object]:
    """Every remedy of every row, for each kind of parent. Only the first row runs outside the soak."""
    for number, (name, row) in enumerate(ROWS.items()):
        marks = pytest.mark.soak if number else pytest.mark.essential
        for kind in row.kinds:
            for at, advice in enumerate(row.remedies):
                yield pytest.param(row, kind, advice, id=f"{name}, {kind}, remedy {at + 1}", marks=marks)


@pytest.mark.e2e(but="source in all namespaces, GlobalTenantResource, remedy 1")
@pytest.mark.parametrize(("row", "kind", "advice"), list(cases()))
def test_the_advice_works(stage: Stage, row: Row, kind: str, advice: str) -> None:
    scene = Scene(stage, kind)
    row.provoke(scene)
    status = scene.says(*row.remedies)
    assert row.reason in status or row.reason is Reason.SOURCE_MISSING  # a failure to render shows only its message
    assert [text for text in row.never if text in status] == []
    row.remedies[advice](scene)
    scene.check_ready()
