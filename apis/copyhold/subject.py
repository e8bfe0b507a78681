"""The kinds of RBAC subjects."""

from enum import StrEnum


class SubjectKind(StrEnum):
    """The kind of an RBAC subject. The name of a ServiceAccount is `system:serviceaccount:<namespace>:<name>`."""

    USER = "User"
    GROUP = "Group"
    SERVICE_ACCOUNT = "ServiceAccount"
