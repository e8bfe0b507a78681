"""The users between which the console of `copyhold up` switches."""

from pathlib import Path

from copyhold.manager.client.examples.load import example_users, load

FOLDER = str(Path(__file__).parents[3] / "examples" / "permit-two-person")


def test_users_come_from_steps_and_bindings() -> None:
    setup = load([FOLDER]).setup
    assert example_users([FOLDER], setup) == {"alice": (), "bob": ("security",), "carol": ("security",), "dave": ()}
    assert example_users([], setup) == {"alice": (), "dave": (), "security-member": ("security",)}
