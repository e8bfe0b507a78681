"""Generated fields: how they are found, kept, stored and shown to `lookup`."""

from base64 import b64encode
from dataclasses import replace
from functools import reduce
from random import Random
from typing import Any

import pytest

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.record import Record
from copyhold.policy.kube.capabilities import Capabilities, ServedKind
from copyhold.policy.stakater.generated.changes import BasisChange, can_notice, change_of
from copyhold.policy.stakater.generated.existing import looked_up, without_token
from copyhold.policy.stakater.generated.fields import (
    MAX_CHARACTERS,
    GeneratedField,
    Objects,
    RenderedObject,
    as_stored,
    find_generated,
    keep_values,
    key_of,
    manifests_of,
    values_from,
)
from copyhold.policy.stakater.generated.stored import Basis, StoredRendering, decode, encode

OLD, NEW = (ServedKind(group, "v1", "Thing", "things", namespaced=True) for group in ("old.io", "new.io"))
BASIS = Basis("inputs", "context", "1/1", capabilities=Capabilities("v1.30.0", frozenset({OLD})))


def base64(text: str) -> str:
    return b64encode(text.encode()).decode()


def manifest(kind: str, name: str = "db", **body: Any) -> Manifest:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "uid": "1"}, **body}


def secret(name: str = "db", **data: str) -> Manifest:
    return manifest("Secret", name, data={key: base64(value) for key, value in data.items()})


def pod(**env: str) -> Manifest:
    return manifest("Pod", env=[{"name": name, "value": value} for name, value in env.items()])


def objects(*manifests: Manifest) -> Objects:
    return tuple(map(RenderedObject, manifests))


KEPT = {
    "stringData from data": (lambda x: [manifest("Secret", stringData={"a": x, "b": "new"})], [secret(a="earlier1", b="old")]),
    "a URL with a new host": (lambda x: [secret(a=x, url=f"{x}@new")], [secret(a="earlier1", url="earlier1@old")]),
    "a URL alone": (lambda x: [secret(url=f"pg://a:{x}@new")], [secret(url="pg://a:earlier1@old")]),
    "a password that was only in a URL": (lambda x: [secret(a=x, url=f"a:{x}@db")], [secret(url="a:earlier1@db")]),
    "a quote inside base64": (lambda x: [secret(a=x, auth=base64(f"u:{x}"))], [secret(a="earlier1")]),
    "a missing copy": (lambda x: [secret(a=x), secret("copy", a=x)], [secret(a="earlier1")]),
    "only the copy exists": (lambda x: [secret(a=x), secret("copy", a=x)], [secret("copy", a="earlier1")]),
    "base64 in another kind": (lambda x: [secret(a=x), manifest("Hook", caBundle=base64(x))], [secret(a="earlier1")]),
    "a list with an injected entry": (lambda x: [pod(TOKEN=x)], [pod(PROXY="on", TOKEN="earlier1")]),
    "a generated name": (lambda x: [secret(), secret(f"db-{x}")], [secret("db-earlier1"), secret()]),
    "a generated key": (lambda x: [secret(**{x: "on"})], [secret(earlier1="on")]),
    "two documents of one object": (lambda x: [secret(a="on"), secret(b=x)], [secret(a="on"), secret(b="earlier1")]),
    "one object for two documents": (lambda x: [secret(a="on"), secret(b=x)], [secret(a="on", b="earlier1")]),
    "a number": (lambda x: [manifest("Job", minute=ord(x[0]))], [manifest("Job", minute=ord("e"))]),
}


def kept(render: Any, earlier: list[Manifest]) -> list[Manifest]:
    found = find_generated(objects(*render("AAAAAAAA")), objects(*render("BBBBBBBB")), "shop")
    return manifests_of(keep_values(found, values_from(found, objects(*earlier), "shop")))


