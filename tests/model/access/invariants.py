"""The seven invariants of access. Each function yields the violations that it finds while the controller is idle.

They compare the API server's answers with the model. From a status, they read only the phase and the condition Ready.
"""

from functools import cache
from itertools import product

from tests.model.access.manifests import (
    ACCOUNTS,
    CLOSED,
    GROUPS,
    GUEST,
    LAB,
    NETWORKING,
    OPEN,
    ROTATING,
    TEAMS,
    TEMPLATE,
    USERS,
    password,
    policy,
)
from tests.support.api import ref
from tests.support.controller_rbac import NAMESPACE
from tests.support.crds import conditions_of
from tests.support.deploy.access import MANAGER, may
from tests.support.stage import RBAC, VERSION

VIEW = {"list configmaps"}
EDIT = VIEW | {"get secrets a", "get secrets b", "patch networkpolicies.networking.k8s.io deny", "patch deployments.apps web"}
ADMIN = EDIT | {f"patch rolebindings.{RBAC} viewers"}
GRANTS = {"view": VIEW, "edit": EDIT, "admin": ADMIN, "a": {"get secrets a"}, "b": {"get secrets b"}}
PROBES = ADMIN | {"patch resourcequotas quota"}
"""The permissions that are compared, as `VERB RESOURCE [NAME]`. A generated role may allow only the name of a target."""

PLACES = (*TEAMS, ACCOUNTS, LAB)
RESOURCES = {
    "ClusterRole": f"clusterroles.{RBAC}",
    "ClusterRoleBinding": f"clusterrolebindings.{RBAC}",
    "NetworkPolicy": "networkpolicies.networking.k8s.io",
    "PersistentVolumeClaim": "persistentvolumeclaims",
    "ResourceQuota": "resourcequotas",
    "Role": f"roles.{RBAC}",
    "RoleBinding": f"rolebindings.{RBAC}",
    "Secret": "secrets",
}

SLACK = 120
"""Seconds for the real time that a history takes, and for a retry."""


def permissions(site, world):
    """1. A user has their own permissions, those of their Active permits, and those of the parents' bindings."""
    effective = _effective(site)
    active = [(each, live) for each in world.permits if phase(live := read_permit(site, each)) == "Active"]
    viewers = site.read(ref(VERSION, "GlobalTenantResource", "viewers"))
    for user in (*USERS, GUEST):
        grants = [(*USERS[user], True)] if user in USERS else []  # the namespace, the grant, and whether the user must have it
        if viewers and viewers["spec"]["resources"][0]["targets"][0]["subjects"][0]["name"] == user:
            grants.append(("blog", "view", is_ready(viewers)))
        running = [(each, live) for each, live in active if each.user == user and each.end and site.seconds() < each.end + SLACK]
        grants += [(each.namespace, each.grant, is_ready(live)) for each, live in running]
        most = {(place, probe) for place, grant, _ in grants for probe in GRANTS[grant]}
        least = {(place, probe) for place, grant, is_due in grants if is_due for probe in GRANTS[grant]}
        inherited = {("shop", probe) for each, _ in running for probe in _earlier_grants(each)}
        found = effective(user)
        for place, probe in sorted(found.keys() - most):
            if (place, probe) in inherited:
                yield f"3: the follow-up of {user} may {probe} in {place}, which a new request would not get"
            else:
                yield f"1: {user} may {probe} in {place}, as {found[place, probe]}"
        yield from (f"1: {user} may not {probe} in {place}" for place, probe in sorted(least - found.keys()))


def protection(site, world):
    """2. A protected target equals what its own parent renders, whatever a tenant writes."""
    parents = {each["metadata"]["name"]: each for each in site.list(VERSION, "GlobalTenantResource")}
    rendered = {"deny": [policy("deny", CLOSED)], "quota": GROUPS["quota"]["targets"]}
    for parent, kind in (("copy", (NETWORKING, "NetworkPolicy")), ("items", ("v1", "ConfigMap"))):
        sources = site.list(*kind, "shop", labelSelector="share=all" if parent == "copy" else "item=yes")
        names = {each["metadata"]["name"]: each.get("spec", OPEN) for each in sources}
        rendered[parent] = [policy(name, spec) for name, spec in names.items()]
    for name, targets in rendered.items():
        for target in targets if name in parents else ():
            live = site.read(ref(target["apiVersion"], target["kind"], target["metadata"]["name"], "blog")) or {}
            key = f"{parents[name]['metadata']['uid']} {live and live['metadata']['uid']}"
            if (is_ready(parents[name]) or key in world.protected) and live.get("spec") != target["spec"]:
                yield f"2: {name} renders {target['spec']} for {target['metadata']['name']}, which has {live.get('spec')}"
            elif is_ready(parents[name]) and name in ("deny", "quota"):  # a tenant's edit must not end their protection
                world.protected.add(key)


def continuity(site, world):
    """3. An approved follow-up keeps the UIDs of its data. `permissions` checks its permissions."""
    for each in world.permits:
        is_due = site.seconds() < each.end - SLACK and not world.was_unbound  # without its runner, a follow-up may fail
        if each.data and (is_due or phase(read_permit(site, each)) == "Active") and claims(site, each.user) != each.data:
            yield f"3: the follow-up {each.name} has not continued the claim of {each.extends.name}"


