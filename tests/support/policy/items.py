"""An intent with `forEach`, and the targets that its failures keep."""

from copyhold.apis.intent import Group, Intent, Query, Scope, ScopeKind
from copyhold.policy.render.producers.kept_by_failures import Failures
from copyhold.policy.tenancy import Tenancy


def group(**metadata):
    target = {"kind": "ConfigMap", "metadata": {"name": "{{ item.metadata.name }}-d", **metadata}}
    return Group("g", targets=(target,), for_each=Query("", "v1", "Secret"))


INTENT = Intent((group(),), Scope(ScopeKind.ALL_NAMESPACES))


def keeps(failed, found, intent=INTENT):
    return Failures(intent, Tenancy({}, {}), set(), failed).keep(found)
