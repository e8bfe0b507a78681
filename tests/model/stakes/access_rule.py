"""Rule 2: a person's withdrawn access ends within a minute, and a condition names the person while it waits."""

from copyhold.apis.meta import CONFIRM_PRUNE
from tests.model.stakes.ledger import MINUTE
from tests.model.stakes.world import FLOOR, HOME, LOCAL


class AccessRule:
    """Follows each person in each binding."""

    def __init__(self, ledger):
        self._ledger = ledger
        self._withdrawn = {}  # since when, by key and person
        self._due = {}  # since when nothing justifies the wait
        self._doubted = set()  # withdrawn at any time

    def violations(self):
        """The access that has lasted too long, that waits in silence, or that has ended without a reason."""
        ledger = self._ledger
        grants = [(key, person) for key, found in sorted(ledger.snapshot.objects.items()) for person in sorted(found.people)]
        overdue = [grant for grant, since in self._due.items() if ledger.now - since > MINUTE]
        self._withdrawn = {grant: self._withdrawn.get(grant, ledger.now) for grant in grants if self._is_withdrawn(*grant)}
        self._due = {grant: self._due.get(grant, ledger.now) for grant in self._withdrawn if not self._may_wait(*grant)}

        for key, person in overdue:
            yield f"access: {person} is in {key} for more than a minute after the withdrawal"
        yield from self._lockouts()

    def unreported(self):
        """The waiting access that no condition names."""
        ledger = self._ledger
        for (key, person), since in self._withdrawn.items():
            reports = (report for word, report in ledger.snapshot.reports.items() if word in self._owners(key))
            named = any(person in report.condition("RevocationPending").get("message", "") for report in reports)
            if ledger.now - since > MINUTE and not named and not self._is_unknowable(key, person):
                yield f"access: no condition says that {person} is still in {key}"
        yield from self._previous_roles()

    def _previous_roles(self):
        """A parent that is not Ready may keep the previous role, if it names the people. It must be able to render for that."""
        ledger = self._ledger
        for key, found in sorted(ledger.snapshot.objects.items()):
            if not found.people or len(found.owners) != 1:
                continue
            (word,) = found.owners
            if self._changes_role(word, key, found) and not ledger.world.parents[word].is_broken:
                report = ledger.snapshot.reports[word]
                named = all(person in report.condition("RevocationPending").get("message", "") for person in found.people)
                if report.is_ready or not named:
                    yield f"access: no condition says that {key} still has the role {found.role}"

    def _changes_role(self, word, key, found):
        group = self._ledger.world.wanted(word, key)
        return group is not None and group.role != found.role

    def _is_unknowable(self, key, person):
        """A parent that cannot render does not know in which binding its spec names a person."""
        parents = (self._ledger.world.parents[word] for word in self._owners(key))
        return any(person in group.people for parent in parents if parent.is_broken for group in parent.groups.values())

    def _lockouts(self):
        """A watch may deliver an old spec, so only a person who was never withdrawn is certain to keep the access."""
        ledger = self._ledger
        self._doubted.update(self._withdrawn)
        for key, found in sorted(ledger.previous.objects.items()):
            if any(self._changes_role(word, key, found) for word in found.owners):
                self._doubted.update((key, person) for person in found.people)
            for person in sorted(found.people - ledger.snapshot.people(key)):
                granted = found.owners and all(self._grants(word, key, person) for word in found.owners)
                if granted and ledger.snapshot.is_alive(key) and (key, person) not in self._doubted:
                    yield f"access: {person} was removed from {key} without a withdrawal"

    def _owners(self, key):
        """A binding without an owner is still the concern of the parents that have wanted it."""
        ledger = self._ledger
        return ledger.snapshot.objects[key].owners or {word for word, other in ledger.entries if other == key}

    def _grants(self, word, key, person):
        group = self._ledger.world.wanted(word, key)
        return group is not None and person in group.people

    def _is_withdrawn(self, key, person):
        ledger = self._ledger
        for word in self._owners(key):
            if word == LOCAL and key.space == HOME and HOME in ledger.world.destroyed:  # its ServiceAccount is deleted too
                return False
            managed = ledger.world.wanted(word, key) and ledger.snapshot.objects[key].owners
            orphaned = not managed and "orphan" in ledger.entry(word, key).ever
            if orphaned or self._grants(word, key, person):
                return False
        return True

    def _may_wait(self, key, person):
        return any(self._may_keep(word, key, person) for word in self._owners(key) & self._ledger.snapshot.reports.keys())

    def _may_keep(self, word, key, person):
        world = self._ledger.world
        parent = world.parents[word]
        if (parent.cordoned and not parent.deleted) or self._awaits_budget(word, key):
            return True
        if not world.serves(word, key.space):
            return False
        return parent.is_broken or self._awaits_wave(word, key) or self._awaits_replacement(word, key, person)

    def _awaits_budget(self, word, key):
        ledger = self._ledger
        report = ledger.snapshot.reports[word]
        if ledger.world.serves(word, key.space) or not (report.condition("PruneBlocked") and report.offer(CONFIRM_PRUNE)):
            return False
        return not ledger.world.parents[word].deleted and ledger.removals[word] > FLOOR

    def _awaits_wave(self, word, key):
        ledger = self._ledger
        parent = ledger.world.parents[word]
        entry = ledger.entry(word, key)
        immediate = any(group.title == entry.title and "immediate" in group.policy for group in parent.groups.values())
        if immediate or not parent.rollout:
            return False

        report = ledger.snapshot.reports[word]
        pending = {name.partition("-")[0] for name in report.status.get("rollout", {}).get("pending", ())}
        if report.awaits_dependency:  # the status has no new rollout, so it does not show which later waves have started
            members = sorted(filter(ledger.snapshot.is_active, ledger.world.members))
            pending.update(members[1:])
        return key.space in pending

    def _awaits_replacement(self, word, key, person):
        ledger = self._ledger
        others = (other for other in ledger.world.targets(word) if other.space == key.space)
        return any(self._grants(word, other, person) and not self._is_applied(word, other) for other in others)

    def _is_applied(self, word, key):
        group = self._ledger.world.wanted(word, key)
        found = self._ledger.snapshot.objects.get(key)
        if found is None or found.terminating or "refused" in group.value:
            return False
        return word in found.owners and found.people == group.people
