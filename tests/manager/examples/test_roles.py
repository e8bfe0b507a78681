"""Examples bind the ClusterRoles that `deploy` ships."""

from pathlib import Path

from copyhold.manager.client.examples.example import example
from copyhold.manager.client.examples.roles import SHIPPED

ROOT = Path(__file__).parents[3]


def test_the_copy_of_the_roles_is_not_stale() -> None:
    """Run `make chart` if this fails."""
    assert SHIPPED.read_text() == (ROOT / "deploy" / "manager" / SHIPPED.name).read_text()


def test_an_example_brings_the_roles_that_it_binds_without_aggregation() -> None:
    read = example(ROOT / "examples" / "permit-break-glass")
    assert [role["metadata"] for role in read.setup.roles] == [
        {"name": "copyhold-permit-requester"},
        {"name": "copyhold-incident"},
    ]
    assert "ClusterRole" not in {ref.kind for ref in read.makes()}
