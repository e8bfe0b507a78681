"""Authentication with static tokens and ServiceAccount tokens."""

import pytest

from copyhold.manager.apimachinery.meta.attributes import AUTHENTICATED, MASTERS, User
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.auth.authenticate import Authenticator
from copyhold.manager.embedded.auth.tokens import BadToken, BoundObject, Tokens
from copyhold.manager.embedded.storage.store import Store, StoreKey
from tests.manager.embedded.auth.stored import Clock, drop, named, put

ADMIN = User("admin", groups=(MASTERS,))
KEY = b"k" * 32


class AuthFixture:
    """A store with one ServiceAccount, and its authenticator."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.store = Store()
        put(self.store, named("ServiceAccount", "robot", "blue"))
        self.tokens = Tokens(KEY, self.store, self.clock)
        self.authenticator = Authenticator({"secret": ADMIN}, self.tokens)

    def token(self, seconds: int = 3600, **rest: object) -> str:
        """A token of the ServiceAccount."""
        account = self.store.read(StoreKey("serviceaccounts", "blue", "robot"))
        assert account is not None
        return self.tokens.issue(account, seconds=seconds, **{"audiences": ["https://kubernetes.default.svc"], **rest})  # type: ignore[arg-type]

    def knows(self, token: str) -> bool:
        """Whether the token authenticates."""
        try:
            self.authenticator.authenticate([("Authorization", f"Bearer {token}")])
        except StatusError:
            return False
        return True


@pytest.fixture
def auth() -> AuthFixture:
    return AuthFixture()


def test_static_token_authenticates_its_user(auth: AuthFixture) -> None:
    user = auth.authenticator.authenticate([("authorization", "bearer  secret")])
    assert user == User("admin", groups=(MASTERS, AUTHENTICATED))


@pytest.mark.parametrize(
    "headers",
    [
        pytest.param([], id="nothing"),
        pytest.param([("Authorization", "Basic secret")], id="another scheme"),
        pytest.param([("Authorization", "Bearer")], id="no token"),
        pytest.param([("Authorization", "Bearer other")], id="another token"),
        pytest.param([("Authorization", "Bearer a.b.c")], id="a malformed JWT"),
        pytest.param([("Authorization", "Bearer eyJhbGciOiJub25lIn0.e30.")], id="an unsigned JWT"),
        pytest.param([("Authorization", "Bearer WyJhbGciXQ.e30.AA")], id="a JWT whose header is a list"),
        pytest.param([("Authorization", "Bearer ü")], id="a token that is not ASCII"),
    ],
)
def test_request_without_a_token_is_not_authenticated(auth: AuthFixture, headers: list[tuple[str, str]]) -> None:
    with pytest.raises(StatusError) as refused:
        auth.authenticator.authenticate(headers)
    assert (refused.value.code, refused.value.message) == (401, "Unauthorized")


def test_service_account_token_authenticates(auth: AuthFixture) -> None:
    user, _ = auth.authenticator.identify(auth.token())
    assert (user.name, user.uid) == ("system:serviceaccount:blue:robot", "uid-100")
    assert user.groups == ("system:serviceaccounts", "system:serviceaccounts:blue", AUTHENTICATED)
    assert user.extra["authentication.kubernetes.io/credential-id"][0].startswith("JTI=")


def test_token_of_an_earlier_release_authenticates(auth: AuthFixture) -> None:
    """With `--data`, the signing key outlives an upgrade."""
    assert auth.knows(
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJhdWQiOlsiaHR0cHM6Ly9rdWJlcm5ldGVzLmRlZmF1bHQuc3ZjIl0sImV4cCI6MTc2NzIyOTIwMCw"
        "iaWF0IjoxNzY3MjI1NjAwLCJpc3MiOiJodHRwczovL2t1YmVybmV0ZXMuZGVmYXVsdC5zdmMiLCJqdGkiOiIxNDYwYmFiNC1hOGRmLTRjZTYtYjNmMS0"
        "0NTliYzAzZDAxNDAiLCJrdWJlcm5ldGVzLmlvIjp7Im5hbWVzcGFjZSI6ImJsdWUiLCJzZXJ2aWNlYWNjb3VudCI6eyJuYW1lIjoicm9ib3QiLCJ1aWQ"
        "iOiJ1aWQtMTAwIn19LCJuYmYiOjE3NjcyMjU2MDAsInN1YiI6InN5c3RlbTpzZXJ2aWNlYWNjb3VudDpibHVlOnJvYm90In0.kUuyqskVspYUtRI5M7r"
        "36q40C2ih3VoFi-Cpy3YlKBQ"
    )


def test_service_account_token_expires(auth: AuthFixture) -> None:
    """The server tolerates one minute of clock skew."""
    token = auth.token(600)
    auth.clock.advance(minutes=10)
    assert auth.knows(token)
    auth.clock.advance(seconds=61)
    assert not auth.knows(token)


def test_token_is_invalid_after_its_service_account_is_deleted(auth: AuthFixture) -> None:
    token = auth.token()
    drop(auth.store, "ServiceAccount", "robot", "blue")
    assert not auth.knows(token)
    put(auth.store, named("ServiceAccount", "robot", "blue"))
    assert not auth.knows(token)


def test_token_of_a_terminating_service_account_is_valid_for_a_minute(auth: AuthFixture) -> None:
    token = auth.token()
    leaving = named("ServiceAccount", "robot", "blue")
    leaving["metadata"] |= {"uid": "uid-100", "deletionTimestamp": "2026-01-01T00:00:00Z"}
    put(auth.store, leaving)
    assert auth.knows(token)
    auth.clock.advance(seconds=61)
    assert not auth.knows(token)


def test_token_is_invalid_after_its_bound_object_is_deleted(auth: AuthFixture) -> None:
    put(auth.store, named("Pod", "p", "blue"))
    token = auth.token(bound=BoundObject("pods", "p", "uid-101"))
    user, _ = auth.authenticator.identify(token)
    assert user.extra["authentication.kubernetes.io/pod-name"] == ("p",)
    drop(auth.store, "Pod", "p", "blue")
    assert not auth.knows(token)


def test_token_for_another_audience_is_rejected(auth: AuthFixture) -> None:
    token = auth.token(audiences=["vault", "bank"])
    assert not auth.knows(token)
    assert auth.authenticator.identify(token, ["bank", "shop"])[1] == ("bank",)
    with pytest.raises(BadToken, match='invalid for the target audiences \\["shop"\\]'):
        auth.authenticator.identify(token, ["shop"])


def test_token_signed_with_another_key_is_rejected(auth: AuthFixture) -> None:
    other = Tokens(b"o" * 32, auth.store, auth.clock)
    account = auth.store.read(StoreKey("serviceaccounts", "blue", "robot"))
    assert account is not None
    assert not auth.knows(other.issue(account, audiences=["https://kubernetes.default.svc"], seconds=600))
    head, claims, signature = auth.token().split(".")
    assert not auth.knows(f"{head}.{claims}A.{signature}")
    assert not auth.knows(f"{head}.{claims}.")