@pytest.mark.parametrize(("render", "earlier"), KEPT.values(), ids=KEPT)
def test_the_result_is_what_the_earlier_value_would_render(render: Any, earlier: list[Manifest]) -> None:
    assert kept(render, earlier) == render("earlier1")


def test_a_url_gets_its_new_host_if_the_password_is_unchanged() -> None:
    earlier = secret(a="AAAAAAAA", url="AAAAAAAA@old:5432")
    assert kept(lambda x: [secret(a=x, url=f"{x}@new")], [earlier]) == [secret(a="AAAAAAAA", url="AAAAAAAA@new")]


@pytest.mark.parametrize(
    ("text", "earlier", "doubtful"),
    [
        ("alice:{0}1 bob:{0}2", "alice:one bob:two", False),
        ("alice:{0}1", "alice:one bob:two", True),
        ("bob:{0}1 carol:{0}2", "alice:one bob:two", True),
        ("{0} host", "host password", True),
        ("-----BEGIN KEY-----\nsame\n{0}", "-----BEGIN KEY-----\nother\nold", False),
    ],
)
def test_a_text_is_kept_whole_and_is_doubtful_if_its_fixed_part_has_changed(text: str, earlier: str, doubtful: bool) -> None:
    found = find_generated(objects(secret(a=text.format("AAAAAAAA"))), objects(secret(a=text.format("BBBBBBBB"))), "shop")
    (result,) = keep_values(found, values_from(found, objects(secret(a=earlier)), "shop"))
    assert (result.manifest, result.fields[0].doubtful) == (secret(a=earlier), doubtful)


def test_a_binary_value_is_kept() -> None:
    binary = manifest("Secret", data={"a": "/wD+"})
    assert kept(lambda x: [manifest("Secret", stringData={"a": x})], [binary]) == [binary | {"stringData": {}}]


def test_a_template_cannot_make_the_controller_do_unlimited_work() -> None:
    with pytest.raises(Invalid, match="more than 10000 fields"):
        kept(lambda x: [manifest("List", name, entries=[x] * 6000) for name in "ab"], [])
    with pytest.raises(Invalid, match="too long for the fields that quote it"):
        kept(lambda x: [secret(a=x, quotes=x * 1000)], [secret(a="long" * 10_000)])


def test_a_secret_with_another_name_does_not_inherit_the_password() -> None:
    assert kept(lambda x: [secret("bob", a=x)], [secret("alice", a="earlier1")]) == [secret("bob", a="AAAAAAAA")]


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ({}, BasisChange.NONE),
        ({"capabilities": Capabilities("v1.31.0", frozenset({OLD}))}, BasisChange.CAPABILITIES),
        ({"frozen": True}, BasisChange.CONTEXT),
        ({"revision": "2/1"}, BasisChange.CONTEXT),
        ({"context": None}, BasisChange.CONTEXT),
        ({"inputs": "other", "context": "other"}, BasisChange.EDIT),
        ({"inputs": "other", "rotation": "1"}, BasisChange.ROTATION),
    ],
)
def test_the_most_far_reaching_change_counts(changed: dict[str, Any], expected: BasisChange) -> None:
    assert change_of(BASIS, replace(BASIS, **changed)) is expected


@pytest.mark.parametrize(
    ("edited", "stale", "expected"), [(False, "", {OLD, NEW}), (True, "old.io", {OLD, NEW}), (True, "", {NEW})]
)
def test_an_api_disappears_only_at_an_edit_and_not_while_it_is_stale(edited: bool, stale: str, expected: set[ServedKind]) -> None:
    discovered = Capabilities("v1.30.0", frozenset({NEW}), frozenset({stale}))
    assert discovered.after(BASIS.capabilities, edited=edited).kinds == expected


GENERATED = find_generated(objects(pod(TOKEN="a")), objects(pod(TOKEN="b")), "shop")


