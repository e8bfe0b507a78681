"""The Ready message counts the targets that a false condition skips."""

import pytest

from tests.support.stage import Stage, config_map, group


@pytest.mark.e2e(but="in the status")
@pytest.mark.parametrize("count", [1, 201], ids=["in the status", "in TargetRecords"])
def test_ready_counts_the_skipped_targets(stage: Stage, count: int) -> None:
    applied = group(config_map("applied", {}, stage.home))
    skipped = group(*(config_map(f"skipped-{at}", {}, stage.home) for at in range(count)), policy={"condition": "false"})
    stage.manager()
    parent = stage.global_resource("skipping", applied, skipped, scope="None")
    assert stage.ready(parent)["message"] == f"reconciled {count + 1} targets; {count} skipped by policy.condition"
