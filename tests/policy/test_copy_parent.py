"""The parent that `copyhold copy` writes, in the first run and in later ones."""

import re
from dataclasses import replace

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.selector import Selector
from copyhold.manager.cli.copy.rules.namespaces import NamespaceFlags, namespace_warnings, with_namespaces
from copyhold.manager.cli.copy.rules.parent import CopyRequest, copy_parent
from copyhold.policy.kube.label_selectors import label_selector

SOURCE = Ref("", "v1", "Secret", "platform", "registry")
PROD = Selector.of({"stage": "prod"})
PROD_FIELD = {"namespaceSelector": label_selector(PROD)}


def names(include="", exclude=""):
    lists = {"include": include.split(), "exclude": exclude.split()}
    return {"namespaceNames": {name: words for name, words in lists.items() if words}}


def flags(to="", excluded="", **others):
    return NamespaceFlags(tuple(to.split()), tuple(excluded.split()), **others)


def test_each_source_gets_its_own_valid_parent_name():
    sources = [SOURCE, replace(SOURCE, namespace="shop"), replace(SOURCE, kind="ConfigMap")]
    sources += [replace(SOURCE, name=name) for name in ("a" * 253, "a" * 252, "A:b", "a.b", ":")]
    found = {CopyRequest(source).parent_name for source in sources}
    assert len(found) == len(sources)
    assert all(re.fullmatch(r"[a-z][-a-z0-9]{,61}[a-z0-9]", name) for name in found)


@pytest.mark.parametrize(
    ("earlier", "given", "expected"),
    [
        (None, flags("a", "b"), names("a", "b")),
        (names("a", "x"), flags(), names("a", "x")),
        (names("a", "x"), flags("b a"), names("a b", "x")),
        (names("a b"), flags("a-"), names("b")),
        (names("b"), flags("a-"), names("b")),
        (names("t-*"), flags("t-a-", "t-a"), names("t-*", "t-a")),
        (names("a", "x y"), flags("x", "x-"), names("a x", "y")),
        (names("a", "x") | PROD_FIELD, flags(to_all=True), names("", "x")),
        (names("a"), flags(selector=PROD), names("a") | PROD_FIELD),
        (names("a"), flags(selector=PROD, to_all=True), PROD_FIELD),
        (names("", "x"), flags("*- a"), names("a", "x")),
    ],
)
def test_a_flag_changes_only_its_own_list(earlier, given, expected):
    assert with_namespaces(earlier, given, "it") == expected


@pytest.mark.parametrize(
    ("earlier", "given", "advice"),
    [
        ({}, flags("a"), "omit --to, or, to delete the copies in all other namespaces, add --to '*-'"),
        (PROD_FIELD, flags("a"), "label the namespaces"),
        ({}, flags("a-"), "--except a"),
        (names("t-*"), flags("t-a-"), "--except t-a"),
        (names("a"), flags("a-"), "no namespace"),
        (None, flags("a-", selector=PROD), "no namespace"),
        (names("a", "x"), flags("x"), "--except x-"),
        (names("a", "t-*"), flags("", "t-a-"), "--except 't-*-'"),
    ],
)
def test_a_flag_without_its_effect_is_refused(earlier, given, advice):
    with pytest.raises(Invalid, match=re.escape(advice)):
        with_namespaces(earlier, given, "it")


@pytest.fixture
def live():
    """A parent with all options, and with fields that were added by hand."""
    request = CopyRequest(SOURCE, flags("a", "x"), "pull", ("k",), "own", labels={"a": "1"}, annotations={"b": "2"})
    manifest = copy_parent(request)
    manifest["spec"] |= {"cordoned": True, "resyncPeriod": "90s"}
    manifest["spec"]["resources"][0]["policy"]["deletion"] = "Orphan"
    manifest["metadata"] |= {"labels": {"team": "platform"}}
    entry = {"manager": "kubectl", "operation": "Apply", "fieldsV1": {"f:metadata": {"f:labels": {"f:team": {}}}}}
    return manifest, Parent(KIND, manifest | {"metadata": manifest["metadata"] | {"managedFields": [entry]}})


@pytest.mark.parametrize(
    ("given", "item", "metadata"),
    [
        ({}, {}, {}),
        ({"keys": ("n", "m")}, {"keys": ["m", "n"]}, {}),
        ({"keys": ("*",)}, {"keys": None}, {}),
        ({"copy_name": "other"}, {"as": "other"}, {}),
        ({"source": replace(SOURCE, namespace="shop", name="new")}, {"namespace": "shop", "name": "new"}, {}),
        (
            {"source": replace(SOURCE, name=""), "source_selector": PROD},
            {"name": None, "as": None, "optional": None, "selector": PROD_FIELD["namespaceSelector"]},
            {},
        ),
        ({"labels": {"c": ""}}, {}, {"labels": {"a": "1", "c": ""}}),
        ({"labels": {"a": None}, "annotations": {"b": "{{ x }}"}}, {}, {"labels": None, "annotations": {"b": '{{ "{{ x }}" }}'}}),
    ],
)
def test_a_later_run_keeps_all_other_fields(live, given, item, metadata):
    expected, parent = live
    written = copy_parent(replace(CopyRequest(SOURCE, name="own"), **given), parent)
    (group,) = expected["spec"]["resources"]
    for fields, changed in ((group["namespacedItems"][0], item), (group["additionalMetadata"], metadata)):
        fields.update(changed)
        for name in (name for name, value in changed.items() if value is None):
            del fields[name]
    assert written == expected


def test_replace_discards_them_and_names_the_exclusion_that_ends(live):
    request = CopyRequest(SOURCE, flags("a"), name="own")
    written = copy_parent(request, live[1], replaces=True)
    assert written == copy_parent(request)
    (warning,) = namespace_warnings(*live[0]["spec"]["resources"], *written["spec"]["resources"])
    assert warning.startswith("the exclusion of x ends")


def after(*runs):
    """The spec after these runs."""
    live = None
    for given in runs:
        live = Parent(KIND, copy_parent(replace(CopyRequest(SOURCE), **given), live))
    return live.object["spec"]


PLAIN = {"namespaces": flags("t-*", "t-x")}
CANARY = {"restarts": True, "canaries": ("t-dev",)}


def test_only_the_group_of_the_canary_waits():
    spec = after(PLAIN, CANARY, {"keys": ("k",), "namespaces": flags("", "t-y")})
    assert spec == after({"namespaces": flags("t-*", "t-x t-y"), "keys": ("k",)} | CANARY)
    assert [(each["policy"], each["namespaceNames"]) for each in spec["resources"]] == [
        ({"recreate": True, "restart": True}, *names("t-*", "t-x t-y t-dev").values()),
        ({"recreate": True, "restart": True, "wait": True}, *names("t-dev").values()),
    ]
    assert spec["rollout"] == {"canary": label_selector(Selector.of({"kubernetes.io/metadata.name": "t-dev"})), "interval": "1m"}
    assert after(PLAIN | CANARY, {"restarts": False, "canaries": ("t-dev-",)}) == after(PLAIN)


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"restarts": False}, "restarts nothing"),
        ({"namespaces": flags("", "t-dev")}, "would not copy to its canary t-dev"),
        ({"canaries": ("t-x",)}, "would not copy to its canary t-x"),
        ({"canaries": ("other",)}, "would not copy to its canary other"),
    ],
)
def test_a_canary_gets_no_copy_that_the_other_flags_leave_out(given, words):
    with pytest.raises(Invalid, match=words):
        after(PLAIN | CANARY, given)
