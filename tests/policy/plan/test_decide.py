"""The planner's decision table: every documented row has a test case, and every item matches a row."""

import re
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from apis.intent import Creation, Deletion, WriteOptions
from apis.problems import Blocked, Problem, Unavailable
from apis.reasons import Reason
from apis.record import Record
from apis.stakater.marks import OUTPUT_FINALIZER
from manager.reconcile.executor import ACTIONS
from policy.plan import decide as table
from policy.plan.decide import PRUNES, WRITES, Decision, Item, Owner, Verb, conflict_basis, decide
from policy.plan.records import settle
from policy.ssa.origin import Origin
from policy.ssa.ownership import Live
from policy.ssa.payload import Desired
from policy.ssa.predecessor import Predecessor
from policy.ssa.retention import Retention
from tests.support.build import FIELDS, INSTANCE, ME, OTHER, OWNER, SHARED_MANAGER, hold, item, live, record, want

WANT = want()
MINE = live(hold())
ADOPTED = live(hold(mark="adopted"))
THEIRS = live()
UNREADABLE = Unavailable("the server is gone")

# The field manager that v2 instances share.
TAKE = WriteOptions(take=True)
INSTANCE_WANT = want(write_options=TAKE, creation="Merge", force=True, protect=False)
INSTANCE_HOLD = hold(house=SHARED_MANAGER)
ANOTHER_HOLD = hold(OTHER, house=SHARED_MANAGER)
LINGERING = live(INSTANCE_HOLD, terminating=True, finalizers=(OUTPUT_FINALIZER,))

FALSE = "yes, condition false | any | any"
ABSENT = "yes | no | -"
FOREIGN = "yes | yes | no"
OURS = "yes | yes | yes"
ORPHAN = "no, Orphan | yes | yes"
CREATED = "no | yes | yes, created"
WAS_ADOPTED = "no | yes | yes, adopted"
REPLACED = "no | yes | not any more"
GONE = "no | no | -"
UNKNOWN = "not known | any | any"
ANOTHERS = "yes | yes | by the shared manager, for another living parent"
GOING = "any | going, and our finalizer holds it | yes"
KEPT = "no | yes, with an annotation that keeps it | yes, by a v2 instance"
LEFT_TO_OTHERS = "no | going, and only other finalizers block it | yes, by a v2 instance"
RESTORED = "yes | yes | restored"
INHERITED = "yes | yes | applied by the Capsule replication that it succeeds"
TAKING = "yes, TakeOver | yes | no, or adopted"
EARLIER_CHILD = "yes | yes | an earlier child of a library's owner"
RESTORED_FALSE = "yes, condition false | yes | restored"

# A restored object has a new UID, and its origin names an earlier parent with the same title.
HEIR = replace(OWNER, title="GlobalTenantResource//baseline", controller_namespace="copyhold-system")
ORIGIN = Origin("uid-dead", "ConfigMap./solar-dev/settings", created=True, title=HEIR.title)
FIRST_RELEASE = Origin("uid-dead", "ConfigMap./settings", created=True, user="system:serviceaccount:platform:distributor")


def restored(origin: Origin = ORIGIN, **changes: Any) -> Live:
    """An object without a proven owner, and with one origin."""
    return replace(live(uid="u2"), origins=(replace(origin, **changes),))


def row(of: str, given_: Item, verb: Verb, reason: Reason, why: str, *, id: str, owner: Owner = OWNER, **more: bool) -> Any:
    """One case of a table row: the input, the expected decision, and why that decision is right."""
    return pytest.param(of, given_, verb, reason, more, why, owner, id=id)


TAKER = want(creation="TakeOver")
ADOPTER = hold(OTHER, "adopted")

LIBRARY = replace(OWNER, manager=f"copyhold.dev/example.com/database/{OWNER.parent}")
CHILD = replace(THEIRS, controller=OWNER.parent, foreign_reference=True)
MERGED_CHILD = replace(CHILD, holdings=(replace(hold(mark="adopted"), manager=LIBRARY.manager),))

