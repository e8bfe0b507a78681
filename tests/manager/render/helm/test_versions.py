"""Chart versions are selected as helm selects them, also among pre-releases."""

import pytest

from copyhold.manager.render.helm.pull.versions import choose

VERSIONS = ("1.3.0", "1.4.0-rc.1", "1.4.0", "1.4.1-rc.1", "2.0.0-rc.1", "2.0.0")
ACCEPTED = {
    "1.4.0": "..x...",
    "1.4.0-rc.1": ".x....",
    "1.4": "..x...",
    "1.4-0": ".xxx..",
    "!=1.4.0": "x....x",
    "!=1.4.0-rc.1": "x.xxxx",
    "!=1.4": "x....x",
    "!=1.4-0": "xxxxxx",
    ">1.4.0": ".....x",
    ">1.4.0-rc.1": "..xxxx",
    ">1.4": ".....x",
    ">1.4-0": "....xx",
    "<1.4.0": "x.....",
    "<1.4.0-rc.1": "x.....",
    "<1.4": "x.....",
    "<1.4-0": "x.....",
    ">=1.4.0": "..x..x",
    ">=1.4.0-rc.1": ".xxxxx",
    ">=1.4": "..x..x",
    ">=1.4-0": ".xxxxx",
    "<=1.4.0": "x.x...",
    "<=1.4.0-rc.1": "xx....",
    "<=1.4": "x.x...",
    "<=1.4-0": "xxxx..",
    "~1.4.0": "..x...",
    "~1.4.0-rc.1": ".xxx..",
    "~1.4": "..x...",
    "~1.4-0": ".xxx..",
    "^1.4.0": "..x...",
    "^1.4.0-rc.1": ".xxx..",
    "^1.4": "..x...",
    "^1.4-0": ".xxx..",
    "=1.4.0-rc.1": ".x....",
    "=>1.4-0": ".xxxxx",
    "=<1.4-0": "xxxx..",
    "~>1.4-0": ".xxx..",
    "!=2.0.0": "x.x...",
    "!=1-0": "....xx",
    "*": "x.x..x",
    "*-0": "xxxxxx",
    ">=1.4.0-0 <2.0.0": ".xxxx.",
    ">=1.0.0 !=1.4.0-rc.1": "x.xxxx",
    "!=2.0.0, <=2.0.0": "x.x...",
    "<1.4.0 || >=2.0.0-0": "x...xx",
    "1.3.0 - 2.0.0-rc.1": "xxxxx.",
}
"""For each of VERSIONS, `x` if Masterminds/semver v3.5.0 accepts it. helm 3.22 and 4.3 use that release."""


@pytest.mark.parametrize("constraint", ACCEPTED)
def test_a_constraint_accepts_what_helm_accepts(constraint: str) -> None:
    assert "".join("x" if choose(constraint, [version]) else "." for version in VERSIONS) == ACCEPTED[constraint]


def test_excluding_a_version_selects_no_pre_release() -> None:
    """sprig's older library would select the release candidate."""
    assert choose("!=2.0.0", ["1.3.0", "1.4.0-rc.1", "2.0.0"]) == "1.3.0"
