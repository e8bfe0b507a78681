"""One pass over a v2 TemplateInstance: the pipeline of its documents, over the planner and the executor of every parent.

    finalizer   before anything else
    propose     Template, target namespace, parameters, documents, decisions (reads only); frozen: nothing of that
    rehearse    a server-side dry run of every write; one refusal, and nothing is touched
    apply       every object, after it and its kind were written down
    dispose     only when all of them are applied: what is not rendered any more
    read back   outputs
    report      conditions up to the first stage that failed, in one write, and only when something differs

Guarantees: while anything of a new rendering fails, what the one before made stays, and stays recorded. Taking down needs memory,
or labels, and nothing else.
"""

import random
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import replace
from functools import partial

import structlog

from apis.meta import Key, Manifest
from apis.problems import Problem, Unavailable
from apis.reasons import Reason
from apis.stakater.marks import OUTPUT_FINALIZER
from manager.reconcile.apply import ROUNDS, Round, carry_out, contested, set_finalizer, take_back
from manager.reconcile.context import Desk, Next
from manager.reconcile.inventory import OURS
from manager.reconcile.plan_context import Request
from manager.reconcile.planner import Proposal, propose
from manager.reconcile.rendered import Made
from manager.reconcile.state import WHOLE, Tenure
from manager.stakater.v2.dryrun import Verdict, rehearse
from manager.stakater.v2.outputs import Lookback, discover, look_back, parameters_of
from manager.stakater.v2.report import resolved, status_of
from policy.kube.timestamps import stamp
from policy.plan.backoff import backoff
from policy.plan.decide import Decision, Verb
from policy.plan.order import Plan, ordered
from policy.stakater.frozen import mode
from policy.stakater.v2status import Course, Failure, Stage, failure_of, line, not_applied, tracked, tracked_kinds, undisposed

log = structlog.get_logger("copyhold")

STUBBORN = 60.0
"""Seconds after which is tried again what only an edit seems to mend: of another object (a schema, a policy) no event tells."""

PATIENCE = 3
"""Attempts that fail for no fault of anybody before the instance says so."""

RETRY = {Reason.TEMPLATE_NOT_FOUND: 30.0, Reason.REPOSITORY_UNREACHABLE: 60.0}
"""Seconds after which is tried again what the documents name a time for."""


async def conduct(desk: Desk, tenure: Tenure) -> Next:
    """One pass. Raises Stale when somebody else wrote the instance meanwhile, and the problems of writing its memory."""
    work = _Pass(desk, tenure)
    await (work.take_down() if tenure.parent.deleting else work.keep())
    return work.following


