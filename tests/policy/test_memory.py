"""The division of a container's memory limit."""

import pytest

from copyhold.policy.memory import MIB, SMALLEST, Budget, Share, divide, needed


def budget(render: tuple[int, int], helm: tuple[int, int], pull: tuple[int, int]) -> Budget:
    """A budget from the number of processes and the MiB of each."""
    return Budget(*(Share(count, size * MIB) for count, size in (render, helm, pull)))


NATIVE = budget((1, 512), (0, 512), (0, 256))
FOUR_WORKERS = budget((4, 512), (0, 512), (0, 256))
CHARTS = budget((1, 512), (2, 512), (4, 256))


@pytest.mark.parametrize(
    ("limit", "wanted", "files", "expected"),
    [
        pytest.param(1024, NATIVE, 1, NATIVE, id="the default limit"),
        pytest.param(512, NATIVE, 0, budget((1, 256), (0, 512), (0, 256)), id="a smaller worker"),
        pytest.param(128, NATIVE, 0, budget((1, 128), (0, 512), (0, 256)), id="nothing fits"),
        pytest.param(1536, FOUR_WORKERS, 0, budget((2, 512), (0, 512), (0, 256)), id="fewer workers before smaller ones"),
        pytest.param(2048, CHARTS, 256, budget((1, 512), (1, 512), (2, 256)), id="the default limit with charts"),
        pytest.param(3072, CHARTS, 256, budget((1, 512), (2, 512), (3, 256)), id="a second helm"),
        pytest.param(65536, CHARTS, 256, CHARTS, id="never more than wanted"),
        pytest.param(1024, CHARTS, 256, budget((1, 170), (1, 199), (1, 142)), id="all processes shrink"),
    ],
)
def test_a_limit_is_divided(limit: int, wanted: Budget, files: int, expected: Budget) -> None:
    """All sizes are in MiB."""
    assert divide(limit * MIB, wanted, files * MIB) == expected


@pytest.mark.parametrize("wanted", [NATIVE, FOUR_WORKERS, CHARTS])
def test_shares_fit_the_limit_unless_they_are_at_their_minimum(wanted: Budget) -> None:
    files = 256 * MIB
    for limit in range(0, 6000 * MIB, 37 * MIB):
        chosen = divide(limit, wanted, files)
        assert needed(chosen, files) <= limit or chosen.render == Share(1, SMALLEST["render"]), limit
    assert divide(needed(wanted, files), wanted, files) == wanted
