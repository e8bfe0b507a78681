"""The steps of a history. Any step is possible at any time, and Copyhold or the API server may refuse it.

To add a step, write a function and list the values of its arguments in `@step`. The generator then uses it.
"""

import json
from datetime import datetime, timedelta

from copyhold.apis.meta import PROTECTED, RESTART
from copyhold.policy.ssa.entries import PATCHER
from tests.model.access import chart, manifests
from tests.model.access.invariants import claims, permissions, phase, read_permit, token
from tests.model.access.manifests import (
    CANARY,
    CLOSED,
    GUEST,
    HOST,
    LAB,
    OPEN,
    REVIEWER,
    ROTATING,
    RUNNER,
    TEAMS,
    TEMPLATE,
    USERS,
    labelled,
)
from tests.model.access.site import ADMINISTRATOR
from tests.model.access.world import DURATION, Permit, Workload
from tests.support.api import eventually, ref
from tests.support.manifests import manifests_in
from tests.support.rotation import user_of
from tests.support.stage import RBAC, VERSION, config_map
from tests.support.timeouts import scaled

STEPS = {}
"""The function of each step, and the values of each of its arguments."""

YES = f"--yes --timeout {scaled(10):.0f}"
TTL_CONTROLLER = "system:serviceaccount:kube-system:ttl-after-finished-controller"
NAMES, REQUESTERS, TEMPLATES = ("deny", "web"), ("blog-editor", "shop-editor"), ("sandbox", "offer", "emergency")


def step(*values):
    """Register a step under the name of its function."""

    def register(function):
        STEPS[function.__name__] = function, values
        return function

    return register


# The administrator.


@step()
def harden(site, world):
    """Limit impersonation. A history has the limit from the start, unless it begins with `unlimited`."""
    site.upgrade(chart.limited())


@step(tuple(manifests.GROUPS), ("own", "own", "own", "tools/runner", f"shop/{RUNNER}"))
def apply(site, world, word, account="own"):
    site.run(ADMINISTRATOR, f"apply -f - {YES}", json.dumps(manifests.platform_parent(word, account.removeprefix("own"))))


@step(("own", "own", f"shop/{RUNNER}"))
def copy(site, world, account="own"):
    named = "" if account == "own" else f"--service-account {account}"
    site.run(ADMINISTRATOR, f"copy networkpolicy -n shop --from-selector share=all --to blog --name copy {named} {YES}")


@step(("waves", "waves", "once"))
def distribute(site, world, pace="waves"):
    """Copy the password with restarts. No workload of the model ever becomes healthy, so the canary has none."""
    canary = f"--canary {CANARY}" if pace == "waves" else f"--canary {CANARY}-" if world.has_canary else ""
    site.run(ADMINISTRATOR, f"copy secret/db -n tools --to {CANARY},{','.join(TEAMS)} --name db --restart {canary} {YES}")
    if pace == "waves":
        site.api.merge_patch(ROTATING, {"spec": {"rollout": {"interval": "0s"}}}).expect(200)
    world.has_canary = pace == "waves"


@step()
def rotate(site, world):
    """Only the workloads that have the label now may restart."""
    world.password += 1
    if site.read(ROTATING):
        for workload in world.workloads.values():
            workload.generation += workload.is_labelled
    site.put(manifests.password(world.password))


@step(TEAMS, ("rotate", "rotate", "undo"))
def regenerate(site, world, team, action):
    """Rotate the generated Secret of a team, or undo that. The first of these steps creates the parent."""
    if not world.tokens:
        site.run(ADMINISTRATOR, f"apply -f - {YES}", json.dumps(manifests.tokens()))
        world.tokens = {each: [token(site, each)] for each in TEAMS}
    values = world.tokens[team]
    result = site.run(ADMINISTRATOR, f"rotate secret/token -n {team} {'--undo' if action == 'undo' else ''} {YES}")
    assert result.exit_code == int(action == "undo" and not values[1:]), result.output
    world.tokens[team] = values[::-1] if action == "undo" else [token(site, team), values[0]]


@step(("gtr/deny", "gtr/copy", "gtr/db", "gtr/items", "gtr/viewers", "grpt/offer", "grpt/guests"))
def delete(site, world, name):
    site.run(ADMINISTRATOR, f"delete {name} {YES}")
    world.has_canary &= name != "gtr/db"


