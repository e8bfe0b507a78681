"""Builds Copyhold's webhook configurations and keeps them up to date in the cluster.

| Webhook | Called for | During an outage |
| --- | --- | --- |
| `permits.copyhold.dev` (mutating) | creation of a ResourcePermit; a user's request for a transition | denied |
| `templates.copyhold.dev` (validating) | creation or update of a permit template | allowed |
| `parents.copyhold.dev` (validating) | a new or changed spec of a TenantResource or GlobalTenantResource | allowed |
| those of `manager/stakater/webhook_configurations.py` | Template Operator's Templates, instances and strict outputs | denied |

The permit webhooks block only new permits and transitions during an outage. No webhook that fails closed is called for the
controller's own writes, which carry an impersonation extra, or for its Leases and Secrets, which have no target labels.

An outage or a deleted configuration grants nothing. The API server itself enforces the policies of `permits.py`. The controller
ignores a permit or transition without a valid signature. It also validates every template again, and a template that is not
Ready cannot be used for a permit.

Source: https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/
"""

from base64 import b64encode
from collections.abc import Callable, Sequence

from copyhold.apis.copyhold import VERSION, globaltenantresource, tenantresource
from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Blocked, Forbidden, Invalid, Problem, Stale
from copyhold.apis.values import value_class
from copyhold.manager.admission.lifetime import Owners
from copyhold.manager.admission.permits import is_manager
from copyhold.manager.admission.policies import API_VERSION, LABELS, MUTATING, VALIDATING, namespace_selector
from copyhold.manager.admission.sync import delete, put
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.retries import retry_on
from copyhold.manager.transport.proxy import authority
from copyhold.policy.upgrade.webhooks import retired_configuration

NAME = "copyhold"
PERMITS = "/permits"
TEMPLATES = "/templates"
PARENTS = "/parents"

ATTEMPTS = 5
"""How many times a write is tried while another replica or the platform changes the same configuration."""

PARENT_KINDS = {kind.plural: kind for kind in (tenantresource.KIND, globaltenantresource.KIND)}
"""The kinds that the webhook at `PARENTS` checks, by their plural."""

# The API server does not call the webhook for other updates, so an outage cannot delay them.
_NEW_SPEC = {"name": "new-or-changed-spec", "expression": "oldObject == null || object.spec != oldObject.spec"}
_PERMIT_REQUEST = {
    "name": "new-permit-or-transition",
    "expression": (
        "request.operation == 'CREATE' || request.?subResource.orValue('') == 'status'"
        f" || object.metadata.?annotations[?'{TRANSITION}'] != oldObject.metadata.?annotations[?'{TRANSITION}']"
    ),
}


@value_class
class Service:
    """A Service in front of the replicas."""

    namespace: str
    name: str
    port: int

    @property
    def hosts(self) -> tuple[str, ...]:
        """The DNS names of the Service. The API server uses the first one."""
        plain = f"{self.name}.{self.namespace}"
        return f"{plain}.svc", f"{plain}.svc.cluster.local", plain

    def client(self, path: str) -> Manifest:
        """A `clientConfig` without its CA."""
        return {"service": {"namespace": self.namespace, "name": self.name, "path": path, "port": self.port}}


@value_class
class Url:
    """An address outside the cluster, `https://HOST:PORT`."""

    host: str
    port: int

    @property
    def hosts(self) -> tuple[str, ...]:
        """The name or address that the certificate must be for."""
        return (self.host,)

    def client(self, path: str) -> Manifest:
        """A `clientConfig` without its CA."""
        return {"url": f"https://{authority(self.host, self.port)}{path}"}


Place = Service | Url


