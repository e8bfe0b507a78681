"""The targets and the user of a restored parent."""

from tests.support.api import Api, ref
from tests.support.stage import Stage

ONCE = {"condition": "object == null", "disposable": True}
PASSWORD = ref("v1", "Secret", "db") | {"stringData": {"password": "{{ random_string(24) }}"}}


def user(stage: Stage, namespace: str) -> Api:
    """An owner of a tenant, with all permissions in its namespace."""
    stage.grant_user(stage.name("alice"), [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}], namespace)
    return stage.api.as_user(stage.name("alice"))
