"""Checks the policies and the options of a call. A message names the place of a wrong value, and never the value."""

import re
from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, datetime

from pydantic import ValidationError

from copyhold.apis.copyhold.policy import ResourcePolicy
from copyhold.apis.intent import CALLER, Identity
from copyhold.manager.library.errors import InvalidInput

_ACCOUNT = re.compile(r"([a-z0-9][-a-z0-9]{0,62})/([a-z0-9][-.a-z0-9]{0,252})")
_CONDITION_TYPE = re.compile(r"([a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")
_POLICY_VALUES = {
    "creation": '"Owner", "Merge" or "TakeOver"',
    "protection": '"Object" or "Fields"',
    "deletion": '"Remove" or "Orphan"',
    "condition": "None, or a CEL expression of up to 4096 characters",
    "ready_expr": "None, or a CEL expression of up to 4096 characters",
    "merge_lists": 'None, or a list of up to 16 paths of up to six field names, such as [".imagePullSecrets"]',
}


def check_policy(values: Mapping[str, object]) -> None:
    """Raise InvalidInput unless the CRD would accept these fields of a policy."""
    for name, value in values.items():
        if not _is_accepted(name, value):
            raise InvalidInput(f"Policy: {name} must be {_POLICY_VALUES.get(name, 'True or False')}")


def _is_accepted(name: str, value: object) -> bool:
    try:
        return (getattr(ResourcePolicy.model_validate({name: value}), name) is None) == (value is None)
    except ValidationError:
        return False


def identity_of(service_account: object) -> Identity:
    """The ServiceAccount to impersonate, or CALLER for None. Raises InvalidInput."""
    if service_account is None:
        return CALLER
    found = _ACCOUNT.fullmatch(service_account) if isinstance(service_account, str) else None
    if found is None:
        raise InvalidInput("service_account: write NAMESPACE/NAME, such as shop/deployer, or pass None for your own credentials")
    return Identity(found[1], found[2])


def check_condition_type(name: object) -> None:
    """Raise InvalidInput unless Kubernetes' conventions allow this type of a condition."""
    if not isinstance(name, str) or not _CONDITION_TYPE.fullmatch(name):
        raise InvalidInput('condition_type: write the name of a condition without spaces, such as "TargetsReady"')


def end_of(until: object, group: str) -> str:
    """`Group.until` in RFC 3339, or "" for None. Raises InvalidInput."""
    if until is None:
        return ""
    if isinstance(until, datetime) and until.utcoffset() is not None:
        with suppress(OverflowError):  # in UTC, it is outside the years 1 to 9999
            return until.astimezone(UTC).isoformat().replace("+00:00", "Z")
    raise InvalidInput(
        f"Group {group}: until is not a datetime with a time zone: pass one such as datetime(2030, 1, 31, tzinfo=UTC)"
    )
