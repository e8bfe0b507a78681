"""The entries of `status.rollout.history`."""

from datetime import timedelta

from copyhold.policy.rollout.history import MAX_SOURCES, with_cause, with_result
from copyhold.policy.rollout.progress import Phase, Progress
from tests.policy.rollout.world import START, edited


def changed(before, number, sources, *, declared="1", phase=Phase.PROGRESSING):
    """The stored progress after the change with this number."""
    after = edited(before, phase=phase, revision=str(number), rendered=str(number), declared=declared)
    return Progress.of({"rollout": with_cause(before, after, sources, number, START).stored()})


def test_only_the_last_five_changes_are_kept():
    progress = Progress()
    for number in range(7):
        progress = changed(progress, number, {})
    assert [entry.change for entry in progress.history] == list("23456")
    assert [entry.result for entry in progress.history] == ["Replaced"] * 4 + ["Progressing"]
    assert changed(progress, 6, {}) == progress


def test_a_source_that_an_edit_adds_has_not_changed():
    first = changed(Progress(), 1, {"a": "1", "b": "1"})
    second = changed(first, 2, {"a": "1", "b": "2", "c": "1"}, declared="2")
    assert second.history[-1].cause == "spec edited; source changed: b"


def test_the_status_does_not_grow_with_the_sources():
    sources = {f"{number:03}": "1" for number in range(200)}
    progress = changed(changed(Progress(), 1, sources), 2, sources | {"199": "2"})
    assert (len(progress.digests.sources), progress.history[-1].cause) == (MAX_SOURCES, "source or parent changed")


def test_a_completed_entry_outlasts_new_namespaces_and_edits_without_a_rollout():
    done = with_result(edited(changed(Progress(), 1, {}), phase=Phase.COMPLETE, total=3), START)
    later = changed(edited(done, total=4), 2, {}, phase=Phase.COMPLETE)
    assert with_result(later, START + timedelta(hours=1)).history == done.history
