"""Who sends a request: tokens of the server and of ServiceAccounts."""

import pytest

from manager.apimachinery.meta.attributes import AUTHENTICATED, MASTERS, User
from manager.apimachinery.meta.status import StatusError
from manager.embedded.auth.authenticate import Authenticator
from manager.embedded.auth.tokens import BadToken, BoundObject, Tokens
from manager.embedded.storage.store import Store, StoreKey
from tests.manager.embedded.auth.stored import Clock, drop, named, put

ADMIN = User("admin", groups=(MASTERS,))
KEY = b"k" * 32


class AuthFixture:
    """A store with one account, and what knows its tokens."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.store = Store()
        put(self.store, named("ServiceAccount", "robot", "blue"))
        self.tokens = Tokens(KEY, self.store, self.clock)
        self.authenticator = Authenticator({"secret": ADMIN}, self.tokens)

    def token(self, seconds: int = 3600, **rest: object) -> str:
        """A token of the account."""
        account = self.store.read(StoreKey("serviceaccounts", "blue", "robot"))
        assert account is not None
        return self.tokens.issue(account, seconds=seconds, **{"audiences": ["https://kubernetes.default.svc"], **rest})  # type: ignore[arg-type]

    def knows(self, token: str) -> bool:
        """Is the sender of this token known?"""
        try:
            self.authenticator.authenticate([("Authorization", f"Bearer {token}")])
        except StatusError:
            return False
        return True


@pytest.fixture
def auth() -> AuthFixture:
    """An authenticator of the test's own."""
    return AuthFixture()


def test_a_token_of_the_server_is_its_owner(auth: AuthFixture) -> None:
    """The owner is in system:authenticated without saying so."""
    user = auth.authenticator.authenticate([("authorization", "bearer  secret")])
    assert user == User("admin", groups=(MASTERS, AUTHENTICATED))


@pytest.mark.parametrize(
    "headers",
    [
        pytest.param([], id="nothing"),
        pytest.param([("Authorization", "Basic secret")], id="another scheme"),
        pytest.param([("Authorization", "Bearer")], id="no token"),
        pytest.param([("Authorization", "Bearer other")], id="another token"),
        pytest.param([("Authorization", "Bearer a.b.c")], id="what looks like one"),
        pytest.param([("Authorization", "Bearer ü")], id="what is no ASCII"),
    ],
)
def test_without_a_token_there_is_nobody(auth: AuthFixture, headers: list[tuple[str, str]]) -> None:
    """There are no anonymous requests."""
    with pytest.raises(StatusError) as refused:
        auth.authenticator.authenticate(headers)
    assert (refused.value.code, refused.value.message) == (401, "Unauthorized")


def test_an_account_is_known_by_its_token(auth: AuthFixture) -> None:
    """Name, uid, groups and the mark of the token are those of the real server."""
    user, _ = auth.authenticator.identify(auth.token())
    assert (user.name, user.uid) == ("system:serviceaccount:blue:robot", "uid-100")
    assert user.groups == ("system:serviceaccounts", "system:serviceaccounts:blue", AUTHENTICATED)
    assert user.extra["authentication.kubernetes.io/credential-id"][0].startswith("JTI=")


def test_a_token_of_an_account_ends(auth: AuthFixture) -> None:
    """It is good for the time that was asked for, and a minute for clocks that differ."""
    token = auth.token(600)
    auth.clock.advance(minutes=10)
    assert auth.knows(token)
    auth.clock.advance(seconds=61)
    assert not auth.knows(token)


def test_a_token_dies_with_its_account(auth: AuthFixture) -> None:
    """An account that is made anew under the same name is another one."""
    token = auth.token()
    drop(auth.store, "ServiceAccount", "robot", "blue")
    assert not auth.knows(token)
    put(auth.store, named("ServiceAccount", "robot", "blue"))
    assert not auth.knows(token)


def test_a_token_of_an_account_that_is_leaving_is_good_for_a_minute(auth: AuthFixture) -> None:
    """Finalizers may keep an account; its tokens end all the same."""
    token = auth.token()
    leaving = named("ServiceAccount", "robot", "blue")
    leaving["metadata"] |= {"uid": "uid-100", "deletionTimestamp": "2026-01-01T00:00:00Z"}
    put(auth.store, leaving)
    assert auth.knows(token)
    auth.clock.advance(seconds=61)
    assert not auth.knows(token)


def test_a_token_dies_with_what_it_is_bound_to(auth: AuthFixture) -> None:
    """The token of a Pod ends with the Pod, and says which one it is."""
    put(auth.store, named("Pod", "p", "blue"))
    token = auth.token(bound=BoundObject("pods", "p", "uid-101"))
    user, _ = auth.authenticator.identify(token)
    assert user.extra["authentication.kubernetes.io/pod-name"] == ("p",)
    drop(auth.store, "Pod", "p", "blue")
    assert not auth.knows(token)


def test_a_token_for_others_is_none_for_the_server(auth: AuthFixture) -> None:
    """The audience of a token is who may take it."""
    token = auth.token(audiences=["vault", "bank"])
    assert not auth.knows(token)
    assert auth.authenticator.identify(token, ["bank", "shop"])[1] == ("bank",)
    with pytest.raises(BadToken, match='invalid for the target audiences \\["shop"\\]'):
        auth.authenticator.identify(token, ["shop"])


def test_a_token_of_another_key_is_none(auth: AuthFixture) -> None:
    """Whoever has not this server's key makes no tokens, nor changes one."""
    other = Tokens(b"o" * 32, auth.store, auth.clock)
    account = auth.store.read(StoreKey("serviceaccounts", "blue", "robot"))
    assert account is not None
    assert not auth.knows(other.issue(account, audiences=["https://kubernetes.default.svc"], seconds=600))
    head, claims, signature = auth.token().split(".")
    assert not auth.knows(f"{head}.{claims}A.{signature}")
    assert not auth.knows(f"{head}.{claims}.")
