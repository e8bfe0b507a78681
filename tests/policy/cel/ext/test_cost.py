"""With hostile input, each library charges the cost of an operation before it runs."""

import tracemalloc

import pytest

from copyhold.policy.cel import LIMIT, Budget, CelError, Exhausted
from copyhold.policy.cel.ext import LIBRARIES
from tests.policy.cel.ext.evaluation import evaluate

LONG = "a" * 1_000_000
BINDINGS = {
    "long": LONG,
    "commas": "a," * 500_000,
    "numbers": list(range(100_000)),
    "texts": [f"{number:07}" for number in range(100_000)],
    "same": ["x" * 20_000] * 3_000,
    "nested": [[number] for number in range(100_000)],
}
MEMORY = 20_000_000  # bytes


@pytest.mark.e2e
@pytest.mark.parametrize(
    "text",
    [
        'long.split("")',
        'commas.split(",")',
        'long.replace("", long)',
        'long.replace("a", "aaaaaaaaaaaa")',
        'long.findAll("a")',
        'long.findAll("")',
        'long.find("(a*)*b{900}")',
        'regex.replace(long, "a", "bb")',
        'regex.extractAll(long, "a")',
        "lists.range(1000000)",
        "lists.range(9223372036854775807)",
        "same.sort()",
        "same.distinct()",
        "nested.distinct()",
        "nested.flatten()",
        "numbers.sum()",
        "sets.equivalent(texts, texts)",
        "math.greatest(numbers)",
        '"%s".format([nested])',
        "texts.join(long)",
        "semver(long)",
        'isURL("/" + long)',
    ],
)
def test_oversized_operation_is_refused_before_it_allocates_memory(text: str) -> None:
    tracemalloc.start()
    try:
        with pytest.raises(Exhausted):
            evaluate(text, BINDINGS)
        assert tracemalloc.get_traced_memory()[1] < MEMORY
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize(
    "text",
    [
        'long.lastIndexOf("ab" + long.substring(500000))',
        'long.indexOf("b" + long.substring(500000))',
        "long.upperAscii().trim().size()",
        "strings.quote(long).size()",
        "isQuantity(long)",
        "isIP(long)",
        "isCIDR(long)",
        "format.dns1123Subdomain().validate(long).hasValue()",
        "format.byte().validate(long).hasValue()",
        "format.uuid().validate(long).hasValue()",
        "format.datetime().validate(long).hasValue()",
        "base64.encode(bytes(long)).size()",
        "texts.isSorted()",
        "texts.indexOf('x')",
        "numbers.max()",
    ],
)
def test_long_input_is_processed_within_the_budget(text: str) -> None:
    budget = Budget()
    tracemalloc.start()
    try:
        evaluate(text, BINDINGS, budget)
        assert tracemalloc.get_traced_memory()[1] < MEMORY
    finally:
        tracemalloc.stop()
    assert 0 < budget.spent <= LIMIT


def test_format_precision_is_limited() -> None:
    with pytest.raises(CelError):
        evaluate('"%.10000000f".format([1.0])')


def test_every_library_has_a_unique_name() -> None:
    names = [library.name for library in LIBRARIES]
    assert names == sorted(set(names))
