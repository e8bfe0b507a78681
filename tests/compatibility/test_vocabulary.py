"""Alerts, dashboards, scripts and links that were written for a release keep working: its `vocabulary.txt` is still in use."""

from tests.compatibility.recordings import DELETED, each_release
from tests.compatibility.vocabulary import vocabulary

NEVER_REASONS = {"reason parent Requests", "reason plan Decision", "reason plan Item", "reason plan PlannedTarget"}
"""The recordings were read from the source, in which these names of classes were quoted annotations."""


@each_release("vocabulary.txt", since="0.2.0")
def test_every_released_word_is_still_used(recording):
    """A further label counts as a change of a metric, because it splits the series that a query returns."""
    released = set(recording.read_text().splitlines())
    assert {line.split()[0] for line in released} == {"flag", "metric", "reason", "route"}
    assert sorted(released - NEVER_REASONS - DELETED - vocabulary()) == []