def test_a_rendering_is_decoded_as_it_was_stored() -> None:
    rendering = StoredRendering(BASIS, GENERATED, (Ref.of(secret()),), {"Pod shop/db": "daily"}, "before", GENERATED)
    assert decode(encode(rendering)) == rendering


def test_of_a_large_rendering_only_the_generated_objects_are_stored() -> None:
    large = RenderedObject(manifest("ConfigMap", data=Random(1).randbytes(1_000_000).hex()))
    assert decode(encode(StoredRendering(BASIS, (large, *GENERATED)))) == StoredRendering(replace(BASIS, context=None), GENERATED)
    with pytest.raises(Invalid, match="split the Template"):
        encode(StoredRendering(BASIS, (replace(large, fields=GENERATED[0].fields),)))


@pytest.mark.parametrize(
    ("live", "expected"),
    [
        pytest.param(secret(a="changed", foreign="x"), secret(a="changed"), id="a key of another client"),
        pytest.param(secret(), secret(a="stored"), id="a deleted key"),
        pytest.param(None, secret(a="stored"), id="a deleted object"),
        pytest.param(secret(a="x") | {"metadata": {"uid": "2"}}, secret(a="stored"), id="another object with the name"),
        pytest.param(
            without_token(secret(a="x") | {"type": "kubernetes.io/service-account-token"}), secret(a="stored"), id="token"
        ),
        pytest.param(manifest("ConfigMap", data={"foreign": "x"}), {}, id="an adopted object"),
    ],
)
def test_lookup_sees_only_the_instances_own_content(live: Manifest | None, expected: Manifest) -> None:
    record = Record(Ref.of(secret()), "secrets", cluster_scoped=False, unit="shop", tenant="", uid="1")
    assert looked_up(live, record, secret(a="stored"), "copyhold.dev/templateinstance/1").get("data") == expected.get("data")


@pytest.mark.parametrize("lengths", [(MAX_CHARACTERS + 1, 1), (1, MAX_CHARACTERS + 1)])
def test_very_long_generated_values_are_refused_before_they_are_compared(lengths: tuple[int, int]) -> None:
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "large"}}
    first, second = ((RenderedObject(config | {"data": {"text": "a" * length}}),) for length in lengths)
    with pytest.raises(Invalid, match="a field of its own"):
        find_generated(first, second, "dev")


WITH_NEW = Capabilities("v1.30.0", frozenset({OLD, NEW}))
THING = manifest("Thing") | {"apiVersion": "new.io/v1"}


@pytest.mark.parametrize(
    ("groups", "capabilities", "rendered", "targets", "expected"),
    [
        (set(), WITH_NEW, [secret()], [secret()], False),
        ({"old.io"}, WITH_NEW, [], [], False),
        ({"new.io"}, WITH_NEW, [], [], True),
        (None, WITH_NEW, [], [], True),
        ({"old.io"}, Capabilities("v1.30.0", frozenset()), [], [], True),
        (set(), Capabilities("v1.31.0", frozenset({OLD})), [], [], True),
        (set(), WITH_NEW, [THING], [], True),
        (set(), WITH_NEW, [], [THING], True),
    ],
)
def test_a_chart_notices_the_version_and_the_groups_that_it_names_or_renders(groups, capabilities, rendered, targets, expected):
    stored = StoredRendering(BASIS, objects(*rendered))
    keys = [Ref.of(target).key for target in targets]
    assert can_notice(groups, stored, replace(BASIS, capabilities=capabilities), keys) is expected


def stored_password(**flags: bool) -> Objects:
    field = GeneratedField(("data", "a"), **{"volatile": False} | flags)
    return (RenderedObject(secret(a="kept"), fields=(field,)), RenderedObject(pod(PORT="1")))


def after_lookup(
    first: list[Manifest], installed: list[Manifest], stored: Objects, live: Manifest | None = None
) -> Objects | None:
    found = {key_of(secret(), "shop"): live or stored[0].manifest}
    return as_stored(objects(*first), objects(*installed), stored, found, "shop")


