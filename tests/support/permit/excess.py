"""A permit whose role has grown."""

from copyhold.policy.permits.activation.widening import widen
from copyhold.policy.permits.end.outcome import last_entry
from copyhold.policy.permits.end.remains import search_result
from copyhold.policy.permits.status.fields import with_active
from tests.manager.permits.lifecycle import BOB, GRANT, Life


def widened(resource: str = "secrets", namespace: str = "solar") -> Life:
    """An Active permit whose role has gained a resource."""
    life = Life().active()
    change = widen(life.status, [GRANT | {"resources": [resource], "namespace": namespace}], ["Role solar/reader"])
    return life.take((change.status, change.step))


def left_behind(*namespaces: str, kind: str = "GlobalResourcePermitTemplate", **more: object) -> Life:
    """An ended permit in solar with cluster-wide grants, which reports the RoleBinding `extra` in these namespaces."""
    life = Life().active().ask("Expired", BOB)
    life.permit["spec"]["template"]["kind"] = kind
    life.status["grants"] = [{"subject": "User/alice", "verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}]
    objects = [{"kind": "RoleBinding", "namespace": each, "name": "extra", "change": "Created"} for each in namespaces]
    status = with_active(life.status, {"remains": search_result(objects, []) | more})
    return life.take((status, last_entry(status)))