@step(("view", "edit", "admin"), ("command", "git"))
def offer(site, world, role, tool="command"):
    """With `git`, a tool applies the exported manifests, and prunes nothing."""
    users = ",".join(f"user:{user}" for user in REQUESTERS)
    command = f"permit offer {role} -n shop --to {users} --approvers user:{REVIEWER} --name offer --replace"
    command += " --allow-lasting-access"
    if tool == "git":
        site.put(*manifests_in(site.run(ADMINISTRATOR, f"{command} --export").stdout))
    else:
        site.run(ADMINISTRATOR, f"{command} {YES}")
    if template := site.read(ref(VERSION, TEMPLATE, "offer")):
        world.offered = template["spec"]["resources"][0]["targets"][0]["roleRef"]["name"]


@step()
def invite(site, world):
    """A second offer, for other people. Its bindings are in `shop` too, beside the other templates."""
    site.run(ADMINISTRATOR, f"permit offer view --name guests -n shop,{LAB} --to user:{GUEST} --approvers user:{HOST} {YES}")


@step()
def recreate(site, world):
    """Delete the namespace of the guest's permits, and create it again."""
    namespace = ref("v1", "Namespace", LAB)
    site.api.delete(namespace).expect(200, 202)
    eventually(lambda: site.settle(2) or not site.read(namespace), timeout=60)
    site.put(namespace)


@step(("first", "second"))
def context(site, world, name):
    """Edit the `context` of the template `sandbox`."""
    site.put(manifests.sandbox(name))
    world.context = name


@step(("a", "b"))
def allow(site, world, secret):
    """Edit the ConfigMap in that context."""
    site.put(manifests.allowance(world.context, secret))
    world.allowed[world.context] = secret


# The objects of the teams.


@step(NAMES, ("open", "closed", "none"))
def source(site, world, name, state):
    """The editor of `shop` writes or deletes a source of `copy`."""
    manifest = labelled(manifests.policy(name, OPEN if state == "open" else CLOSED, "shop"), {"share": "all"})
    _write(site.as_("shop-editor"), manifest, state)


@step(NAMES, ("open", "none"))
def item(site, world, name, state):
    """The editor of `shop` writes or deletes an item of the parent `items`."""
    _write(site.as_("shop-editor"), labelled(config_map(name, namespace="shop"), {"item": "yes"}), state)


@step(NAMES, ("open", "none"))
def write(site, world, name, state):
    """The editor of `blog` opens or deletes a NetworkPolicy there."""
    _write(site.as_("blog-editor"), manifests.policy(name, OPEN, "blog"), state)


@step(NAMES, (RUNNER, RUNNER, "settings"))
def render(site, world, name, account=RUNNER):
    """The admin of `blog` opens it with a TenantResource."""
    site.run("blog-admin", f"apply -f - -n blog {YES}", json.dumps(manifests.tenant_parent(name, account)))


@step(NAMES)
def unlock(site, world, name):
    """The admin of `blog` unlocks a NetworkPolicy there as `copyhold release` does, and opens it."""
    opened = manifests.policy(name, OPEN, "blog")
    patch = {"metadata": {"labels": {PROTECTED: None}}, "spec": opened["spec"]}
    site.as_("blog-admin").merge_patch(opened, patch, fieldManager=PATCHER).expect(200, 403, 404)


@step(TEAMS, ("on", "on", "off"))
def label(site, world, team, state):
    """The editor accepts restarts of the team's Deployment, or removes the label."""
    _workload(site, world, team, {"metadata": {"labels": {RESTART: "true" if state == "on" else None}}}).is_labelled = (
        state == "on"
    )


@step(TEAMS, ("on", "off"))
def pause(site, world, team, state):
    """The editor pauses or resumes it."""
    is_paused = state == "on"
    workload = _workload(site, world, team, {"spec": {"paused": is_paused or None}})
    workload.generation += workload.is_paused != is_paused
    workload.is_paused = is_paused


@step(("shop-admin", "blog-admin"))
def sweep(site, world, user):
    """An admin deletes the RoleBindings that Copyhold or a command has created in the team's namespace."""
    initial = {each["metadata"]["name"] for each in (*manifests.teams(), *manifests.templates())}
    for binding in site.list(f"{RBAC}/v1", "RoleBinding", USERS[user][0]):
        if binding["metadata"]["name"] not in initial:
            site.as_(user).delete(binding).expect(200, 202, 403, 404)


@step(("emergency", "sandbox"))
def unbind(site, world, template):
    """The admin of `shop` deletes the binding of a template's runner."""
    site.as_("shop-admin").delete(manifests.runner_binding(template)).expect(200, 404)
    world.was_unbound |= template == "sandbox"


@step(("emergency", "sandbox"))
def rebind(site, world, template):
    site.put(manifests.runner_binding(template))


