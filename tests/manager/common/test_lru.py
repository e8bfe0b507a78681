"""The shared cache."""

from copyhold.manager.common.lru import LruCache


def test_the_least_recently_used_entries_are_evicted_by_size() -> None:
    removed: list[str] = []
    cache = LruCache[str, str](4, size=lambda _, value: len(value), on_remove=lambda key, _: removed.append(key))
    for key, value in [("a", "xx"), ("b", "x"), ("c", "x"), ("a", "x"), ("d", "x")]:
        cache.put(key, value)
    assert (cache.get("b"), cache.entries["c"], cache.get("e"), removed) == ("x", "x", None, [])
    cache.put("e", "xx")
    assert (list(cache.entries), removed) == (["d", "b", "e"], ["c", "a"])


def test_an_entry_above_the_capacity_stays_until_the_next_one() -> None:
    cache = LruCache[str, int](4, size=lambda _, value: value)
    cache.put("large", 5)
    assert cache.get("large") == 5
    cache.put("small", 1)
    assert list(cache.entries) == ["small"]
