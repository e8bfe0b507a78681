"""A consumed iterator is never treated as an empty or shorter list."""

from itertools import chain

import pytest

from copyhold import Group, InvalidInput, Policy
from copyhold.manager.library.iterators import listed

TRANSPARENT = {
    "generator": lambda values: (each for each in values),
    "list": iter,
    "tuple": lambda values: iter(tuple(values)),
    "map": lambda values: map(str, values),
    "filter of a generator": lambda values: filter(None, (each for each in values)),
}
OPAQUE = {"chain": chain, "values of a dict": lambda values: iter(dict(enumerate(values)).values())}


@pytest.mark.parametrize("make", TRANSPARENT.values(), ids=TRANSPARENT)
def test_a_fresh_iterator_works_and_a_started_one_is_refused(make):
    assert (listed(make([]), "groups"), listed(make(["a", "b"]), "groups")) == ((), ("a", "b"))
    next(started := make(["a", "b"]))
    with pytest.raises(InvalidInput, match="groups: this iterator has been used before"):
        listed(started, "groups")


@pytest.mark.parametrize("make", (TRANSPARENT | OPAQUE).values(), ids=TRANSPARENT | OPAQUE)
@pytest.mark.parametrize(
    "use",
    [lambda values: Group("a", values).targets, lambda values: Policy(merge_lists=values).merge_lists],
    ids=["targets", "lists"],
)
def test_an_argument_that_was_consumed_is_refused(make, use):
    values = make([".a"])
    assert use(values) == (".a",)
    with pytest.raises(InvalidInput, match="convert it to a list"):
        use(values)


@pytest.mark.parametrize("empty", [[], (), set(), {}.values(), range(0)])
def test_empty_collection_can_be_passed_repeatedly(empty):
    assert listed(empty, "groups") == ()
