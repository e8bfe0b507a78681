"""The incremental tenancy equals the plain computation after any sequence of events."""

from hypothesis import given, settings
from hypothesis import strategies as st

from copyhold.apis.intent import ScopeKind
from copyhold.apis.selector import Requirement, Selector
from copyhold.policy.tenancy import select, tenancy
from copyhold.policy.tenancy_index import TenancyIndex
from tests.support.policy.tenancy import EARLY, GOING, LATE, RESERVED, intent, space, tenant

KEYS, VALUES = st.sampled_from("xy"), st.sampled_from("12")
LABELS = st.dictionaries(KEYS, VALUES)
OPERATORS = st.sampled_from(["In", "NotIn", "Exists", "DoesNotExist"])
REQUIREMENTS = st.builds(Requirement, KEYS, OPERATORS, st.sampled_from([("1",), ("2",), ("1", "2")]))
SELECTORS = st.builds(Selector, st.lists(REQUIREMENTS, max_size=2).map(tuple))
METADATA = st.sampled_from([{"creationTimestamp": EARLY}, {"creationTimestamp": LATE}, GOING, None])
NAMES = st.sampled_from(["a", "b", "kube-c", "copyhold-system", "T1", "T2", "T3"])
EVENTS = st.tuples(NAMES, METADATA, LABELS, SELECTORS, st.sampled_from([True, True, True, False]))


@settings(max_examples=60)
@given(st.lists(st.lists(EVENTS, min_size=1, max_size=3), min_size=6, max_size=12), SELECTORS)
def test_every_snapshot_equals_the_plain_computation(batches, selector) -> None:
    """The snapshots are compared at the end, so the test also fails if later events change one."""
    index, tenants, namespaces, pairs = TenancyIndex(), {}, {}, []
    for batch in batches:
        for name, metadata, labels, selects, valid in batch:
            manifest = metadata and {"metadata": {"name": name, "labels": labels, **metadata}}
            if name.startswith("T"):
                tenants[name] = manifest, selects if valid else None
                index.put_tenant(name, *tenants[name])
            else:
                namespaces[name] = manifest
                index.put_namespace(name, manifest)
        unclear = [name for name, (manifest, selects) in tenants.items() if manifest and not selects]
        pairs.append((index.snapshot(), tenancy(filter(all, tenants.values()), filter(None, namespaces.values()), unclear)))
        index.snapshot().matching(selector)  # the index keeps this result up to date from now on
    for snapshot, plain in pairs:
        assert snapshot == plain
        assert [snapshot.members(name) for name in tenants] == [plain.members(name) for name in tenants]
        assert snapshot.reserved(RESERVED) == plain.reserved(RESERVED)
        for kind in ScopeKind:
            scoped = intent(kind, tenants=selector, namespaces=selector)
            assert select(scoped, snapshot) == select(scoped, plain)


def test_a_change_matches_only_the_selectors_that_have_its_labels(monkeypatch) -> None:
    index, matched = TenancyIndex(), []
    for name in map(str, range(200)):
        index.put_tenant(name, *tenant(name, selects={"env": "prod", "team": name}))
        index.put_namespace(name, space(name, labels={"env": "prod", "team": name}))
    matches = Selector.matches
    monkeypatch.setattr(Selector, "matches", lambda self, labels: matched.append(self) or matches(self, labels))
    index.put_namespace("new", space("new", labels={"env": "prod", "team": "7"}))
    index.put_tenant("late", *tenant("late", made=LATE, selects={"env": "prod", "team": "8"}))
    assert (index.snapshot().members("7"), index.snapshot().claimed) == (("7", "new"), {"late": ("8",)})
    assert len(matched) <= 5
