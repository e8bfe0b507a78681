"""Which failures delay the controller's start, and which end it."""

import ssl

import pytest

from copyhold.apis.problems import Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.manager.app.startup import LAST, Startup


def caused(cause: Exception) -> Unavailable:
    """The error for a connection that could not be opened."""
    problem = Unavailable("no connection")
    problem.__cause__ = cause
    return problem


REFUSED = caused(ConnectionRefusedError())


@pytest.mark.parametrize(
    ("failures", "starts"),
    [
        pytest.param([Unavailable("503")] * 50, True, id="error pages"),
        pytest.param([Stale("409")], True, id="another replica that starts"),
        pytest.param([Gone("404", what="namespace")], False, id="a missing namespace"),
        pytest.param([REFUSED] * 3, True, id="a server that restarts"),
        pytest.param([Unavailable("503"), *[REFUSED] * 50], True, id="a server that has answered before"),
        pytest.param([REFUSED] * 50, False, id="a wrong address"),
        pytest.param([caused(ssl.SSLCertVerificationError())], False, id="a wrong certificate authority"),
        pytest.param([Unavailable("503"), Forbidden("cannot get")], False, id="missing permissions"),
    ],
)
async def test_a_step_is_repeated_unless_the_user_must_act(failures: list[Problem], starts: bool) -> None:
    left, slept = list(failures), list[float]()

    async def sleep(seconds: float) -> None:
        assert startup.waiting == [f"checking: {failures[len(slept)]}"]
        assert seconds <= LAST
        slept.append(seconds)

    async def attempt() -> str:
        if left:
            raise left.pop(0)
        return "done"

    startup = Startup(lambda: sum(slept), sleep)
    if starts:
        assert (await startup.step("checking", attempt), startup.waiting) == ("done", [])
    else:
        with pytest.raises(type(failures[-1])):
            await startup.step("checking", attempt)