@value_class
class WebhookScope:
    """The name of the webhook configurations, and the objects that they match.

    With `namespaces`, they match only objects in those namespaces. `labels` are required on the objects of Template Operator's
    kinds, including cluster-scoped ones. `installed` is the result of `lifetime.installed_condition`.
    """

    name: str = NAME
    namespaces: tuple[str, ...] = ()
    labels: tuple[tuple[str, str], ...] = ()
    installed: str = ""

    def while_installed(self, webhook: Manifest) -> Manifest:
        """The webhook with a match condition by which the API server skips it after the controller was removed."""
        if not self.installed:
            return webhook
        condition = {"name": "copyhold-is-installed", "expression": self.installed}
        return webhook | {"matchConditions": [*webhook.get("matchConditions", ()), condition]}

    @property
    def selector(self) -> Manifest:
        """A `namespaceSelector`."""
        return namespace_selector(self.namespaces)

    @property
    def scope(self) -> str:
        """The `scope` of a rule. A namespace selector alone would still match cluster-scoped objects."""
        return "Namespaced" if self.namespaces else "*"


EVERYWHERE = WebhookScope()


def manifests(place: Place, bundle: str, reach: WebhookScope = EVERYWHERE) -> tuple[Manifest, Manifest]:
    """Build both configurations for permits. `bundle` has the CAs, as PEM.

    The server's defaults are spelled out, so that the stored objects equal these.
    """
    permits = webhook(place, bundle, PERMITS, f"permits.{GROUP}", seconds=10, failure="Fail") | {
        "rules": [_rule(["CREATE", "UPDATE"], ["resourcepermits"]), _rule(["UPDATE"], ["resourcepermits/status"])],
        "sideEffects": "NoneOnDryRun",  # signing is a side effect
        "reinvocationPolicy": "Never",
        # A permit that the controller applies for another parent has that parent's UID in the extra, so it gets a requester.
        "matchConditions": [
            {"name": "not-the-manager", "expression": f"request.operation == 'CREATE' || !{is_manager('object')}"},
            _PERMIT_REQUEST,
        ],
    }
    templates = webhook(place, bundle, TEMPLATES, f"templates.{GROUP}", seconds=5, failure="Ignore") | {
        "rules": [_rule(["CREATE", "UPDATE"], ["resourcepermittemplates", "globalresourcepermittemplates"])],
        "sideEffects": "None",
    }
    return configuration(MUTATING, reach.name, [permits], reach), configuration(VALIDATING, reach.name, [templates], reach)


def native(place: Place, bundle: str, reach: WebhookScope = EVERYWHERE) -> tuple[Manifest, Manifest]:
    """Build the configurations for all of Copyhold's own kinds: those for permits, with the webhook for parents added."""
    mutating, validating = manifests(place, bundle, reach)
    parents = webhook(place, bundle, PARENTS, f"parents.{GROUP}", seconds=5, failure="Ignore") | {
        "rules": [_rule(["CREATE", "UPDATE"], list(PARENT_KINDS))],
        "sideEffects": "None",
        "matchConditions": [_NEW_SPEC],
    }
    return mutating, validating | {"webhooks": [*validating["webhooks"], _scoped(parents, reach)]}


@value_class
class WebhookSelection:
    """The webhooks to register: those for Copyhold's own kinds if `permits` is set, and those that `more` returns."""

    permits: bool = True
    more: Callable[[Place, str, WebhookScope], Sequence[Manifest]] = lambda _place, _bundle, _reach: ()

    def manifests(self, place: Place, bundle: str, reach: WebhookScope) -> list[Manifest]:
        """The configurations. A process that registers its URL deletes them when it stops."""
        more = [one | {"webhooks": list(map(reach.while_installed, one["webhooks"]))} for one in self.more(place, bundle, reach)]
        return [*(native(place, bundle, reach) if self.permits else ()), *more]

    def optional(self, place: Place, reach: WebhookScope) -> list[str]:
        """The names of the configurations that the controller can run without. GKE Autopilot refuses their wildcard rule."""
        return [manifest["metadata"]["name"] for manifest in self.more(place, "", reach) if _has_wildcard(manifest)]


USUAL = WebhookSelection()


