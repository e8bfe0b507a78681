"""What the flags of `copyhold permit offer` make of the offer that exists, and how that changes the access."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.selector import Selector
from copyhold.apis.values import value_class
from copyhold.policy.offer import Offer, Subject

REMOVE = "-"
"""After a name, it removes that name from its list, as in `kubectl label`."""


class Incomplete(Invalid):
    """The flags describe no offer that can work."""

    def __init__(self, message: str) -> None:
        super().__init__(Reason.INVALID, message)


@value_class
class OfferFlags:
    """The command line. An omitted flag is empty or None."""

    name: str
    role: str
    namespaces: tuple[str, ...] = ()
    selector: Selector | None = None
    requesters: tuple[Subject, ...] = ()
    approvers: tuple[Subject, ...] = ()
    automatic: tuple[Subject, ...] = ()
    max_duration: str | None = None
    fail_safe: bool | None = None
    cluster_wide: bool | None = None
    allows_lasting: bool = False


def new_offer(flags: OfferFlags, default_namespace: str) -> Offer:
    """The offer with only these flags. It has no list to remove a name from, so each name is literal. Raises Incomplete."""
    if removed := [name for name in flags.namespaces if name.endswith(REMOVE)]:
        raise Incomplete(f"-n {removed[0]} removes a namespace, but this run defines the whole offer {flags.name}")
    namespaces = flags.namespaces or (() if flags.selector else (default_namespace,))
    people = flags.requesters, flags.approvers, flags.automatic
    offer = _with_values(Offer(flags.name, flags.role, namespaces, flags.selector, *people), flags)
    if not offer.eligible:
        raise Incomplete("name who may request the role with --to, or with --auto if they need no approval")
    _check_combination(offer)
    return offer


def edited_offer(before: Offer, flags: OfferFlags) -> Offer:
    """The offer after a second run, in which each flag changes only its own field. Raises Invalid."""
    if before.selector and flags.namespaces:
        fault = f"offer {before.name} covers {before.places}, and has no list for -n"
        raise Invalid(Reason.INVALID, f"{fault}: change the labels of the namespace, or use another --name for a second offer")
    offer = replace(
        _with_values(before, flags),
        role=flags.role,
        selector=flags.selector or before.selector,
        namespaces=() if flags.selector else _edited_names("-n", "namespace", before.namespaces, flags.namespaces),
        requesters=_edited_people("--to", before.requesters, flags.requesters),
        approvers=_edited_people("--approvers", before.approvers, flags.approvers),
        automatic=_edited_people("--auto", before.automatic, flags.automatic),
    )
    if not offer.places or not offer.eligible:
        fault = f"offer {offer.name} would have no {'requester' if offer.places else 'namespace'} left"
        raise Invalid(Reason.INVALID, f"{fault}: to withdraw it, run `copyhold delete grpt/{offer.name}`")
    _check_combination(offer)
    _check_second_team(before, offer, flags)
    _check_cluster_wide(before, offer, flags)
    return offer


def _with_values(offer: Offer, flags: OfferFlags) -> Offer:
    return replace(
        offer,
        max_duration=flags.max_duration or offer.max_duration,
        fail_safe=offer.fail_safe if flags.fail_safe is None else flags.fail_safe,
        cluster_wide=offer.cluster_wide if flags.cluster_wide is None else flags.cluster_wide,
    )


def _edited_names(flag: str, noun: str, names: Sequence[str], words: Sequence[str]) -> tuple[str, ...]:
    """A name that is in the list stays a name, even if it ends with a hyphen."""
    removed = {word.removesuffix(REMOVE) for word in words if word.endswith(REMOVE) and word not in names}
    added = {word for word in words if not word.endswith(REMOVE)}
    if absent := sorted(removed - set(names)):
        raise Invalid(Reason.ABSENT, f"{flag} has no {noun} {absent[0]} to remove: it has {', '.join(names) or f'no {noun}'}")
    if both := sorted(removed & added):
        raise Incomplete(f"{flag} both adds and removes {noun} {both[0]}: omit one of them")
    return tuple(sorted({*names, *added} - removed))


def _edited_people(flag: str, people: Sequence[Subject], words: Sequence[Subject]) -> tuple[Subject, ...]:
    found = []
    for kind in sorted({each.kind for each in (*people, *words)}):
        old, new = ([each.name for each in subjects if each.kind is kind] for subjects in (people, words))
        found += [Subject(kind, name) for name in _edited_names(flag, kind.lower(), old, new)]
    return tuple(found)


def _check_combination(offer: Offer) -> None:
    if offer.requesters and not offer.approvers:
        raise Incomplete("--to needs --approvers: name who may approve, or use --auto for access without an approval")
    if offer.cluster_wide and offer.selector:
        raise Incomplete("a selector cannot limit --cluster-wide: name the namespace for the requests with -n")
    if offer.cluster_wide and offer.fail_safe:
        raise Incomplete("the timer of --fail-safe cannot delete the ClusterRoleBinding of --cluster-wide: choose one of them")


def _check_second_team(before: Offer, offer: Offer, flags: OfferFlags) -> None:
    """All people of an offer share all its namespaces. A run for another team would give each team the other's namespaces."""
    people = {*offer.eligible, *offer.approvers} - {*before.eligible, *before.approvers}
    unnamed = sorted(set(offer.namespaces) - set(flags.namespaces))
    if people and unnamed and set(offer.namespaces) - set(before.namespaces):
        fault = f"offer {offer.name} exists, so {listed(sorted(people))} would also get access in {', '.join(unnamed)}"
        raise Invalid(Reason.INVALID, f"{fault}: use another --name for a second offer, or name all namespaces in -n")


def _check_cluster_wide(before: Offer, offer: Offer, flags: OfferFlags) -> None:
    """Only a command line that has --cluster-wide and a subject lets that subject request a role in the whole cluster."""
    if not offer.cluster_wide:
        return
    gaining = set(offer.eligible)
    if before.cluster_wide and before.role == offer.role:
        gaining = (gaining - set(before.eligible)) | (set(offer.automatic) - set(before.automatic))
    if unnamed := sorted(gaining - ({*flags.requesters, *flags.automatic} if flags.cluster_wide else set())):
        fault = f"offer {offer.name} would grant ClusterRole {offer.role} in the whole cluster to {listed(unnamed)}"
        remedy = "to confirm that, add --cluster-wide and name them in --to or --auto; for a second offer, use another --name"
        raise Invalid(Reason.INVALID, f"{fault}: {remedy}")


def listed(subjects: Sequence[Subject]) -> str:
    """The subjects as text."""
    return ", ".join(map(str, subjects))


def gains(before: Offer, after: Offer) -> Iterator[str]:
    """The access that only `after` allows. With swapped arguments, that is the access that a run withdraws."""
    if after.role != before.role:
        yield f"ClusterRole {after.role}"
    if after.cluster_wide and not before.cluster_wide:
        yield "access in the whole cluster"
    places = replace(after, namespaces=tuple(set(after.namespaces) - set(before.namespaces))).places
    if places and places != before.places:
        yield f"requests in {places}, by {listed(after.eligible)}"
    lists = {
        "requests by": (before.eligible, after.eligible),
        "approvals by": (before.approvers, after.approvers),
        "access without an approval for": (before.automatic, after.automatic),
    }
    for text, (old, new) in lists.items():
        if added := sorted(set(new) - set(old)):
            yield f"{text} {listed(added)}, in {after.reach}"
    if after.seconds > before.seconds:
        yield f"access for more than {before.limit}, up to {after.limit}"
    if before.fail_safe and not after.fail_safe:
        yield "access without a timer, if the cluster refuses its Job"
