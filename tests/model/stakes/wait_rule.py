"""Rule 3: every wait is visible, and ends when a user follows the status."""

from copyhold.apis.meta import CONFIRM_PRUNE, RESUME_ROLLOUT
from tests.model.stakes.ledger import MINUTE
from tests.model.stakes.world import BOX, HOME, LOCAL, UNSCOPED, stem


def hidden_waits(ledger):
    """The waits that the status does not show, a minute after the last step."""
    snapshot = ledger.snapshot
    for word, report in snapshot.reports.items():
        if ledger.world.parents[word].deleted and report.condition("Ready").get("status") != "False":
            yield f"waits: {word} is deleted and waits, but does not have Ready=False"
        if ledger.world.parents[word].deleted and report.offer(CONFIRM_PRUNE):
            yield f"waits: {word} is deleted, and waits for a confirmation instead of leaving its data behind"
    for word, key in _leftovers(ledger):
        report = snapshot.reports.get(word)
        if report is None and snapshot.is_alive(key):
            yield f"waits: {word} has finished its deletion, but still manages {key}"
        elif report and not _shows(report, key):
            yield f"waits: {word} keeps {key}, and its status does not show that"

    pinned = any(found.pinned for found in snapshot.objects.values())
    for space in sorted(ledger.world.destroyed & snapshot.namespaces.keys()):
        if not pinned and ledger.age("destroy", space) > MINUTE:
            yield f"waits: the namespace {space} stays in Terminating"


def _shows(report, key):
    if not report.is_ready or report.condition("Cordoned").get("status") == "True":
        return True
    return bool(report.reasons(key.name))


def _leftovers(ledger):
    for key, found in sorted(ledger.snapshot.objects.items()):
        for word in sorted(found.owners):
            if not ledger.world.wanted(word, key) and ledger.snapshot.is_active(key.space):
                yield word, key


def unfinished(ledger):
    """How the cluster differs from what the users have asked for."""
    snapshot = ledger.snapshot
    for word, report in snapshot.reports.items():
        if ledger.world.parents[word].deleted:
            yield f"waits: {word} never finishes its deletion ({report.text})"
        elif not report.is_ready:
            yield f"waits: {word} never becomes Ready ({report.text})"
        elif report.condition("RevocationPending") or report.condition("PruneBlocked"):
            yield f"waits: {word} never stops reporting a wait ({report.text})"

    for word, key in _leftovers(ledger):
        if snapshot.is_alive(key):
            yield f"waits: {word} never removes {key}"
    for word in snapshot.reports:
        for key in sorted(ledger.world.targets(word)):
            applied = snapshot.is_alive(key) and snapshot.people(key) == ledger.world.wanted(word, key).people
            if not applied and (snapshot.is_active(key.space) or word in UNSCOPED):
                yield f"waits: {word} never applies {key}"


def remedy(ledger, word):
    """The steps that a parent's status asks for. An edit comes last, because it would also wake a parent that hangs."""
    report = ledger.snapshot.reports[word]
    parent = ledger.world.parents[word]
    if not parent.deleted and report.condition("Cordoned").get("status") == "True":
        return [("uncordon", word)]
    steps = [("confirm", word)] if report.offer(CONFIRM_PRUNE) else []
    if any(found.pinned and found.terminating for found in ledger.snapshot.objects.values()):
        steps.append(("unpin",))
    if steps or parent.deleted:
        return steps
    edits = _for_parent(ledger, word) or list(_for_groups(ledger, word))
    return edits or ([("resume", word)] if parent.rollout and report.offer(RESUME_ROLLOUT) else [])


def _for_parent(ledger, word):
    world = ledger.world
    report = ledger.snapshot.reports[word]
    reason = report.condition("Ready").get("reason")
    if reason == "NoTenant" and "tenant" in world.missing:
        return [("appear", "tenant")]
    if reason == "NoTenant" and HOME not in world.members:
        return [("join", HOME)]
    dependency = ledger.snapshot.reports.get(world.parents[word].dependency)
    is_met = dependency is not None and dependency.is_ready and word != LOCAL
    return [("depend", word, "none")] if report.awaits_dependency and not is_met else []


def _for_groups(ledger, word):
    """Correct the groups that the status reports, if the fault is the user's."""
    report = ledger.snapshot.reports[word]
    for name, group in ledger.world.parents[word].groups.items():
        reported = report.reasons(name) - {"RolloutPending"}
        if "broken" in group.policy and report.status.get("renderFailures"):
            yield "policy", word, name, ",".join(sorted(group.policy - {"broken"})) or "default"
        elif reported and (group.value == "bad" or "refused" in group.value):
            yield "set", word, name, group.value.removesuffix(",refused") if stem(name) == "team" else "1"
        elif "Progressing" in reported and "wait" in group.policy:
            yield "policy", word, name, ",".join(sorted(group.policy - {"wait"})) or "default"
        elif reported and _is_impossible(ledger, word, name):
            yield "drop", word, name


def _is_impossible(ledger, word, name):
    """Whether a target lacks its Namespace, cannot change its role, or conflicts with an orphan or with another parent."""
    for key in (key for key in ledger.world.targets(word) if key.name == name):
        found = ledger.snapshot.objects.get(key)
        if found and (found.owners != {word} or found.role not in ("", ledger.world.wanted(word, key).role)):
            return True
        if word in UNSCOPED and name != BOX and not ledger.snapshot.is_active(BOX):
            return True
    return False
