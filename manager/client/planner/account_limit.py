"""Predicts that the controller may not impersonate the ServiceAccount of a parent."""

from copyhold.apis.kind import Parent
from copyhold.policy.account import Accounts, account_field, impersonation_denial, own_account
from copyhold.policy.kube.conditions import ready_of


def limit_warnings(parent: Parent, accounts: Accounts) -> list[str]:
    """The warning of a plan for a ServiceAccount outside the known limit. If the parent is Ready with it, a role allows it."""
    account = own_account(parent)
    if account is None or accounts.may_impersonate(account):
        return []
    is_in_use = parent.status.get("serviceAccount") == {"namespace": account.namespace, "name": account.name}
    if is_in_use and ready_of(parent.status).get("status") == "True":
        return []
    return [impersonation_denial(account, parent.namespace, accounts, f"spec.{account_field(parent)}")]