async def keep(
    cluster: Cluster,
    place: Place,
    bundle: str,
    reach: WebhookScope = EVERYWHERE,
    asked: WebhookSelection = USUAL,
    refused: Callable[[str, Problem], None] | None = None,
    owners: Owners | None = None,
) -> tuple[str, ...]:
    """Create or repair the configurations. Returns those that were written, as `Kind/name`.

    If the cluster refuses an optional configuration, `refused` is called with its name, and the others are still written. With
    `owners`, the configurations are deleted with the CRDs.

    Raises API errors, including Stale after `ATTEMPTS` conflicts.
    """
    wanted, optional = asked.manifests(place, bundle, reach), asked.optional(place, reach)
    if asked.permits:
        await delete(cluster, VALIDATING, retired_configuration(reach.name))
    written = []
    for manifest in wanted:
        name = manifest["metadata"]["name"]
        try:
            if owners is not None and not owners.allow():
                await delete(cluster, manifest["kind"], name)
            elif await _put(cluster, manifest if owners is None else owners.own(manifest)):
                written.append(f"{manifest['kind']}/{name}")
        except (Blocked, Forbidden, Invalid) as problem:
            if refused is None or name not in optional:
                raise
            refused(name, problem)
    return tuple(written)


async def _put(cluster: Cluster, manifest: Manifest) -> bool:
    return await retry_on(Stale, lambda: put(cluster, manifest), ATTEMPTS)


async def missing(cluster: Cluster, names: Sequence[str]) -> set[str]:
    """The optional configurations among `names` that are absent or have lost their wildcard rule. Raises API errors."""
    resource = await cluster.resource(API_VERSION, VALIDATING)
    return {name for name in names if not _has_wildcard(await cluster.get(resource, "", name) or {})}


def _has_wildcard(configuration: Manifest) -> bool:
    return any("*" in rule["apiGroups"] for each in configuration.get("webhooks") or () for rule in each.get("rules") or ())


async def withdraw(cluster: Cluster, place: Place, reach: WebhookScope = EVERYWHERE, asked: WebhookSelection = USUAL) -> None:
    """Delete the configurations that still point to this address. Raises API errors."""
    for manifest in asked.manifests(place, "", reach):
        places, name = _addresses(manifest), manifest["metadata"]["name"]
        await delete(cluster, manifest["kind"], name, lambda live, places=places: _addresses(live) == places)  # type: ignore[misc]


def _addresses(configuration: Manifest) -> list[Manifest]:
    webhooks = configuration.get("webhooks") or ()
    return [address_of(webhook["clientConfig"]) for webhook in webhooks]


def address_of(client: Manifest) -> Manifest:
    """A `clientConfig` without its CAs."""
    return {key: value for key, value in client.items() if key != "caBundle"}


def webhook(place: Place, bundle: str, path: str, name: str, *, seconds: int, failure: str) -> Manifest:
    """A webhook without its rules; the server's defaults are spelled out."""
    return {
        "name": name,
        "clientConfig": place.client(path) | {"caBundle": b64encode(bundle.encode()).decode()},
        "failurePolicy": failure,
        "matchPolicy": "Equivalent",
        "objectSelector": {},
        "timeoutSeconds": seconds,
        "admissionReviewVersions": ["v1"],
    }


def _rule(operations: list[str], resources: list[str]) -> Manifest:
    return {"apiGroups": [GROUP], "apiVersions": [VERSION], "operations": operations, "resources": resources}


def configuration(kind: str, name: str, webhooks: Sequence[Manifest], reach: WebhookScope) -> Manifest:
    """Build one configuration, limited to the namespaces of `reach`."""
    metadata = {"name": name, "labels": dict(LABELS)}
    return {
        "apiVersion": API_VERSION,
        "kind": kind,
        "metadata": metadata,
        "webhooks": [_scoped(each, reach) for each in webhooks],
    }


def _scoped(webhook: Manifest, reach: WebhookScope) -> Manifest:
    rules = [rule | {"scope": reach.scope} for rule in webhook["rules"]]
    selectors = (webhook.get("namespaceSelector", {}), reach.selector)
    expressions = [each for selector in selectors for each in selector.get("matchExpressions", ())]
    return webhook | {"namespaceSelector": {"matchExpressions": expressions} if expressions else {}, "rules": rules}
