"""The objects of the histories. Only the team `blog` is a Tenant. The teams request their permits in `shop`."""

from base64 import b64encode

from tests.support.api import ref
from tests.support.permits import GLOBAL as TEMPLATE
from tests.support.permits import role_binding
from tests.support.stage import RBAC, VERSION, config_map

TEAMS, ACCOUNTS, RUNNER, REVIEWER = ("shop", "blog"), "copyhold-accounts", "copyhold-runner", "reviewer"
USERS = {f"{team}-{word}": (team, role) for team in TEAMS for word, role in (("editor", "edit"), ("admin", "admin"))}
"""The namespace and the ClusterRole of each user."""

GUEST, HOST, LAB = "guest", "host", "lab"
"""The requester and the approver of the offer `guests`, who have no other binding, and the namespace of its permits."""

NETWORKING = "networking.k8s.io/v1"
KINDS = {"NetworkPolicy", "ResourceQuota", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding", "ServiceAccount"}
KINDS |= {"PersistentVolumeClaim", "ResourcePermit", TEMPLATE}
"""The kinds that a history changes, besides those of the other models."""

ROTATING = ref(VERSION, "GlobalTenantResource", "db")
CANARY = "staging"
"""The parent that restarts the workloads of both teams, and the platform's own namespace for its first wave."""

CLOSED = {"podSelector": {}, "policyTypes": ["Ingress"]}
OPEN = CLOSED | {"ingress": [{}]}


def teams():
    """The namespaces, the users and the password. Each team has a runner with the permissions of its editor."""
    yield ref(VERSION, "Tenant", "blog") | {"spec": {"owners": [{"kind": "User", "name": "blog-admin"}]}}
    for name in (*TEAMS, "tools", CANARY, LAB):
        yield labelled(ref("v1", "Namespace", name), {"copyhold.dev/tenant": name} if name == "blog" else {})
    for user, (team, role) in USERS.items():
        yield role_binding(user, team, role, user)
        yield role_binding(f"{user}-requests", "shop", "copyhold-permit-requester", user)
    for team in TEAMS:
        yield ref("v1", "ServiceAccount", RUNNER, team)
        yield role_binding(RUNNER, team, "edit", f"system:serviceaccount:{team}:{RUNNER}")
    yield password(0)
    yield role_binding(REVIEWER, "shop", "copyhold-permit-reviewer", REVIEWER)


def templates():
    """The templates `emergency` and `sandbox`, whose runners have a role that the administrator has written."""
    for name in ("emergency", "sandbox"):
        yield ref("v1", "ServiceAccount", name, ACCOUNTS)
        yield runner_binding(name)
    yield from (allowance("first", "a"), allowance("second", "b"))
    yield _template("emergency", [role_binding("{{ request.name }}", None, "admin", "{{ request.username }}")])
    yield sandbox("first")


def runner_binding(name):
    """The binding of the runner of such a template."""
    return role_binding(f"runner-{name}", "shop", "admin", f"system:serviceaccount:{ACCOUNTS}:{name}")


def allowance(name, secret):
    """A ConfigMap that names the Secret which a sandbox may read."""
    return config_map(name, {"secret": secret}, "shop")


def sandbox(context):
    """A template for a claim, and for the permission to read the Secret that the ConfigMap `context` names."""
    name, user = "{{ request.name }}", "{{ request.username }}"
    rule = {"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["{{ context.allowed[0].data.secret }}"]}
    role = ref(f"{RBAC}/v1", "Role", name) | {"rules": [rule | {"verbs": ["get"]}]}
    binding = role_binding(name, None, name, user)
    binding["roleRef"]["kind"] = "Role"
    claim = labelled(ref("v1", "PersistentVolumeClaim", name), {"user": user})
    claim["metadata"]["annotations"] = {"reason": "{{ request.reason }}"}
    claim["spec"] = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    query = {"index": "allowed", "apiVersion": "v1", "kind": "ConfigMap", "name": context}
    return _template("sandbox", [role, binding, claim], context={"resources": [query]})


def _template(name, targets, **spec):
    spec |= {"impersonation": {"name": name, "namespace": ACCOUNTS}, "maxDuration": "1h", "resources": [{"targets": targets}]}
    return ref(VERSION, TEMPLATE, name) | {"spec": spec}


def policy(name, spec, namespace=None):
    """A NetworkPolicy."""
    return ref(NETWORKING, "NetworkPolicy", name, namespace) | {"spec": spec}


def password(value):
    """The source of the parent `db`."""
    return ref("v1", "Secret", "db", "tools") | {"data": {"password": b64encode(str(value).encode()).decode()}}


def labelled(manifest, labels):
    """The manifest with these labels."""
    return manifest | {"metadata": manifest["metadata"] | {"labels": labels}}


ITEMS = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": "shop", "selector": {"matchLabels": {"item": "yes"}}}
GROUPS = {
    "deny": {"targets": [policy("deny", CLOSED)]},
    "quota": {"targets": [ref("v1", "ResourceQuota", "quota") | {"spec": {"hard": {"pods": "10"}}}]},
    "items": {"forEach": ITEMS, "targets": [policy("{{ item.metadata.name }}", OPEN)]},
    **{user: {"targets": [role_binding("viewers", None, "view", user)]} for user in ("shop-editor", "shop-admin")},
}
"""What the platform's parents render in `blog`. The name of a user stands for the parent `viewers`, which binds that user."""


def platform_parent(word, account):
    """A GlobalTenantResource. `account` is `NAMESPACE/NAME`, or "" for a ServiceAccount of its own in `copyhold-accounts`."""
    name = "viewers" if word in USERS else word
    namespace, _, runner = (account or f"{ACCOUNTS}/{name}").partition("/")
    spec = {"serviceAccount": {"namespace": namespace, "name": runner}, "scope": "AllNamespaces"}
    group = GROUPS[word] | {"namespaceNames": {"include": ["blog"]}}
    return ref(VERSION, "GlobalTenantResource", name) | {"spec": spec | {"resources": [group]}}


def tokens():
    """A GlobalTenantResource that generates the Secret `token` for each team."""
    token = ref("v1", "Secret", "token") | {"stringData": {"token": "{{ random_string(16) }}"}}
    group = {"namespaceNames": {"include": ["sho*", "blo*"]}, "policy": {"condition": "object == null"}, "targets": [token]}
    spec = {"serviceAccount": {"namespace": ACCOUNTS, "name": "tokens"}, "scope": "AllNamespaces", "resources": [group]}
    return ref(VERSION, "GlobalTenantResource", "tokens") | {"spec": spec}


def tenant_parent(name, account):
    """A TenantResource of `blog` that forces an open NetworkPolicy."""
    group = {"targets": [policy(name, OPEN)], "policy": {"force": True}}
    return ref(VERSION, "TenantResource", "own", "blog") | {"spec": {"serviceAccount": {"name": account}, "resources": [group]}}
