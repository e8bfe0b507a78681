"""When a replica enables the permit controller."""

from typing import Any, cast

import pytest

from copyhold.manager.app.replica import _enable_permits
from copyhold.manager.app.settings import Settings
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.signing.keys import Keyring


class Keys:
    """A fake keyring that counts its refreshes."""

    def __init__(self, there: bool) -> None:
        self.made = there
        self.refreshed = 0

    async def there(self) -> bool:
        """Whether the keys exist."""
        return self.made

    async def refresh(self) -> None:
        self.refreshed += 1


async def _template_of(_kind: str, _namespace: str, _name: str) -> Any:
    raise AssertionError("no template may be requested at startup")


@pytest.mark.parametrize(
    ("admission_url", "there", "served"),
    [
        pytest.param("https://127.0.0.1:0", False, True, id="admission is served"),
        pytest.param("", True, True, id="no admission, but keys exist"),
        pytest.param("", False, False, id="no admission and no keys"),
    ],
)
async def test_permits_are_enabled_if_admission_is_served_or_keys_exist(admission_url: str, there: bool, served: bool) -> None:
    """A controller that restarts without admission must still revoke the access that it granted."""
    keys = Keys(there)
    permits = Permits(cast(Keyring, keys), "copyhold-system", _template_of)
    found = await _enable_permits(permits, Settings(admission_url=admission_url))
    assert (found is permits) == served
    assert keys.refreshed == served
