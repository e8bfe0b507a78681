"""Tenants, namespaces and intents, as values."""

from typing import Any

from copyhold.apis.intent import Intent, Scope, ScopeKind
from copyhold.apis.meta import TENANT_LABEL, Manifest
from copyhold.apis.selector import Selector
from copyhold.policy.tenancy import tenancy

EARLY, LATE = "2026-01-01T00:00:00Z", "2026-02-01T00:00:00Z"
GOING: dict[str, Any] = {"deletionTimestamp": LATE}
RESERVED = frozenset({"copyhold-system"})

Claim = tuple[Manifest, Selector]


def tenant(name: str, *, made: str = EARLY, selects: dict[str, str] | None = None, **metadata: Any) -> Claim:
    """A Tenant and the selector by which it claims namespaces: by default the label with its name."""
    manifest = {"metadata": {"name": name, "creationTimestamp": made, **metadata}}
    return manifest, Selector.of({TENANT_LABEL: name} if selects is None else selects)


def space(name: str, *, of: str = "", labels: dict[str, str] | None = None, **metadata: Any) -> Manifest:
    """A namespace, optionally with the label of a Tenant."""
    return {"metadata": {"name": name, "labels": {**({TENANT_LABEL: of} if of else {}), **(labels or {})}, **metadata}}


def intent(
    kind: ScopeKind = ScopeKind.NAMESPACE,
    *,
    tenants: Selector | None = None,
    home: str = "",
    namespaces: Selector | None = None,
) -> Intent:
    """An intent with this scope."""
    return Intent((), Scope(kind, tenants, home, namespaces))


WORLD = tenancy(
    [tenant("solar", labels={"plan": "gold"}), tenant("lunar", labels={"plan": "silver"}), tenant("void", **GOING)],
    [
        space("solar-dev", of="solar"),
        space("solar-prod", of="solar"),
        space("solar-old", of="solar", **GOING),
        space("lunar-dev", of="lunar"),
        space("void-dev", of="void"),
        space("free"),
        space("kube-system", of="solar"),
        space("copyhold-system", of="solar"),
    ],
)
