"""The ServiceAccount that is impersonated for a parent, and those that are always refused."""

import pytest

from copyhold.apis.intent import Family, Identity, Intent, Scope, ScopeKind
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.account import Accounts, account, with_recorded

DEFAULT = Identity("copyhold-system", "distributor")
NAMED = Identity("platform", "deployer")


def intent(identity: Identity | None = None) -> Intent:
    """An intent that names this ServiceAccount, or none."""
    return Intent((), Scope(ScopeKind.NAMESPACE), identity)


@pytest.mark.parametrize(
    ("named", "namespace", "accounts", "expected"),
    [
        pytest.param(NAMED, "", Accounts(), NAMED, id="the named one"),
        pytest.param(NAMED, "", Accounts(DEFAULT), NAMED, id="the named one before the default"),
        pytest.param(None, "", Accounts(DEFAULT), DEFAULT, id="the default in the controller's namespace"),
        pytest.param(
            None, "solar-dev", Accounts(DEFAULT), Identity("solar-dev", "default"), id="the default of a namespaced parent"
        ),
        pytest.param(DEFAULT, "", Accounts(DEFAULT), DEFAULT, id="the default by name"),
        pytest.param(
            Identity("kube-system", "x"),
            "",
            Accounts(allowed=frozenset({Identity("kube-system", "x")})),
            Identity("kube-system", "x"),
            id="an allowed one in a reserved namespace",
        ),
    ],
)
def test_service_account_is_the_named_one_or_the_default(
    named: Identity | None, namespace: str, accounts: Accounts, expected: Identity
) -> None:
    assert account(intent(named), namespace, accounts) == expected


@pytest.mark.parametrize(
    ("named", "namespace", "accounts", "reason", "remedy"),
    [
        pytest.param(None, "", Accounts(), Reason.ACCOUNT_MISSING, "--default-service-account", id="none at all"),
        pytest.param(
            Identity("kube-system", "x"), "", Accounts(), Reason.ACCOUNT_REFUSED, "--allow-service-account", id="kube-system"
        ),
        pytest.param(
            Identity("copyhold-system", "copyhold"),
            "",
            Accounts(DEFAULT),
            Reason.ACCOUNT_REFUSED,
            "--allow-service-account",
            id="the controller's own",
        ),
        pytest.param(
            Identity("elsewhere", "copyhold"),
            "",
            Accounts(manager_namespace="elsewhere"),
            Reason.ACCOUNT_REFUSED,
            "--allow-service-account",
            id="the controller's own, in another namespace",
        ),
        pytest.param(
            None, "kube-system", Accounts(), Reason.ACCOUNT_REFUSED, "another namespace", id="a parent in a reserved namespace"
        ),
        pytest.param(
            Identity("kube-system", "y"),
            "",
            Accounts(allowed=frozenset({Identity("kube-system", "x")})),
            Reason.ACCOUNT_REFUSED,
            "kube-system/y",
            id="another one in the namespace of an allowed one",
        ),
    ],
)
def test_missing_or_refused_service_account_blocks_with_a_remedy(
    named: Identity | None, namespace: str, accounts: Accounts, reason: Reason, remedy: str
) -> None:
    with pytest.raises(Blocked) as refusal:
        account(intent(named), namespace, accounts)
    assert refusal.value.reason is reason
    assert remedy in str(refusal.value)


def test_allowed_service_account_is_matched_with_its_namespace() -> None:
    allowed = Accounts(allowed=frozenset({Identity("kube-system", "x")}), manager_namespace="beside")
    with pytest.raises(Blocked, match="beside/x"):
        account(intent(Identity("beside", "x")), "", allowed)


@pytest.mark.parametrize("namespace", ["", "solar-dev"])
@pytest.mark.parametrize("family", [Family.V1, Family.LEGACY, Family.V2])
def test_template_api_group_uses_its_configured_service_account(family: Family, namespace: str) -> None:
    of = Intent((), Scope(ScopeKind.ALL_NAMESPACES), family=family)
    own = Identity("copyhold-system", "templates")
    assert account(of, namespace, Accounts(DEFAULT, families={family: own})) == own


@pytest.mark.parametrize(
    ("family", "flag"),
    [
        (Family.V1, "--template-service-account"),
        (Family.LEGACY, "--template-service-account"),
        (Family.V2, "--template-v2-service-account"),
    ],
)
def test_template_api_group_without_a_service_account_is_blocked(family: Family, flag: str) -> None:
    of = Intent((), Scope(ScopeKind.ALL_NAMESPACES), family=family)
    with pytest.raises(Blocked, match=f"start the controller with {flag} NAMESPACE/NAME") as caught:
        account(of, "solar-dev", Accounts(DEFAULT))
    assert caught.value.reason is Reason.ACCOUNT_MISSING


@pytest.mark.parametrize("family", list(Family))
def test_recorded_service_account_replaces_a_missing_flag(family: Family) -> None:
    of = Intent((), Scope(ScopeKind.ALL_NAMESPACES), family=family)
    assert account(of, "", with_recorded(Accounts(), family, {"build/templates"})) == Identity("build", "templates")
    configured = Accounts(DEFAULT, families={family: DEFAULT})
    assert account(of, "", with_recorded(configured, family, {"build/templates"})) == DEFAULT
    assert with_recorded(Accounts(), family, {"build/templates", "build/others"}) == Accounts()
    assert with_recorded(Accounts(), family, ()) == Accounts()