class _Pass:
    """The instance in hand."""

    def __init__(self, desk: Desk, tenure: Tenure) -> None:
        self.desk = desk
        self.tenure = tenure
        self.following = Next()
        self.tracked: list[str] = list(tenure.parent.status.get("trackedGVKs") or ())

    # Keeping.

    async def keep(self) -> None:
        """Make it what its Template says, or say at which stage that failed."""
        if self.tenure.parent.kind.finalizer not in self.tenure.parent.finalizers:
            await set_finalizer(self.desk, self.tenure, present=True)
        try:
            proposal = await self._propose()
        except Problem as problem:
            await self._fail(failure_of(problem), [problem])
            return
        self._take_in(proposal)
        home = self.tenure.parent.namespace
        if home in proposal.frozen:
            await self._stay(proposal)
        elif home in proposal.failed:
            await self._fail(failure_of(proposal.failed[home]), [proposal.failed[home]])
        else:
            await self._apply(proposal, proposal.made[home])

    async def _propose(self, only: frozenset[Key] | None = None) -> Proposal:
        request = Request(self.desk.now(), fresh=only or frozenset(), only=only)
        return await propose(self.desk.around(self.tenure.parent), self.tenure.parent, self.tenure.records, request)

    def _take_in(self, proposal: Proposal) -> None:
        """What the proposal showed is what the tenure knows. Records stay as they are: a rendering that fails changes none."""
        tenure = self.tenure
        # Whichever namespace a source is in, it concerns the one unit that there is.
        tenure.sources = {source: frozenset({""}) for source in proposal.sources}
        tenure.troubles = {tenure.parent.namespace: proposal.troubles} if proposal.troubles else {}
        tenure.wanted = {decision.key for decision in proposal.plan.decisions if decision.item.desired is not None}
        tenure.made = dict(proposal.made)
        if proposal.frozen:
            tenure.wanted = set(tenure.records)
        tenure.units, tenure.identity = frozenset(proposal.selection.units), proposal.identity
        self.desk.watch(proposal)

    async def _stay(self, proposal: Proposal) -> None:
        """Nothing is applied any more; what terminates with its namespace is let go, and outputs are read again."""
        await self._carry_out(proposal.plan, _everything)
        await self._succeed(None, self._template())

    async def _apply(self, proposal: Proposal, made: Made) -> None:
        plan = await self._let_go(contested(self.desk, self.tenure, proposal.plan, self.following))
        refs = (decision.item.desired.ref for decision in plan.decisions if decision.item.desired is not None)
        self.tracked = tracked(self.tracked, refs)
        plan, verdict = await self._rehearse(plan, proposal)
        if verdict.refused:
            await self._fail(not_applied(verdict.lines), verdict.refused, made)
            return
        await self._carry_out(plan, _desired)
        missing = [line(key, self.tenure.records.get(key)) for key in sorted(self.tenure.wanted) if not self._is_applied(key)]
        if missing or verdict.later:
            if missing:
                self.following.soon(WHOLE, STUBBORN)
            await self._fail(not_applied([*missing, *verdict.lines]), verdict.later, made)
            return
        await self._carry_out(plan, _leaving)
        await self._succeed(made, made.template)

    async def _let_go(self, plan: Plan) -> Plan:
        """What somebody else deletes, and only our finalizer keeps, goes first: it can then be made anew."""
        lingering = frozenset(each.key for each in plan.decisions if _desired(each) and each.verb is Verb.REMOVE)
        if not lingering:
            return plan
        await self._carry_out(plan, lambda decision: decision.key in lingering)
        return await self._anew(plan, lingering)

    async def _rehearse(self, plan: Plan, proposal: Proposal) -> tuple[Plan, Verdict]:
        """Until every target was rehearsed as it is now."""
        verdict = await rehearse(self.desk, plan, proposal)
        for _ in range(ROUNDS):
            if verdict.refused or not verdict.stale:
                break
            plan = await self._anew(plan, verdict.stale)
            verdict = await rehearse(self.desk, plan, proposal)
        self.following.waits |= verdict.waits
        return plan, verdict

    async def _anew(self, plan: Plan, keys: frozenset[Key]) -> Plan:
        """The plan with these targets read, and decided, again."""
        staying = tuple(decision for decision in plan.decisions if decision.key not in keys)
        return replace(plan, decisions=ordered([*staying, *(await self._propose(keys)).plan.decisions]))

    async def _carry_out(self, plan: Plan, part: Callable[[Decision], bool]) -> None:
        def chosen(whole: Plan) -> Plan:
            return replace(whole, decisions=tuple(decision for decision in whole.decisions if part(decision)))

        async def again(stale: frozenset[Key]) -> Plan:
            return chosen((await self._propose(stale)).plan)

        await carry_out(self.desk, self.tenure, chosen(plan), self.following, Round(self._remember, again))

    def _is_applied(self, key: Key) -> bool:
        record = self.tenure.records.get(key)
        return record is not None and record.ok and bool(record.uid) and record.reason != Reason.TERMINATING

    # Ending.

    async def take_down(self) -> None:
        """The instance is being deleted: everything goes, from memory or by its labels; the finalizer goes last."""
        tenure = self.tenure
        if tenure.parent.kind.finalizer not in tenure.parent.finalizers:
            self.following.finished = True
            return
        if not tenure.records:
            tenure.records.update(await discover(self.desk.cluster, tenure.parent, tracked_kinds(self.tracked)))
        await take_back(self.desk, tenure, self.following, self._remember)
        if tenure.records:
            disposal = self._undisposed(tenure.records)
            self.following.soon(WHOLE, STUBBORN)
            await (self._write(self._course(disposal=disposal)) if disposal else self._remember())
            return
        await tenure.memory.forget()
        tenure.parent = tenure.memory.after(tenure.parent)
        await set_finalizer(self.desk, tenure, present=False)
        self.following.finished = True

    # Telling.

    async def _fail(self, failure: Failure, problems: Collection[Problem], made: Made | None = None) -> None:
        """Say so, and come back; what passes by itself is only spoken of when it stays."""
        attempt = self._again(problems, stubborn=failure.stage is Stage.APPLIED)
        if not _passing(problems, attempt):
            await self._write(self._course(failure=failure), made)

    async def _succeed(self, made: Made | None, template: Manifest) -> None:
        """Everything is applied; `made` None: it was so once, and is frozen since."""
        left = self.tenure.records.keys() - self.tenure.wanted
        synced = mode(template) != "off"
        back = await self._look_back(made, template, frozen=not synced)
        if back.problems and _passing(back.problems, self._again(back.problems)):
            await self._remember()  # what was read before stays told
            return
        disposal = self._undisposed(left)
        if left:
            self.following.soon(WHOLE, STUBBORN)
        if not disposal and not back.problems:
            self.tenure.attempts.pop(WHOLE, None)
        course = self._course(
            synced=synced, frozen=not synced and not left, clean=not left, disposal=disposal, outputs=back.failures
        )
        await self._write(course, made, back)

    async def _look_back(self, made: Made | None, template: Manifest, *, frozen: bool) -> Lookback:
        shown = resolved(made) if made is not None else ()
        parameters = parameters_of(made, self.tenure.parent, shown, frozen=frozen)
        back = await look_back(self.desk, self.tenure, template, parameters)
        for source in back.sources:
            self.tenure.sources[source] = frozenset({""})
        return back

    def _undisposed(self, keys: Iterable[Key]) -> Mapping[Key, str]:
        index = self.desk.around(self.tenure.parent).index

        def kept(key: Key) -> tuple[str, ...]:
            live = index.live(key)
            return tuple(name for name in live.finalizers if name != OUTPUT_FINALIZER) if live is not None else ()

        return undisposed(self.tenure.records, keys, kept)

    def _template(self) -> Manifest:
        """The Template of a frozen instance, which is there, or it would not be frozen."""
        instance = self.tenure.parent.intent().instance
        assert instance is not None  # noqa: S101 - every instance names one
        return self.desk.around(self.tenure.parent).templates(instance.template) or {}

    def _again(self, problems: Iterable[Problem], *, stubborn: bool = False) -> int:
        """When to come back; answers how many failures were before. `stubborn`: also where only an edit seems to help."""
        attempt = self.tenure.attempt(WHOLE)
        for problem in problems:
            pause = RETRY.get(problem.reason)
            if pause is None:
                pause = backoff(problem, attempt, random.random())  # noqa: S311 - spreads load
            if pause is None and stubborn:
                pause = STUBBORN
            self.following.soon(WHOLE, pause)
        return attempt

    @property
    def _course(self) -> Callable[..., Course]:
        """A Course of this moment; the keywords are its."""
        return partial(Course, self.tenure.parent.generation, stamp(self.desk.now()), count=len(self.tenure.wanted))

    async def _remember(self) -> None:
        """Records, and the status as it was but for the kinds: nothing is told before it is known."""
        status = {name: value for name, value in self.tenure.parent.status.items() if name not in OURS}
        await self._put(status | ({"trackedGVKs": self.tracked} if self.tracked else {}))

    async def _write(self, course: Course, made: Made | None = None, back: Lookback | None = None) -> None:
        status = status_of(self.tenure, course, self.tracked, made, back)
        await self._put(status)
        self._announce(status)

    async def _put(self, status: Manifest) -> None:
        self.tenure.memory.see(self.tenure.parent)
        await self.tenure.memory.write(self.tenure.records, status)
        self.tenure.parent = self.tenure.memory.after(self.tenure.parent)

    def _announce(self, status: Manifest) -> None:
        ready = next(condition for condition in status["conditions"] if condition["type"] == "Ready")
        told = (ready["status"], ready["message"])
        if told == self.tenure.told:
            return
        self.tenure.told = told
        good = ready["status"] == "True"
        if good:
            log.info("Successfully reconciled TemplateInstance", parent=str(self.tenure.parent))
        reason = Reason.SUCCEEDED if good else Reason(ready["reason"])
        self.desk.tell(self.tenure.parent, "Normal" if good else "Warning", reason, ready["message"])


def _passing(problems: Collection[Problem], attempt: int) -> bool:
    """Is it trouble that ends by itself, and has it not lasted long enough to be spoken of?"""
    ends = all(isinstance(each, Unavailable) and each.reason not in RETRY for each in problems)
    return bool(problems) and ends and attempt < PATIENCE


def _everything(_: Decision) -> bool:
    return True


def _desired(decision: Decision) -> bool:
    return decision.item.desired is not None


def _leaving(decision: Decision) -> bool:
    return decision.item.desired is None
