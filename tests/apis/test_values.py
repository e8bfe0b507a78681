"""A value class can be used like the frozen dataclass that earlier releases had in its place."""

from dataclasses import asdict, dataclass, replace

from apis.meta import Ref

REF = Ref("apps", "v1", "Deployment", "shop", "web")


def test_equal_values_have_the_same_hash():
    assert len({REF, Ref(**asdict(REF)), replace(REF, name="db")}) == 2


def test_a_subclass_may_be_a_frozen_dataclass():
    """`dataclass` refuses a frozen subclass of a class that is not frozen."""

    @dataclass(frozen=True)
    class Named(Ref):
        title: str

    assert Named(**asdict(REF), title="Web").key == REF.key
