"""The limit of impersonation that the controller publishes, and the messages about it."""

from dataclasses import replace

import pytest

from copyhold.apis.copyhold import globalresourcepermittemplate, globaltenantresource
from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.manager.cli.status.rules.accounts import account_findings, doubtful_namespaces, is_only_for
from copyhold.policy.account import Accounts, exposure, impersonation_denial, line_to_allow
from copyhold.policy.rbac.generated import LABELS

LIMITED = Accounts(
    Identity("copyhold-system", "distributor"),
    impersonation=("copyhold-system/copyhold", "copyhold-accounts/*", "*/copyhold-runner", "shop/deployer"),
)


@pytest.mark.parametrize(
    ("named", "is_allowed"),
    [
        ("copyhold-accounts/any", True),
        ("copyhold-system/distributor", True),
        ("blog/copyhold-runner", True),
        ("shop/deployer", True),
        ("blog/deployer", False),
        ("shop/default", False),
    ],
)
def test_only_a_known_limit_excludes_a_service_account(named: str, is_allowed: bool) -> None:
    account = Identity(*named.split("/"))
    assert LIMITED.may_impersonate(account) == is_allowed
    assert replace(LIMITED, impersonation=()).may_impersonate(account)


@pytest.mark.parametrize(
    ("home", "accounts", "remedy"),
    [
        ("shop", LIMITED, "set spec.serviceAccount.name to copyhold-runner or deployer and"),
        ("blog", LIMITED, "set spec.serviceAccount.name to copyhold-runner and"),
        ("", LIMITED, "set spec.serviceAccount.namespace to copyhold-accounts and"),
        ("shop", Accounts(impersonation=("blog/*",)), "ask an administrator to add shop/app to"),
        ("shop", Accounts(), "grant it the verbs get and impersonate"),
    ],
)
def test_a_denial_names_the_service_accounts_that_work(home: str, accounts: Accounts, remedy: str) -> None:
    assert f": {remedy} " in impersonation_denial(Identity(home or "shop", "app"), home, accounts, "spec.serviceAccount")


def test_a_denial_does_not_advise_to_allow_the_default_service_account() -> None:
    message = impersonation_denial(Identity("blog", "default"), "blog", LIMITED, "spec.serviceAccount")
    assert message.endswith("set spec.serviceAccount.name to copyhold-runner and run `copyhold apply`")


def test_the_line_to_add_repeats_the_present_entries() -> None:
    line = line_to_allow(Identity("blog", "app"), LIMITED)
    assert line == 'serviceAccounts: ["*/copyhold-runner", "shop/deployer", "blog/app"]'


def subjects(named: str) -> list[Parent]:
    account = dict(zip(("namespace", "name"), named.split("/"), strict=True))
    fields = {"serviceAccount": globaltenantresource.KIND, "impersonation": globalresourcepermittemplate.KIND}
    return [Parent(kind, {"metadata": {"name": "a"}, "spec": {field: account}}) for field, kind in fields.items()]


@pytest.mark.parametrize(
    ("named", "entry", "is_exposed"),
    [
        ("shop/copyhold-runner", "blog/*", True),
        ("shop/copyhold-runner", "shop/*", False),
        ("shop/copyhold-runner", "shop/copyhold-runner", False),
        ("shop/other", "blog/*", False),
        ("copyhold-accounts/copyhold-runner", "blog/*", False),
    ],
)
def test_an_entry_for_all_namespaces_exposes_a_cluster_scoped_parent(named: str, entry: str, is_exposed: bool) -> None:
    accounts = Accounts(impersonation=("*/copyhold-runner", entry))
    assert [bool(exposure(subject, {}, accounts)) for subject in subjects(named)] == [is_exposed] * 2


def test_only_a_namespace_that_is_not_reserved_is_in_doubt() -> None:
    named = [each for space in ("shop", "copyhold-accounts", "copyhold-system", "kube-system") for each in subjects(f"{space}/a")]
    assert doubtful_namespaces(named, Accounts()) == {"shop"}


def binding(kind: str, name: str, **metadata: object) -> Manifest:
    return {"metadata": metadata, "subjects": [{"kind": kind, "name": name}]}


@pytest.mark.parametrize(
    ("bindings", "is_noted"),
    [
        ([binding("Group", "devs")], True),
        ([binding("ServiceAccount", "ci")], True),
        (None, True),
        ([], False),
        ([binding("ServiceAccount", "copy")], False),
        ([binding("ServiceAccount", "other", labels=LABELS)], False),
    ],
)
def test_a_service_account_is_noted_unless_no_other_subject_has_a_role_beside_it(
    bindings: list[Manifest] | None, is_noted: bool
) -> None:
    assert len(list(account_findings(subjects("shop/copy"), {"shop": bindings}))) == 2 * is_noted


@pytest.mark.parametrize(("homes", "is_own"), [(["copyhold-system"], True), (["copyhold-system", "shop"], False)])
def test_the_binding_of_the_controller_serves_no_team(homes, is_own):
    binding = {"subjects": [{"kind": "ServiceAccount", "name": "copyhold", "namespace": each} for each in homes]}
    assert is_only_for(binding, "copyhold-system") is is_own