ROWS = [
    *(
        row(EARLIER_CHILD, given_, verb, reason, "its operator has created it", id=name, owner=LIBRARY, created=True)
        for name, given_, verb, reason in (
            ("an earlier child", item(WANT, CHILD), Verb.ADOPT, Reason.TAKE_OVER),
            ("a child that was merged", item(WANT, MERGED_CHILD, record(created=False)), Verb.APPLY, Reason.TAKE_OVER),
            ("a child, condition false", item(WANT, CHILD, condition=False), Verb.ADOPT, Reason.CONDITION_NOT_MET),
        )
    ),
    row(FOREIGN, item(WANT, CHILD), Verb.CONFLICT, Reason.FOREIGN, "no operator came before", id="a child of another kind"),
    *(
        row(TAKING, given_, verb, Reason.TAKE_OVER, "no other parent manages it", id=name, created=True)
        for name, given_, verb in (
            ("an unmanaged object is taken over", item(TAKER, THEIRS), Verb.ADOPT),
            ("an adopted object is taken over", item(TAKER, ADOPTED, record(created=False)), Verb.APPLY),
            ("an origin that a tool has copied", item(TAKER, restored(target="ConfigMap./platform/settings")), Verb.ADOPT),
        )
    ),
    *(
        row(TAKING, given_, Verb.CONFLICT, Reason.FOREIGN, "nothing is taken from a parent", id=name)
        for name, given_ in (
            ("another parent has adopted it", item(TAKER, live(ADOPTER), held=(ADOPTER,))),
            ("both have adopted it", item(TAKER, live(hold(mark="adopted"), ADOPTER), record(created=False), held=(ADOPTER,))),
            ("it is restored before its parent", item(TAKER, restored())),
            ("Capsule replicates it", item(TAKER, replace(THEIRS, replications=("h",)))),
        )
    ),
    *(
        row(
            INHERITED,
            item(wanted, replace(THEIRS, replications=("h",))),
            Verb.ADOPT,
            Reason.FOREIGN,
            "the predecessor has an entry",
            id=name,
            owner=replace(OWNER, predecessor=Predecessor("h", listed)),
            created=made,
        )
        for name, wanted, listed, made in (
            ("Capsule created it", WANT, {WANT.key: True}, True),
            ("Capsule adopted it", WANT, {WANT.key: False}, False),
            ("the replication is deleted, Owner", WANT, None, True),
            ("the replication is deleted, Merge", want(creation="Merge"), None, False),
        )
    ),
    *(
        row(
            RESTORED,
            item(WANT, there),
            Verb.APPLY,
            Reason.RESTORED,
            "the origin names this parent",
            id=name,
            owner=HEIR,
            created=made,
        )
        for name, there, made in (
            ("restored, created", restored(), True),
            ("restored, adopted", restored(created=False), False),
            ("restored from the first release", restored(FIRST_RELEASE), True),
        )
    ),
    *(
        row(FOREIGN, item(WANT, there), Verb.CONFLICT, Reason.FOREIGN, "the origin does not fit", id=name, owner=owner)
        for name, there, owner in (
            ("restored for another parent", restored(title="TenantResource/solar-dev/baseline"), HEIR),
            ("an origin that was copied from another namespace", restored(target="ConfigMap./wind/settings"), HEIR),
            ("the first release, another ServiceAccount", restored(FIRST_RELEASE, user="system:serviceaccount:a:b"), HEIR),
            ("a permit takes over nothing", restored(FIRST_RELEASE), OWNER),
        )
    ),
    row(
        RESTORED_FALSE,
        item(WANT, restored(), condition=False),
        Verb.ADOPT,
        Reason.CONDITION_NOT_MET,
        "the content stays, and the parent owns the object",
        id="restored, a false condition",
        owner=HEIR,
        remark=True,
        created=True,
    ),
    row(
        CREATED,
        item(None, restored(), record(WANT)),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "it would stay locked",
        id="restored, no longer wanted",
        owner=HEIR,
    ),
    row(
        OURS,
        item(WANT, MINE, record(WANT)),
        Verb.APPLY,
        Reason.CHANGED,
        "a target of the first release gains its origin",
        id="no origin yet",
        owner=HEIR,
    ),
    row(
        ABSENT,
        item(replace(WANT, own_unit=True)),
        Verb.SKIP,
        Reason.TERMINATING,
        "a deleted namespace stays deleted",
        id="the namespace of the unit",
    ),
    *(
        row(
            CREATED,
            item(None, MINE, record(target)),
            Verb.RELEASE,
            Reason.CLUSTER_OBJECT,
            "others need it",
            id=str(target.key),
            owner=HEIR,
        )
        for target in (
            want("default", kind="ServiceAccount"),
            want("kube-root-ca.crt"),
            want("copyhold-system", kind="Namespace", namespace=""),
            want("tenants.copyhold.dev", kind="CustomResourceDefinition", namespace="", api="apiextensions.k8s.io/v1"),
        )
    ),
    row(
        FALSE,
        item(WANT, condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "a condition may also say that nothing is made",
        id="a false condition, nothing there",
    ),
    row(
        FALSE,
        item(WANT, THEIRS, condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "the condition is judged before ownership: no Conflict is reported for what would not be written",
        id="a false condition, somebody else's object",
    ),
    row(
        FALSE,
        item(WANT, MINE, record(WANT, payload="old"), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "content stays as it is",
        id="a false condition, ours and changed",
        remark=False,
        created=True,
    ),
    row(
        FALSE,
        item(want(protect=False), MINE, record(WANT), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "protection follows the policy although content does not",
        id="a false condition, protection switched",
        remark=True,
        created=True,
    ),
    row(
        FALSE,
        item(want(protect=False), THEIRS, record(WANT, uid="u0"), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "marks are only changed on what is provably ours",
        id="a false condition, protection switched, not ours",
        remark=False,
    ),
    row(
        FALSE,
        item(want(protect=False), live(hold(), terminating=True), record(WANT), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "nothing is written to what is going away",
        id="a false condition, protection switched, terminating",
        remark=False,
    ),
    row(ABSENT, item(WANT), Verb.CREATE, Reason.MISSING, "it is wanted and not there", id="never made", created=True),
    row(
        ABSENT,
        item(WANT, None, record(WANT)),
        Verb.CREATE,
        Reason.MISSING,
        "somebody deleted it: it comes back",
        id="made and deleted",
        created=True,
    ),
    row(
        ABSENT,
        item(want(creation="Merge"), None, record(WANT, created=False)),
        Verb.CREATE,
        Reason.MISSING,
        "what was adopted and vanished is made by us the second time",
        id="adopted and deleted",
        created=True,
    ),
    row(
        FOREIGN,
        item(WANT, THEIRS),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "Owner does not take what others made",
        id="theirs under Owner",
    ),
    row(
        FOREIGN,
        item(want(creation="Merge"), THEIRS),
        Verb.ADOPT,
        Reason.FOREIGN,
        "Merge takes part in what others made",
        id="theirs under Merge",
        created=False,
    ),
    row(
        FOREIGN,
        item(WANT, live(uid="u2"), record(WANT)),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "the same name with another UID is another object",
        id="ours was replaced by theirs",
    ),
    row(
        FOREIGN,
        item(WANT, THEIRS, record(WANT, uid="", pending=True)),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "a create whose answer was lost is settled by proof and by nothing less",
        id="our create was lost and somebody was first",
    ),
    row(
        FOREIGN,
        item(WANT, live(hold(OTHER, kind="resourcepermit")), held=(hold(OTHER, kind="resourcepermit"),)),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "a parent of another family is a stranger",
        id="another family's object",
    ),
    row(
        FOREIGN,
        item(
            want(creation="Merge"), THEIRS, record(want(), uid="", reason=Reason.FIELD_TAKEN, seen=conflict_basis(want(), THEIRS))
        ),
        Verb.CONFLICT,
        Reason.FIELD_TAKEN,
        "adopting met a field of another manager: it waits for the object, the payload or force",
        id="adopting waits for a field",
    ),
    row(
        FOREIGN,
        item(WANT, live(hold(OTHER)), kin=True, held=(hold(OTHER),)),
        Verb.APPLY,
        Reason.CHANGED,
        "kin pass Owner and count as creators, so that the last to leave removes it",
        id="kin made it",
        created=True,
    ),
    row(
        OURS,
        item(WANT, MINE, record(WANT)),
        Verb.SKIP,
        Reason.UNCHANGED,
        "what is recorded is what is live and what is wanted",
        id="nothing changed",
    ),
    row(
        OURS,
        item(WANT, MINE, record(WANT, payload="old")),
        Verb.APPLY,
        Reason.CHANGED,
        "the template renders something else",
        id="the payload changed",
        created=True,
    ),
    row(
        OURS,
        item(WANT, live(hold(fields="other")), record(WANT)),
        Verb.APPLY,
        Reason.DRIFTED,
        "a field left our entry: somebody changed or removed it",
        id="a field was taken",
        created=True,
    ),
    row(
        OURS,
        item(WANT, THEIRS, record(WANT)),
        Verb.APPLY,
        Reason.DRIFTED,
        "our entry is gone altogether, and memory knows the UID that the server answered",
        id="our entry vanished",
        created=True,
    ),
    row(
        OURS,
        item(WANT, MINE),
        Verb.APPLY,
        Reason.CHANGED,
        "memory is lost and the proof is there",
        id="proof without memory",
        created=True,
    ),
    row(
        OURS,
        item(WANT, MINE, record(WANT, uid="", pending=True, created=False)),
        Verb.APPLY,
        Reason.CHANGED,
        "our create arrived although its answer was lost: the proven mark says created",
        id="our create was lost and landed",
        created=True,
    ),
    row(
        OURS,
        item(want(creation="Merge"), ADOPTED, record(WANT, created=False, payload="old")),
        Verb.APPLY,
        Reason.CHANGED,
        "adopted stays adopted",
        id="adopted, payload changed",
        created=False,
    ),
    row(
        OURS,
        item(WANT, ADOPTED, record(WANT)),
        Verb.APPLY,
        Reason.DRIFTED,
        "the mark has to say what the server answered",
        id="the mark differs from memory",
        created=True,
    ),
    row(
        OURS,
        item(WANT, MINE, record(WANT, fields="x", reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE), message="m")),
        Verb.CONFLICT,
        Reason.FIELD_TAKEN,
        "nothing has changed since another manager refused the field: no hot loop",
        id="field taken, nothing new",
    ),
    row(
        OURS,
        item(
            WANT, live(hold(), version="11"), record(WANT, fields="x", reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE))
        ),
        Verb.APPLY,
        Reason.DRIFTED,
        "the object changed: perhaps the field is free",
        id="field taken, the object changed",
        created=True,
    ),
    row(
        OURS,
        item(want(force=True), MINE, record(WANT, fields="x", reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE))),
        Verb.APPLY,
        Reason.DRIFTED,
        "force was switched on",
        id="field taken, force now",
        created=True,
    ),
    row(
        OURS,
        item(want(body={"data": {"b": "2"}}), MINE, record(WANT, reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE))),
        Verb.APPLY,
        Reason.CHANGED,
        "the author gave the field up",
        id="field taken, the payload changed",
        created=True,
    ),
    row(
        OURS,
        item(WANT, live(hold(), terminating=True), record(WANT)),
        Verb.SKIP,
        Reason.TERMINATING,
        "an apply would succeed and be lost; the object comes again when it is gone",
        id="the object is terminating",
    ),
    row(
        OURS,
        item(WANT, MINE, record(WANT, payload="old"), namespace_terminating=True),
        Verb.SKIP,
        Reason.TERMINATING,
        "nothing is written in a terminating namespace",
        id="the namespace is terminating",
    ),
    row(
        ORPHAN,
        item(None, MINE, record(want(deletion="Orphan"))),
        Verb.ORPHAN,
        Reason.NOT_WANTED,
        "content stays, our marks go",
        id="orphaned",
    ),
    row(
        ORPHAN,
        item(None, ADOPTED, record(want(deletion="Orphan"), created=False)),
        Verb.ORPHAN,
        Reason.NOT_WANTED,
        "Orphan keeps the values that Release would give back",
        id="adopted and orphaned",
    ),
    row(
        ORPHAN,
        item(None, live(hold(), hold(OTHER)), record(want(deletion="Orphan")), held=(hold(OTHER),)),
        Verb.ORPHAN,
        Reason.NOT_WANTED,
        "who stays keeps its own marks",
        id="orphaned while another holds it",
    ),
    row(
        CREATED,
        item(None, MINE, record()),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "we made it, nobody else holds it",
        id="ours alone",
    ),
    row(
        CREATED,
        item(None, THEIRS, record()),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "the server answered us this very UID",
        id="ours by memory",
    ),
    row(
        CREATED,
        item(None, live(hold(), hold(OTHER)), record(), held=(hold(OTHER),)),
        Verb.RELEASE,
        Reason.HELD_BY_ANOTHER,
        "whoever leaves last removes it",
        id="ours and another's",
    ),
    row(
        CREATED,
        item(None, live(hold(), hold("uid-dead")), record()),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "a parent that is gone holds nothing",
        id="ours and a dead parent's",
    ),
    row(
        CREATED,
        item(None, MINE, record(uid="", pending=True, created=False)),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "the lost create landed: its proven mark says created",
        id="our lost create",
    ),
    row(
        CREATED,
        item(None, live(hold(), terminating=True), record()),
        Verb.SKIP,
        Reason.TERMINATING,
        "it was deleted already: remembered until it is gone",
        id="being deleted",
    ),
    row(
        CREATED,
        item(None, MINE, record(), namespace_terminating=True),
        Verb.SKIP,
        Reason.TERMINATING,
        "the namespace takes it along",
        id="its namespace is being deleted",
    ),
    row(
        WAS_ADOPTED,
        item(None, ADOPTED, record(created=False)),
        Verb.RELEASE,
        Reason.NOT_WANTED,
        "what we adopted is never deleted",
        id="adopted",
        created=False,
    ),
    row(
        WAS_ADOPTED,
        item(None, live(hold(mark="adopted"), hold(OTHER)), record(created=False), held=(hold(OTHER),)),
        Verb.RELEASE,
        Reason.NOT_WANTED,
        "its creator decides what becomes of it",
        id="adopted from another parent",
    ),
    row(
        WAS_ADOPTED,
        item(None, ADOPTED, record(uid="", pending=True, created=False)),
        Verb.RELEASE,
        Reason.NOT_WANTED,
        "the lost adoption landed: its proven mark says adopted",
        id="our lost adoption",
    ),
    row(
        REPLACED,
        item(None, live(uid="u2"), record()),
        Verb.SKIP,
        Reason.REPLACED,
        "another object under the same name is not touched",
        id="another UID",
    ),
    row(
        REPLACED,
        item(None, THEIRS, record(uid="", pending=True)),
        Verb.SKIP,
        Reason.REPLACED,
        "we never got it",
        id="our create lost against another",
    ),
    row(GONE, item(None, None, record()), Verb.SKIP, Reason.ABSENT, "there is nothing to take back", id="deleted by somebody"),
    row(
        GONE,
        item(None, None, record(want(deletion="Orphan"))),
        Verb.SKIP,
        Reason.ABSENT,
        "there is nothing to orphan either",
        id="orphaned and deleted",
    ),
    row(
        UNKNOWN,
        item(None, MINE, record(), known=False),
        Verb.SKIP,
        Reason.UNRESOLVED,
        "not rendered is not the same as not wanted",
        id="its source failed",
    ),
    row(
        UNKNOWN,
        item(None, None, record(), known=False),
        Verb.SKIP,
        Reason.UNRESOLVED,
        "it could not be read, so its absence is not proven: it stays remembered",
        id="it could not be read",
    ),
    row(
        UNKNOWN,
        item(WANT, MINE, record(), condition=Blocked(Reason.CONDITION_FAILED, "no such key")),
        Verb.SKIP,
        Reason.CONDITION_FAILED,
        "whether it is wanted now is not known",
        id="its condition failed",
    ),
    row(
        UNKNOWN,
        item(WANT, None, record(), condition=UNREADABLE),
        Verb.SKIP,
        Reason.UNAVAILABLE,
        "what cannot be read is not taken for absent",
        id="the live object could not be read",
    ),
    row(
        FOREIGN,
        item(INSTANCE_WANT, THEIRS),
        Verb.ADOPT,
        Reason.FOREIGN,
        "an instance of version 2 removes all that it holds, also what it found",
        id="taken",
        owner=INSTANCE,
        created=True,
    ),
    row(
        OURS,
        item(want(write_options=WriteOptions(repair=False)), MINE, record(WANT, fields="x")),
        Verb.SKIP,
        Reason.UNCHANGED,
        "its author asked to leave edits alone",
        id="drifted, and not to be repaired",
    ),
    row(
        OURS,
        item(want(write_options=WriteOptions(repair=False)), THEIRS, record(WANT)),
        Verb.SKIP,
        Reason.UNCHANGED,
        "all of our fields were taken, which is an edit too",
        id="taken altogether, and not to be repaired",
    ),
    row(
        OURS,
        item(want(write_options=WriteOptions(repair=False)), MINE, record(WANT, payload="old")),
        Verb.APPLY,
        Reason.CHANGED,
        "another payload is no drift",
        id="changed, and not to be repaired",
    ),
    row(
        ABSENT,
        item(want(write_options=WriteOptions(repair=False)), None, record(WANT)),
        Verb.CREATE,
        Reason.MISSING,
        "only edits are left alone",
        id="gone, and not to be repaired",
    ),
    row(
        OURS,
        item(want(), MINE, record(fields="x", reason=Reason.CONTROLLER_TAKEN, seen=conflict_basis(want(), MINE))),
        Verb.CONFLICT,
        Reason.CONTROLLER_TAKEN,
        "nothing has changed since the other controller was found",
        id="another controller has it",
    ),
    row(
        OURS,
        item(want(), MINE, record(fields="x", reason=Reason.CONTROLLER_TAKEN, seen=conflict_basis(want(), live(version="9")))),
        Verb.APPLY,
        Reason.DRIFTED,
        "the object has changed: perhaps the other controller let go of it",
        id="another controller had it",
    ),
    row(
        ANOTHERS,
        item(INSTANCE_WANT, live(ANOTHER_HOLD), held=(ANOTHER_HOLD,)),
        Verb.CONFLICT,
        Reason.TAKEN_OVER,
        "an apply would end the hold of the instance that came first",
        id="another instance came first",
        owner=INSTANCE,
    ),
    row(
        ANOTHERS,
        item(INSTANCE_WANT, live(ANOTHER_HOLD), record(INSTANCE_WANT), held=(ANOTHER_HOLD,)),
        Verb.CONFLICT,
        Reason.TAKEN_OVER,
        "memory says that it was ours, and the object that it is not any more",
        id="another instance took it over",
        owner=INSTANCE,
    ),
    row(
        FOREIGN,
        item(INSTANCE_WANT, live(ANOTHER_HOLD)),
        Verb.ADOPT,
        Reason.FOREIGN,
        "the dead hold nothing",
        id="an instance that is gone had it",
        owner=INSTANCE,
        created=True,
    ),
    row(
        REPLACED,
        item(None, live(ANOTHER_HOLD), record(INSTANCE_WANT), held=(ANOTHER_HOLD,)),
        Verb.SKIP,
        Reason.REPLACED,
        "who was robbed of it does not remove it",
        id="another instance took it over, and it is not wanted",
        owner=INSTANCE,
    ),
    row(
        CREATED,
        item(None, live(INSTANCE_HOLD, hold(OTHER)), record(INSTANCE_WANT), held=(hold(OTHER),)),
        Verb.RELEASE,
        Reason.HELD_BY_ANOTHER,
        "a parent of another family needs it still",
        id="an instance leaves, and another family stays",
        owner=INSTANCE,
    ),
    *(
        row(
            GOING,
            given_,
            Verb.REMOVE,
            Reason.TERMINATING,
            "somebody deleted it, and only we keep it from being gone",
            id=f"lingering: {what}",
            owner=INSTANCE,
        )
        for what, given_ in {
            "wanted": item(INSTANCE_WANT, LINGERING, record(INSTANCE_WANT)),
            "wanted, in a namespace that goes": item(INSTANCE_WANT, LINGERING, record(), namespace_terminating=True),
            "not wanted": item(None, LINGERING, record()),
            "not wanted, in a namespace that goes": item(None, LINGERING, record(), namespace_terminating=True),
            "not known": item(None, LINGERING, record(), known=False),
        }.items()
    ),
    row(
        OURS,
        item(INSTANCE_WANT, replace(LINGERING, finalizers=("example.com/keep",)), record(INSTANCE_WANT)),
        Verb.SKIP,
        Reason.TERMINATING,
        "it waits for somebody else",
        id="a foreign finalizer holds it",
        owner=INSTANCE,
    ),
    row(
        FOREIGN,
        item(INSTANCE_WANT, replace(LINGERING, holdings=(ANOTHER_HOLD,)), held=(ANOTHER_HOLD,)),
        Verb.SKIP,
        Reason.TERMINATING,
        "it is for the other instance to let it go",
        id="another instance's, and going",
        owner=INSTANCE,
    ),
    *(
        row(of, item(None, there, record(INSTANCE_WANT)), verb, reason, why, id=why, owner=INSTANCE)
        for of, there, verb, reason, why in (
            (KEPT, replace(live(INSTANCE_HOLD), retention=Retention.KEEP), Verb.ORPHAN, Reason.NOT_WANTED, "annotated to stay"),
            (
                KEPT,
                replace(live(INSTANCE_HOLD), retention=Retention.INVALID),
                Verb.ORPHAN,
                Reason.INVALID_DELETION_POLICY,
                "an unknown policy deletes nothing",
            ),
            (GOING, replace(LINGERING, retention=Retention.KEEP), Verb.REMOVE, Reason.TERMINATING, "a deletion cannot be undone"),
            (
                LEFT_TO_OTHERS,
                replace(LINGERING, finalizers=("example.com/hold",)),
                Verb.SKIP,
                Reason.DELETING,
                "an instance does not wait for another controller",
            ),
            (CREATED, replace(LINGERING, finalizers=()), Verb.SKIP, Reason.TERMINATING, "an instance waits for a grace period"),
        )
    ),
]


@pytest.mark.parametrize(("of", "given_", "verb", "reason", "more", "why", "owner"), ROWS)
def test_each_case_gives_the_verb_and_reason_of_its_row(
    of: str, given_: Item, verb: Verb, reason: Reason, more: dict[str, bool], why: str, owner: Owner
) -> None:
    decision = decide(given_, owner)
    assert (decision.verb, decision.reason) == (verb, reason), why
    assert {name: getattr(decision, name) for name in more} == more, why


def _documented() -> dict[str, str]:
    """The rows of the table in the planner's docstring: the first three cells, and their result."""
    lines = [line.strip("| ").split(" | ") for line in (table.__doc__ or "").splitlines() if line.startswith("| ")]
    return {" | ".join(cells[:3]): cells[3] for cells in lines[2:]}


def test_documented_rows_are_exactly_the_tested_rows() -> None:
    assert {case.values[0] for case in ROWS} == set(_documented())


def test_every_verb_and_reason_of_a_row_has_a_case() -> None:
    vocabulary = {*map(str, Verb), *map(str, Reason)}
    for name, promise in _documented().items():
        shown = {str(word) for case in ROWS if case.values[0] == name for word in case.values[2:4]}
        assert set(re.findall(r"\w+", promise)) & vocabulary <= shown, name


def test_every_verb_has_an_action() -> None:
    assert set(ACTIONS) == set(Verb)


def test_every_verb_is_produced_by_a_row() -> None:
    assert {case.values[2] for case in ROWS} == set(Verb)


def test_conflict_message_names_both_remedies() -> None:
    message = decide(item(WANT, THEIRS), OWNER).message
    take = "set policy.creation: TakeOver to move it in from another tool"
    remedy = f"set policy.creation: Merge to adopt it, {take}, or delete it if you do not need it"
    assert message == "the object exists and was not created by this parent: " + remedy


def test_a_waiting_conflict_keeps_its_message() -> None:
    taken = record(
        WANT,
        fields="x",
        reason=Reason.FIELD_TAKEN,
        seen=conflict_basis(WANT, MINE),
        message=".data.a is owned by field manager 'kubectl'",
    )
    assert decide(item(WANT, MINE, taken), OWNER).message == ".data.a is owned by field manager 'kubectl'"


# Properties of all items.

DESIRED = st.builds(
    want,
    creation=st.sampled_from(Creation),
    deletion=st.sampled_from(Deletion),
    protect=st.booleans(),
    force=st.booleans(),
    body=st.sampled_from([{"data": {"a": "1"}}, {"data": {"a": "2"}}]),
)
HOLDS = st.builds(
    hold, st.sampled_from([ME, OTHER, "uid-dead"]), st.sampled_from(["created", "adopted"]), fields=st.sampled_from([FIELDS, "x"])
)
LIVES = st.builds(
    lambda holds, **rest: live(*holds, **rest),
    st.lists(HOLDS, max_size=3, unique_by=lambda one: one.manager),
    uid=st.sampled_from(["u1", "u2"]),
    version=st.sampled_from(["10", "11"]),
    terminating=st.booleans(),
)
RECORDS = st.builds(
    record,
    DESIRED,
    uid=st.sampled_from(["", "u1", "u2"]),
    created=st.booleans(),
    pending=st.booleans(),
    fields=st.sampled_from([FIELDS, "x"]),
    ok=st.booleans(),
    reason=st.sampled_from([Reason.SUCCEEDED, Reason.FIELD_TAKEN, Reason.FOREIGN, Reason.TERMINATING, Reason.UNAVAILABLE]),
    seen=st.sampled_from(["", *(conflict_basis(want(force=force), live()) for force in (False, True))]),
)


@st.composite
def items(draw: st.DrawFn) -> Item:
    """Any item: a desired or recorded target, with any live object and any circumstances."""
    desired, remembered = draw(st.none() | DESIRED), draw(st.none() | RECORDS)
    if desired is None and remembered is None:
        remembered = draw(RECORDS)
    there = draw(st.none() | LIVES)
    living = tuple(one for one in there.others(OWNER.manager) if one.parent == OTHER) if there else ()
    return item(
        desired,
        there,
        remembered,
        condition=draw(st.booleans() | st.just(UNREADABLE)),
        known=desired is not None or draw(st.booleans()),
        kin=bool(living) and draw(st.booleans()),
        held=living,
        namespace_terminating=draw(st.booleans()),
    )


def _proven(of: Item) -> bool:
    return of.live is not None and of.live.held_by(OWNER.manager) is not None


def _ours(of: Item) -> bool:
    answered = of.record is not None and of.live is not None and bool(of.record.uid) and of.record.uid == of.live.uid
    return _proven(of) or answered


@given(items())
def test_every_item_has_a_deterministic_decision(of: Item) -> None:
    assert decide(of, OWNER) == decide(of, OWNER)


@given(items())
def test_only_an_unshared_created_target_is_removed(of: Item) -> None:
    if decide(of, OWNER).verb is not Verb.REMOVE:
        return
    mine = of.live.held_by(OWNER.manager) if of.live else None
    remembered = of.record is not None and of.live is not None and of.record.uid == of.live.uid and of.record.created
    assert of.desired is None
    assert of.known
    assert _ours(of)
    assert not of.held
    assert remembered or (mine is not None and mine.mark == "created")
    assert of.record is None or of.record.policy.deletion is Deletion.REMOVE


@given(items())
def test_only_a_managed_object_is_removed_released_or_orphaned(of: Item) -> None:
    assert decide(of, OWNER).verb not in PRUNES or (_ours(of) and of.desired is None and of.known)


@given(items())
def test_nothing_is_created_over_a_live_object(of: Item) -> None:
    verb = decide(of, OWNER).verb
    assert verb is not Verb.CREATE or of.live is None
    assert verb not in (Verb.ADOPT, Verb.APPLY, *PRUNES) or of.live is not None


@given(items())
def test_unmanaged_object_is_written_only_if_the_policy_allows_it(of: Item) -> None:
    decision = decide(of, OWNER)
    if decision.writes and of.live is not None and not _ours(of):
        assert of.desired is not None
        creation = of.desired.policy.creation
        assert of.kin or creation is Creation.MERGE or (creation is Creation.TAKE_OVER and not of.held)


@given(items())
def test_false_or_failed_condition_writes_no_content(of: Item) -> None:
    if of.desired is None or of.condition is True:
        return
    decision = decide(of, OWNER)
    assert decision.verb is Verb.SKIP
    assert not decision.remark or (of.condition is False and _proven(of))


@given(items())
def test_nothing_is_removed_while_the_desired_state_is_unresolved(of: Item) -> None:
    unknown = replace(of, desired=None, known=False, record=of.record or record())
    decision = decide(unknown, OWNER)
    assert (decision.verb, decision.reason) == (Verb.SKIP, Reason.UNRESOLVED)
    assert unknown.record is not None
    never_created = not unknown.record.uid and not unknown.record.pending and of.condition is UNREADABLE
    assert settle(decision, OWNER) == (None if never_created else unknown.record)


@given(items())
def test_nothing_is_written_to_a_terminating_object_or_namespace(of: Item) -> None:
    decision = decide(of, OWNER)
    assert not (of.namespace_terminating and decision.writes)
    assert not (of.live is not None and of.live.terminating and decision.writes)


@given(items(), DESIRED, LIVES)
def test_record_that_matches_the_live_and_desired_state_gives_skip(of: Item, desired: Desired, there: Live) -> None:
    created = decide(of, OWNER).created or desired.policy.creation is Creation.TAKE_OVER
    mine = hold(mark="created" if created else "adopted")
    there = replace(there, terminating=False, holdings=(mine, *there.others(OWNER.manager)))
    remembered = record(desired, uid=there.uid, created=mine.mark == "created", fields=mine.fields)
    decision = decide(item(desired, there, remembered), OWNER)
    assert (decision.verb, decision.reason, decision.writes) == (Verb.SKIP, Reason.UNCHANGED, False)


@given(items())
def test_decision_without_a_write_is_stable(of: Item) -> None:
    decision = decide(of, OWNER)
    if decision.writes:
        return
    memory = settle(decision, OWNER)
    if memory is None and of.desired is None:
        return
    again = decide(replace(of, record=memory), OWNER)
    assert (again.verb, again.reason, again.writes) == (decision.verb, decision.reason, False)
    assert settle(again, OWNER) == memory


def test_verbs_are_classified_as_writes_and_removals() -> None:
    assert set(Verb) - WRITES == {Verb.SKIP, Verb.CONFLICT}
    assert PRUNES < WRITES


def test_problem_keeps_its_reason_and_message() -> None:
    problem: Problem = Blocked(Reason.FORBIDDEN, "may not get configmaps")
    decision: Decision = decide(item(WANT, MINE, record(), condition=problem), OWNER)
    assert (decision.reason, decision.message) == (Reason.FORBIDDEN, "may not get configmaps")


def test_cleanup_needs_only_the_inventory() -> None:
    remembered: Record = record(want(condition="object == null"))
    assert decide(item(None, MINE, remembered, condition=False), OWNER).verb is Verb.REMOVE
