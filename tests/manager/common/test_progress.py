"""Which reconciles count as stuck."""

from copyhold.manager.common.progress import STUCK, Progress, advanced, rendering


def test_only_a_reconcile_without_requests_and_renders_is_stuck() -> None:
    now = 0.0
    progress = Progress(lambda: now)
    with progress.of("uid"):
        now += STUCK + 1
        assert progress.stuck() == ["uid"]
        advanced()
        assert progress.stuck() == []
        with rendering():
            now += STUCK + 1
            assert progress.stuck() == []
        assert progress.stuck() == []
        now += STUCK + 1
    assert progress.stuck() == []
