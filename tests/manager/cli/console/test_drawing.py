"""The stages of a rollout, and the choice between a grid and a list."""

import pytest

from copyhold.apis.intent import Rollout, Stage
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.cli.console.rules.grid import fits_grid, rows_of
from copyhold.manager.cli.console.rules.stages import stages_of
from copyhold.policy.rollout.progress import Progress
from tests.support.build import ref


@pytest.mark.parametrize(
    ("namespaces", "fits"), [("ab ab", True), ("ab a", True), ("a a a", False), ("abc", False), ("ab cd", False), ("", False)]
)
def test_a_grid_needs_two_dimensions_and_more_cells_than_gaps(namespaces, fits):
    refs = [ref(name, namespace=f"n{at}") for at, names in enumerate(namespaces.split()) for name in names]
    records = [Record(each, "configmaps", False, each.namespace, "", ok=True, reason=Reason.SUCCEEDED) for each in refs]
    assert fits_grid(rows_of(records, {}, units_are_namespaces=True)) == fits


@pytest.mark.parametrize(
    ("known", "name", "later"),
    [("abcde", "prod", {"Wave 3": "cd", "Wave 4": "e"}), ("abc", "All stages", {"Later waves": "cde"})],
)
def test_later_waves_are_drawn_only_if_the_labels_are_known(known, name, later):
    spec = Rollout(None, 2, 0, 60, 0, (Stage("prod", None),))
    progress = Progress.of({"rollout": {"wave": 2, "earlier": ["a"], "current": ["b"], "pending": list("cde")}})
    (stage,) = stages_of(spec, progress, frozenset(), {unit: {} for unit in known})
    waves = {wave.title: "".join(unit for _, unit in wave.units) for wave in stage.waves}
    assert (stage.name, waves) == (name, {"Updated": "a", "Wave 2": "b"} | later)
