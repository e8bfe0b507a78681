"""Each role attempts each of its prohibitions, directly and through each kind of parent that it can write."""

import pytest

from tests.scenario.roles.attempts import PROHIBITIONS
from tests.scenario.roles.scene import Scene


@pytest.mark.e2e
@pytest.mark.soak(but="change_a_protected_object")
@pytest.mark.essential(only="change_a_protected_object")
@pytest.mark.parametrize("name", PROHIBITIONS)
def test_role_cannot(scene: Scene, name: str) -> None:
    prohibition = PROHIBITIONS[name]
    user = scene.user(prohibition.role)
    for route in prohibition.role.routes:
        prohibition.attempt(scene, user, route)