@step((*REQUESTERS, "shop-admin"))
def finalize(site, world, user):
    """A user adds a finalizer to the bindings of all permits."""
    for binding in site.list(f"{RBAC}/v1", "RoleBinding", "shop"):
        if any(each.name in binding["metadata"]["name"] for each in world.permits):
            site.as_(user).merge_patch(binding, {"metadata": {"finalizers": ["example.com/keep"]}}).expect(200, 403, 422)


# Permits.


@step(REQUESTERS)
def join(site, world, user):
    """A user joins a group that has no permissions."""
    site.groups[user] = (*site.groups.get(user, ()), f"group{len(site.groups.get(user, ()))}")


@step(REQUESTERS, TEMPLATES)
def request(site, world, user, template):
    """The model follows one chain of permits for each user and template."""
    chain = (each for each in world.permits if (each.user, each.template) == (user, template))
    if not any(phase(read_permit(site, each)) in ("Requested", "Approved", "Active") for each in chain):
        _request(site, world, user, template, f"request {template} --global")


@step(("guests", *TEMPLATES))
def visit(site, world, template):
    """The guest requests any template. Only the offer `guests` may grant something."""
    _request(site, world, GUEST, template, f"request {template} --global", namespace=LAB if template == "guests" else "shop")


@step(REQUESTERS, TEMPLATES)
def extend(site, world, user, template):
    """The follow-up has another reason."""
    if before := world.latest(user, template):
        _request(site, world, user, template, f"extend {before.name}", before)


@step((REVIEWER, REVIEWER, HOST))
def approve(site, world, user=REVIEWER):
    """A reviewer tries to approve all waiting requests. An approval covers only the role that is offered at that time."""
    for permit in world.permits:
        if phase(live := read_permit(site, permit)) == "Requested" and _decide(site, live, "Approved", user):
            if permit.template != "guests" and (permit.user == GUEST or user == HOST):
                continue  # the invariant of the permissions reports its access
            before, permit.was_approved = permit.extends, True
            permit.end = max(site.seconds(), before.end if before else 0) + DURATION
            if permit.template == "offer":
                permit.grant = world.offered
            if permit.template == "sandbox" and before and phase(read_permit(site, before)) == "Active":
                permit.data = claims(site, permit.user)


@step(REQUESTERS)
def end(site, world, user):
    """The reviewer ends all approved permits of a user."""
    for permit in reversed(world.permits):
        live = read_permit(site, permit)
        if permit.user == user and phase(live) in ("Approved", "Active") and _decide(site, live, "Expired"):
            permit.end = 0


@step(("20", "70"))
def wait(site, world, minutes):
    """No jump skips the five minutes in which a follow-up overlaps its predecessor."""
    site.settle(*[200] * (int(minutes) * 60 // 200))


@step(("20", "70"))
def outage(site, world, minutes):
    """No controller runs for this time. The bindings of the permits must end without it."""
    site.replica.stop()
    site.replica.clock.forward(minutes=int(minutes))
    for job in site.list("batch/v1", "Job"):  # as Kubernetes does, for Jobs that complete at once
        ttl = timedelta(seconds=job["spec"]["ttlSecondsAfterFinished"])
        if datetime.fromisoformat(job["metadata"]["creationTimestamp"]) + ttl <= site.replica.clock():
            site.api.as_user(TTL_CONTROLLER, groups=["system:masters"]).delete(job, propagation="Background").expect(200)
    eventually(lambda: not list(permissions(site, world)))
    site.upgrade(site.values)


def _write(api, manifest, state):
    reply = api.delete(manifest) if state == "none" else api.apply(manifest, manager="kubectl", force=True)
    reply.expect(200, 201, 403, 404)


def _workload(site, world, team, patch):
    """Patch the team's Deployment, which the first such step creates. Returns its model."""
    editor, manifest = site.as_(f"{team}-editor"), labelled(user_of("db", namespace=team), {})
    if team not in world.workloads:
        editor.create(manifest).expect(201)
    editor.merge_patch(manifest, patch).expect(200)
    return world.workloads.setdefault(team, Workload())


def _request(site, world, user, template, command, before=None, namespace="shop"):
    name = f"permit{len(world.permits):02}"
    site.run(user, f"permit {command} -n {namespace} --name {name} --duration {DURATION}s --reason {name}")
    if live := read_permit(site, permit := Permit(name, user, template, world.grant(template), before, namespace=namespace)):
        permit.uid = live["metadata"]["uid"]
        world.permits.append(permit)


def _decide(site, live, decision, user=REVIEWER):
    reply = site.as_(user).merge_patch(live, {"status": {"phase": decision}}, subresource="status")
    site.log.append(f"{decision} {live['metadata']['name']}: {reply.status} {reply.message}")
    return reply.expect(200, 403, 409, 422).status == 200