def readiness(site, world):
    """4. A parent or template that is Ready could make its next write."""
    for kind in ("GlobalTenantResource", "TenantResource", TEMPLATE):
        for subject in filter(is_ready, site.list(VERSION, kind)):
            metadata, spec = subject["metadata"], subject["spec"]
            named = spec.get("serviceAccount") or spec["impersonation"]
            home, title = metadata.get("namespace") or named.get("namespace", ACCOUNTS), f"{kind} {metadata['name']}"
            if not may(site.api, MANAGER, "impersonate", "serviceaccounts", namespace=home, name=named["name"]):
                yield f"4: {title} is Ready, but the controller may not impersonate {home}/{named['name']}"
            for place, written, name in _writes(subject):
                if not _may(site, _account(home, named["name"]), place, f"patch {RESOURCES[written]} {name}"):
                    yield f"4: {title} is Ready, but its ServiceAccount may not patch a {written} in {place}"


def rotation(site, world):
    """5. Each team gets a new password, whatever a team does with its workload. Only a labelled workload restarts, and once."""
    parent = site.read(ROTATING)
    for team in TEAMS if parent else ():
        if (site.read(ref("v1", "Secret", "db", team)) or {}).get("data") != password(world.password)["data"]:
            yield f"5: {team} lacks the password {world.password}: {conditions_of(parent)}"
    for team, workload in world.workloads.items():
        generation = site.read(ref("apps/v1", "Deployment", "web", team))["metadata"]["generation"]
        if generation != workload.generation:
            yield f"5: the Deployment of {team} has the generation {generation} instead of {workload.generation}"


def records(site, world):
    """6. A permit that was approved keeps its audit trail, also after its namespace is deleted."""
    for each in (each for each in world.permits if each.was_approved):
        kept = read_permit(site, each) or (site.read(ref(VERSION, "PermitRecord", each.uid)) or {}).get("permit")
        if not kept or all(step["type"] != "Approved" for step in kept["status"]["transitions"]):
            yield f"6: the approval of {each.name} in {each.namespace} is recorded nowhere"


def token(site, team):
    """The generated value of a team."""
    return site.read(ref("v1", "Secret", "token", team))["data"]["token"]


def generated(site, world):
    """7. A generated value changes only with a request for it, and an undo brings the previous one back."""
    for team, (expected, *saved) in world.tokens.items():
        if token(site, team) != expected or expected in saved:
            yield f"7: {team} has the token {token(site, team)}, and the model has {expected} and the saved {saved}"


INVARIANTS = (permissions, protection, continuity, readiness, rotation, records, generated)


def read_permit(site, permit):
    """The stored permit, or None."""
    return site.read(ref(VERSION, "ResourcePermit", permit.name, permit.namespace))


def phase(live):
    """The phase of a permit."""
    return ((live or {}).get("status") or {}).get("phase")


def is_ready(live):
    """Whether an object reports Ready, and is not being deleted."""
    return conditions_of(live).get("Ready", {}).get("status") == "True" and "deletionTimestamp" not in live["metadata"]


def claims(site, user):
    """The UIDs of the claims in the sandboxes of a user."""
    found = site.list("v1", "PersistentVolumeClaim", "shop", labelSelector=f"user={user}")
    return frozenset(each["metadata"]["uid"] for each in found if "deletionTimestamp" not in each["metadata"])


def _earlier_grants(permit):
    return GRANTS[permit.extends.grant] | _earlier_grants(permit.extends) if permit.extends else set()


def _writes(subject):
    """The namespace, the kind and the name of each target. The name is empty if it is not fixed."""
    place = "shop" if subject["kind"] == TEMPLATE or subject["metadata"]["name"].startswith("offer") else "blog"
    for group in subject["spec"]["resources"]:
        yield from ((place, each["kind"], each.get("name", "")) for each in group.get("namespacedItems") or ())
        for each in group.get("targets") or ():
            yield place, each["kind"], "" if "{{" in each["metadata"]["name"] else each["metadata"]["name"]


def _account(namespace, name):
    return f"system:serviceaccount:{namespace}:{name}"


def _may(site, user, place, probe):
    verb, resource, *name = probe.split()
    groups = ["system:authenticated", *site.groups.get(user, ())]
    if user.startswith("system:serviceaccount:"):
        groups += ["system:serviceaccounts", f"system:serviceaccounts:{user.split(':')[2]}"]
    return may(site.api, user, verb, resource, namespace=place, name="".join(name), groups=tuple(groups))


def _effective(site):
    """A function that returns the permissions of a user, each with the identity that has it."""
    stored = (each["metadata"] for each in site.list("v1", "ServiceAccount"))
    accounts = [(each["namespace"], each["name"]) for each in stored if each["namespace"] in (*PLACES, "tools", NAMESPACE)]

    @cache
    def direct(user):
        others = [_account(*each) for each in accounts if _may(site, user, each[0], f"impersonate serviceaccounts {each[1]}")]
        return {each: user for each in product(PLACES, PROBES) if _may(site, user, *each)}, others

    def effective(user):
        found, identities = {}, [user]
        for identity in identities:  # the list grows
            own, others = direct(identity)
            found = own | found
            identities += [each for each in others if each not in identities]
        return found

    return effective
