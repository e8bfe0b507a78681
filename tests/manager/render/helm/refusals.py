"""Logins for pull tests, and a check that a refusal reveals nothing."""

import json

import pytest

from copyhold.apis.reasons import Reason
from copyhold.manager.render.helm.charts import ChartRef, Charts, RepositoryUnreachable
from tests.support.charts import Login

RIGHT = Login()
WRONG = Login(password="battery-staple")
PAGE = "secret page"  # the response body of the test servers


def dockerconfig(host: str, login: Login = RIGHT) -> bytes:
    """A `.dockerconfigjson` with a login for a host."""
    return json.dumps({"auths": {host: {"auth": login.encoded}}}).encode()


async def refused(charts: Charts, asked: ChartRef) -> RepositoryUnreachable:
    """The error of a failed pull, after checking that it contains no credential and no response body."""
    with pytest.raises(RepositoryUnreachable) as caught:
        await charts.check(asked)
    assert caught.value.reason == Reason.REPOSITORY_UNREACHABLE
    assert caught.value.message.startswith("failed to pull chart ")
    assert not any(part in caught.value.message for part in (PAGE, RIGHT.password, RIGHT.encoded, WRONG.password, WRONG.encoded))
    return caught.value
