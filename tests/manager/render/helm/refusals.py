"""What tests of pulls have in common: logins, and what a refusal never shows."""

import json

import pytest

from apis.reasons import Reason
from manager.render.helm.charts import ChartRef, Charts, RepositoryUnreachable
from tests.support.charts import Login

RIGHT = Login()
WRONG = Login(password="battery-staple")
PAGE = "secret page"  # what the servers of these tests say in bodies


def dockerconfig(host: str, login: Login = RIGHT) -> bytes:
    """A `.dockerconfigjson` with a login for a host."""
    return json.dumps({"auths": {host: {"auth": login.encoded}}}).encode()


async def refused(charts: Charts, asked: ChartRef) -> RepositoryUnreachable:
    """The problem that keeps a chart from being pulled; it shows neither credentials nor bodies."""
    with pytest.raises(RepositoryUnreachable) as caught:
        await charts.check(asked)
    assert caught.value.reason == Reason.REPOSITORY_UNREACHABLE
    assert caught.value.message.startswith("failed to pull chart ")
    assert not any(part in caught.value.message for part in (PAGE, RIGHT.password, RIGHT.encoded, WRONG.password, WRONG.encoded))
    return caught.value