def test_two_renderings_suffice_if_lookup_has_kept_every_generated_value():
    result = after_lookup([secret(a="kept"), pod(PORT="2")], [secret(a="fresh"), pod(PORT="2")], stored_password(volatile=True))
    assert result == (stored_password()[0], RenderedObject(pod(PORT="2")))


@pytest.mark.parametrize(
    ("first", "installed", "flags"),
    [
        ([secret(a="other")], [secret(a="fresh")], {}),
        ([secret(a="kept")], [secret(a="fresh")], {"doubtful": True}),
        ([secret(a="kept", b="added")], [secret(a="fresh", b="added")], {}),
        ([secret(a="kept"), pod(PORT="kept")], [secret(a="fresh"), pod(PORT="fresh")], {}),
        ([secret(a="kept"), secret("new", a="x")], [secret(a="fresh"), secret("new", a="y")], {}),
        ([], [secret(a="fresh")], {}),
    ],
    ids=["replaced", "doubtful", "new-key", "new-quote", "new-object", "rendered-once"],
)
def test_any_other_difference_needs_more_renderings(first, installed, flags):
    assert after_lookup(first, installed, stored_password(**flags)) is None


def with_fields(rendered: Manifest, *fields: GeneratedField) -> RenderedObject:
    return RenderedObject(rendered, fields=fields)


PASSWORD, TOKEN = GeneratedField(("data", "a"), volatile=False), GeneratedField(("data", "b"))


def test_two_renderings_suffice_for_new_labels_of_the_object_that_lookup_finds():
    labelled = {"metadata": secret()["metadata"] | {"labels": {"version": "2"}}}
    result = after_lookup([secret(a="kept") | labelled], [secret(a="fresh") | labelled], stored_password())
    assert result == (with_fields(secret(a="kept") | labelled, PASSWORD),)


def test_two_renderings_suffice_if_a_volatile_value_is_generated_again():
    stored = (with_fields(secret(a="kept", b="old"), PASSWORD, TOKEN),)
    result = after_lookup([secret(a="kept", b="new")], [secret(a="fresh", b="other")], stored)
    assert result == (with_fields(secret(a="kept", b="new"), PASSWORD, TOKEN),)


@pytest.mark.parametrize(
    ("password", "token", "live"),
    [
        pytest.param(PASSWORD, "{}@db", None, id="the text has new fixed words"),
        pytest.param(PASSWORD, "{}", secret(a="kept", b="new"), id="lookup has found the value after a refused edit"),
        pytest.param(PASSWORD._replace(volatile=True), "{}", None, id="lookup has started to keep another value"),
    ],
)
def test_a_volatile_field_that_may_have_changed_its_nature_needs_more_renderings(password, token, live):
    stored = (with_fields(secret(a="kept", b="old"), password, TOKEN),)
    first, installed = secret(a="kept", b=token.format("new")), secret(a="fresh", b=token.format("other"))
    assert after_lookup([first], [installed], stored, live) is None


@pytest.mark.parametrize(
    ("path", "length", "suffice"),
    [
        (("spec", "template", "metadata", "annotations", "checksum"), 64, True),
        (("spec", "template", "metadata", "annotations", "token"), 32, False),
        (("spec", "token"), 64, False),
    ],
)
def test_only_a_checksum_for_pods_may_change_although_it_is_not_volatile(path, length, suffice):
    def workload(digit: str) -> Manifest:
        return manifest("Deployment", **reduce(lambda value, step: {step: value}, reversed(path), digit * length))

    checksum = GeneratedField(path, volatile=False)
    stored = (stored_password()[0], with_fields(workload("1"), checksum))
    result = after_lookup([secret(a="kept"), workload("2")], [secret(a="fresh"), workload("3")], stored)
    assert result == ((stored[0], with_fields(workload("2"), checksum)) if suffice else None)
