"""A value class can be used like the frozen dataclass that earlier releases had in its place."""

from copy import deepcopy
from dataclasses import FrozenInstanceError, asdict, dataclass, field, replace

import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.values import value_class

pytestmark = pytest.mark.usefixtures("frozen")

BOTH = pytest.mark.parametrize("declare", [value_class, dataclass(frozen=True, slots=True)], ids=["value", "frozen"])
REF = Ref("apps", "v1", "Deployment", "shop", "web")


@pytest.fixture(params=[True, False], ids=["in tests", "in production"])
def frozen(request, monkeypatch):
    monkeypatch.setattr("copyhold.apis.values.FROZEN", request.param)


def test_equal_values_have_the_same_hash():
    assert len({REF, Ref(**asdict(REF)), replace(REF, name="db")}) == 2


def test_the_tests_refuse_a_change_of_a_value():
    changed = replace(REF)
    with pytest.raises(FrozenInstanceError):
        changed.name = "db"
    with pytest.raises(FrozenInstanceError):
        del changed.name
    assert changed in {REF}


def test_a_subclass_may_be_a_frozen_dataclass():
    """`dataclass` refuses a frozen subclass of a class that is not frozen."""

    @value_class
    class Target:
        name: str

    @dataclass(frozen=True)
    class Titled(Target):
        title: str

    assert asdict(Titled("web", "Web")) == {"name": "web", "title": "Web"}


@pytest.mark.parametrize("names", ["", "a", "ab"])
@BOTH
def test_values_are_compared_and_hashed_by_their_class_and_fields(declare, names):
    one, other = (declare(type(name, (), {"__annotations__": dict.fromkeys(names, str)})) for name in ("One", "Other"))
    assert one(*names) == deepcopy(one(*names)) != other(*names)
    assert hash(one(*names)) == hash(tuple(names))
    for name in names:
        assert replace(one(*names), **{name: "changed"}) != one(*names)


@BOTH
def test_a_subclass_keeps_the_options_of_the_fields(declare):
    @value_class
    class Login:
        password: str = field(repr=False)
        attempts: int = field(compare=False)

    @declare
    class UserLogin(Login):
        user: str

    assert repr(UserLogin("secret", 1, "alice")).endswith(".UserLogin(attempts=1, user='alice')")
    assert UserLogin("secret", 1, "alice") == UserLogin("secret", 2, "alice") != UserLogin("secret", 1, "bob")


@BOTH
def test_the_methods_of_the_class_stay(declare):
    @declare
    class Token:
        text: str

        def __repr__(self):
            return "hidden"

        def __hash__(self):
            return 7

    assert (repr(Token("secret")), hash(Token("secret"))) == ("hidden", 7)
