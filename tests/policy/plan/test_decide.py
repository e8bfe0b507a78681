"""The planner's decision table: it is complete, each cell can be reached, and each case has its reason."""

from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.intent import Creation, WriteOptions
from copyhold.apis.kind import Parent
from copyhold.apis.meta import SUCCEEDS
from copyhold.apis.problems import Blocked, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.traits import Variant, wired
from copyhold.manager.hand_over import HandOverReads
from copyhold.manager.reconcile.plan.hooks import ReadHooks, read_hooks_of
from copyhold.manager.reconcile.write.executor import ACTIONS
from copyhold.manager.reconcile.write.hooks import WriteHooks
from copyhold.policy.plan.conflicts import conflict_basis
from copyhold.policy.plan.decide import TABLE, Row, column_of, decide
from copyhold.policy.plan.decision import PRUNES, WRITES, Decision, Item, Owner, Verb
from copyhold.policy.plan.exception_hooks import ExceptionHooks
from copyhold.policy.plan.hooks import PlanHooks
from copyhold.policy.plan.ownership.relation import Relation, relation_of
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.origin import Origin
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.predecessor import Predecessor
from copyhold.policy.ssa.retention import Retention
from tests.support.build import INSTANCE, OTHER, OWNER, SHARED_MANAGER, hold, item, live, record, want

WANT = want()
MINE = live(hold())
ADOPTED = live(hold(mark="adopted"))
THEIRS = live()
UNREADABLE = Unavailable("the server is gone")

# The field manager that v2 instances share.
TAKE = WriteOptions(take=True)
INSTANCE_WANT = want(write_options=TAKE, creation="Merge", force=True, protect=False)
INSTANCE_HOLD = hold(manager_prefix=SHARED_MANAGER)
ANOTHER_HOLD = hold(OTHER, manager_prefix=SHARED_MANAGER)
LINGERING = live(INSTANCE_HOLD, terminating=True, finalizers=(OUTPUT_FINALIZER,))

# A restored object has a new UID, and its origin names an earlier parent with the same title.
HEIR = replace(OWNER, title="GlobalTenantResource//baseline", controller_namespace="copyhold-system")
ORIGIN = Origin("uid-dead", "ConfigMap./solar-dev/settings", created=True, title=HEIR.title)
FIRST_RELEASE = Origin("uid-dead", "ConfigMap./settings", created=True, user="system:serviceaccount:platform:distributor")


def restored(origin: Origin = ORIGIN, **changes: Any) -> Live:
    """An object without a proven owner, and with one origin."""
    return replace(live(uid="u2"), origins=(replace(origin, **changes),))


def row(given_: Item, verb: Verb, reason: Reason, why: str, *, id: str, owner: Owner = OWNER, **more: bool) -> Any:
    """One case: the input, the expected decision, and why that decision is right."""
    return pytest.param(given_, verb, reason, more, why, owner, id=id)


TAKER = want(creation="TakeOver")
ADOPTER = hold(OTHER, "adopted")

LIBRARY = replace(OWNER, manager=f"copyhold.dev/example.com/database/{OWNER.parent}")
CHILD = replace(THEIRS, controller=OWNER.parent, foreign_reference=True)
MERGED_CHILD = replace(CHILD, holdings=(replace(hold(mark="adopted"), manager=LIBRARY.manager),))

OFFER = {"managed_by": (hold(OTHER),), "transfer_from": (hold(OTHER).manager,)}

GUARD = replace(hold(OTHER), protects=True)
GUARDED = {"managed_by": (GUARD,), "higher": (GUARD,)}
TENANTS = hold(OTHER, kind="tenantresource")
OF_TENANT = {"managed_by": (TENANTS,), "lower": (TENANTS,)}

ROWS = [
    row(
        item(WANT, live(hold(OTHER)), managed_by=(hold(OTHER),), proof=Proof.RIVAL).with_proof(Proof.JOINABLE, hold(OTHER)),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "the end of either permit would delete the object of the other",
        id="the object of another permit",
        owner=replace(OWNER, temporary=True),
    ),
    row(
        item(want(deletion="Orphan"), THEIRS, is_own_orphan=True),
        Verb.ADOPT,
        Reason.TAKE_OVER,
        "the object has only the content with which the parent left it",
        id="a returning orphan",
        created=True,
    ),
    *(
        row(given_, Verb.CONFLICT, Reason.PROTECTED, "the tenant could not write it with kubectl", id=name)
        for name, given_ in (
            ("a locked object of kin", item(WANT, live(GUARD), proof=Proof.JOINABLE, **GUARDED)),
            ("a locked object, Merge and force", item(want(creation="Merge", force=True), live(GUARD), **GUARDED)),
            ("a locked object, TakeOver", item(TAKER, live(GUARD), **GUARDED)),
            ("a locked object that is shared already", item(WANT, live(hold(), GUARD), record(), **GUARDED)),
        )
    ),
    row(
        item(want(write_options=WriteOptions(crd_file=True)), live()),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "helm leaves such a CRD unchanged too",
        id="a CRD that exists already",
        owner=INSTANCE,
    ),
    row(
        item(WANT, live(TENANTS), proof=Proof.JOINABLE, transfer_from=(TENANTS.manager,), **OF_TENANT),
        Verb.ADOPT,
        Reason.TAKE_OVER,
        "a tenant may have added fields with other clients, which a takeover removes or names",
        id="a tenant offers its object",
        created=True,
    ),
    row(item(WANT, live(TENANTS), **OF_TENANT), Verb.CONFLICT, Reason.FOREIGN, "it is unmanaged", id="a tenant's object"),
    row(item(TAKER, live(TENANTS), **OF_TENANT), Verb.ADOPT, Reason.TAKE_OVER, "it is unmanaged", id="taken from a tenant"),
    *(
        row(given_, Verb.APPLY, Reason.HANDED_OVER, "the other parent waits for that apply", id=name, created=True)
        for name, given_ in (
            ("an offered object", item(WANT, live(hold(OTHER)), proof=Proof.JOINABLE, **OFFER)),
            ("an offered object that is shared", item(WANT, live(hold(), hold(OTHER)), record(), **OFFER)),
        )
    ),
    *(
        row(given_, verb, reason, "the operator created it", id=name, owner=LIBRARY, created=True)
        for name, given_, verb, reason in (
            ("an earlier child", item(WANT, CHILD), Verb.ADOPT, Reason.TAKE_OVER),
            ("a merged child", item(WANT, MERGED_CHILD, record(created=False)), Verb.APPLY, Reason.TAKE_OVER),
            ("a child, condition false", item(WANT, CHILD, condition=False), Verb.ADOPT, Reason.CONDITION_NOT_MET),
        )
    ),
    row(item(WANT, CHILD), Verb.CONFLICT, Reason.FOREIGN, "only a library adopts a child", id="a child of another kind"),
    *(
        row(given_, verb, Reason.TAKE_OVER, "no other parent manages it", id=name, created=True)
        for name, given_, verb in (
            ("an unmanaged object is taken over", item(TAKER, THEIRS), Verb.ADOPT),
            ("an adopted object is taken over", item(TAKER, ADOPTED, record(created=False)), Verb.APPLY),
            ("an origin annotation that a tool copied", item(TAKER, restored(target="ConfigMap./platform/settings")), Verb.ADOPT),
        )
    ),
    *(
        row(given_, Verb.CONFLICT, Reason.FOREIGN, "Copyhold never takes an object from another parent", id=name)
        for name, given_ in (
            ("another parent has adopted it", item(TAKER, live(ADOPTER), managed_by=(ADOPTER,))),
            (
                "both have adopted it",
                item(TAKER, live(hold(mark="adopted"), ADOPTER), record(created=False), managed_by=(ADOPTER,)),
            ),
            ("it is restored before its parent", item(TAKER, restored())),
            ("Capsule replicates it", item(TAKER, replace(THEIRS, replications=("h",)))),
        )
    ),
    *(
        row(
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
        row(item(WANT, there), Verb.CONFLICT, Reason.FOREIGN, "the origin does not match", id=name, owner=owner)
        for name, there, owner in (
            ("restored for another parent", restored(title="TenantResource/solar-dev/baseline"), HEIR),
            ("an origin that was copied from another namespace", restored(target="ConfigMap./wind/settings"), HEIR),
            ("the first release, another ServiceAccount", restored(FIRST_RELEASE, user="system:serviceaccount:a:b"), HEIR),
            ("a permit does not take over", restored(FIRST_RELEASE), OWNER),
        )
    ),
    row(
        item(WANT, restored(), condition=False),
        Verb.ADOPT,
        Reason.CONDITION_NOT_MET,
        "the content stays, and the parent owns the object",
        id="restored, a false condition",
        owner=HEIR,
        metadata_only=True,
        created=True,
    ),
    row(
        item(None, restored(), record(WANT)),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "the object would otherwise stay protected",
        id="restored, no longer desired",
        owner=HEIR,
    ),
    row(
        item(WANT, MINE, record(WANT)),
        Verb.APPLY,
        Reason.CHANGED,
        "a target of the first release gets an origin annotation",
        id="no origin yet",
        owner=HEIR,
    ),
    row(
        item(replace(WANT, own_unit=True)),
        Verb.SKIP,
        Reason.TERMINATING,
        "a deleted namespace stays deleted",
        id="the namespace of the unit",
    ),
    *(
        row(
            item(None, MINE, record(target)),
            Verb.RELEASE,
            Reason.CLUSTER_OBJECT,
            "other targets need it",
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
        item(WANT, condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "a false condition also prevents the creation",
        id="a false condition, absent object",
    ),
    row(
        item(WANT, THEIRS, condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "the condition is checked before ownership, so a skipped apply reports no Conflict",
        id="a false condition, unmanaged object",
    ),
    row(
        item(WANT, MINE, record(WANT, payload="old"), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "the content is not changed",
        id="a false condition, managed and changed",
        metadata_only=False,
        created=True,
    ),
    row(
        item(want(protect=False), MINE, record(WANT), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "the protection follows the policy, although the content is not updated",
        id="a false condition, protection switched",
        metadata_only=True,
        created=True,
    ),
    row(
        item(want(protect=False), THEIRS, record(WANT, uid="u0"), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "labels and annotations are changed only on an object that Copyhold provably manages",
        id="a false condition, protection switched, unmanaged",
        metadata_only=False,
    ),
    row(
        item(want(protect=False), live(hold(), terminating=True), record(WANT), condition=False),
        Verb.SKIP,
        Reason.CONDITION_NOT_MET,
        "Copyhold does not write to an object that is being deleted",
        id="a false condition, protection switched, terminating",
        metadata_only=False,
    ),
    row(item(WANT), Verb.CREATE, Reason.MISSING, "the target is desired and absent", id="never created", created=True),
    row(
        item(WANT, None, record(WANT)),
        Verb.CREATE,
        Reason.MISSING,
        "a user deleted the target, so Copyhold recreates it",
        id="created and deleted",
        created=True,
    ),
    row(
        item(want(creation="Merge"), None, record(WANT, created=False)),
        Verb.CREATE,
        Reason.MISSING,
        "an adopted target that was deleted is recreated and then counts as created",
        id="adopted and deleted",
        created=True,
    ),
    row(
        item(WANT, THEIRS),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "creation: Owner does not adopt an unmanaged object",
        id="unmanaged under Owner",
    ),
    row(
        item(want(creation="Merge"), THEIRS),
        Verb.ADOPT,
        Reason.FOREIGN,
        "creation: Merge adopts an unmanaged object",
        id="unmanaged under Merge",
        created=False,
    ),
    row(
        item(WANT, live(uid="u2"), record(WANT)),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "the same name with another UID is another object",
        id="replaced by an unmanaged object",
    ),
    row(
        item(WANT, THEIRS, record(WANT, uid="", pending=True)),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "after a lost create response, only the managedFields entry proves ownership",
        id="create response lost, another client created it first",
    ),
    row(
        item(WANT, live(hold(OTHER, kind="resourcepermit")), managed_by=(hold(OTHER, kind="resourcepermit"),)),
        Verb.CONFLICT,
        Reason.FOREIGN,
        "an object of another type of parent counts as unmanaged",
        id="object of another type of parent",
    ),
    row(
        item(
            want(creation="Merge"), THEIRS, record(want(), uid="", reason=Reason.FIELD_TAKEN, seen=conflict_basis(want(), THEIRS))
        ),
        Verb.CONFLICT,
        Reason.FIELD_TAKEN,
        "the adoption had a field conflict and waits for a change of the object, the payload or force",
        id="adopting waits for a field",
    ),
    row(
        item(WANT, live(hold(OTHER)), proof=Proof.JOINABLE, managed_by=(hold(OTHER),)),
        Verb.APPLY,
        Reason.CHANGED,
        "a parent of the same type may join under Owner and counts as a creator, so the last parent deletes the object",
        id="created by a parent of the same type",
        created=True,
    ),
    row(
        item(WANT, MINE, record(WANT)),
        Verb.SKIP,
        Reason.UNCHANGED,
        "the recorded, live and desired states are equal",
        id="nothing changed",
    ),
    row(
        item(WANT, MINE, record(WANT, payload="old")),
        Verb.APPLY,
        Reason.CHANGED,
        "the template renders something else",
        id="the payload changed",
        created=True,
    ),
    row(
        item(WANT, live(hold(fields="other")), record(WANT)),
        Verb.APPLY,
        Reason.DRIFTED,
        "Copyhold no longer owns a field, because a user changed or removed it",
        id="a field was taken",
        created=True,
    ),
    row(
        item(WANT, THEIRS, record(WANT)),
        Verb.APPLY,
        Reason.DRIFTED,
        "Copyhold's managedFields entry was removed, but the inventory has the object's UID",
        id="managedFields entry removed",
        created=True,
    ),
    row(
        item(WANT, MINE),
        Verb.APPLY,
        Reason.CHANGED,
        "the inventory is lost, but the managedFields entry proves ownership",
        id="proof without an inventory",
        created=True,
    ),
    row(
        item(WANT, MINE, record(WANT, uid="", pending=True, created=False)),
        Verb.APPLY,
        Reason.CHANGED,
        "the create succeeded although its response was lost: Copyhold's own label says created",
        id="create succeeded, response lost",
        created=True,
    ),
    row(
        item(want(creation="Merge"), ADOPTED, record(WANT, created=False, payload="old")),
        Verb.APPLY,
        Reason.CHANGED,
        "an adopted target stays adopted",
        id="adopted, payload changed",
        created=False,
    ),
    row(
        item(WANT, ADOPTED, record(WANT)),
        Verb.APPLY,
        Reason.DRIFTED,
        "the label must match the recorded response of the API server",
        id="the label differs from the inventory",
        created=True,
    ),
    row(
        item(WANT, MINE, record(WANT, fields="x", reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE), message="m")),
        Verb.CONFLICT,
        Reason.FIELD_TAKEN,
        "nothing changed since the field conflict, so a retry would be a hot loop",
        id="field taken, nothing new",
    ),
    row(
        item(
            WANT, live(hold(), version="11"), record(WANT, fields="x", reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE))
        ),
        Verb.APPLY,
        Reason.DRIFTED,
        "the object changed, so the conflict may be resolved",
        id="field taken, the object changed",
        created=True,
    ),
    row(
        item(want(force=True), MINE, record(WANT, fields="x", reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE))),
        Verb.APPLY,
        Reason.DRIFTED,
        "force was switched on",
        id="field taken, force now",
        created=True,
    ),
    row(
        item(want(body={"data": {"b": "2"}}), MINE, record(WANT, reason=Reason.FIELD_TAKEN, seen=conflict_basis(WANT, MINE))),
        Verb.APPLY,
        Reason.CHANGED,
        "the author may have removed the field from the template",
        id="field taken, the payload changed",
        created=True,
    ),
    row(
        item(WANT, live(hold(), terminating=True), record(WANT)),
        Verb.SKIP,
        Reason.TERMINATING,
        "an apply would be lost with the object; Copyhold recreates the object after the deletion",
        id="the object is terminating",
    ),
    row(
        item(WANT, MINE, record(WANT, payload="old"), namespace_terminating=True),
        Verb.SKIP,
        Reason.TERMINATING,
        "nothing is written in a terminating namespace",
        id="the namespace is terminating",
    ),
    row(
        item(None, MINE, record(want(deletion="Orphan"))),
        Verb.ORPHAN,
        Reason.NOT_WANTED,
        "the content stays, and Copyhold's labels and annotations are removed",
        id="orphaned",
    ),
    row(
        item(None, ADOPTED, record(want(deletion="Orphan"), created=False)),
        Verb.ORPHAN,
        Reason.NOT_WANTED,
        "Orphan keeps the values that Release would remove",
        id="adopted and orphaned",
    ),
    row(
        item(None, live(hold(), hold(OTHER)), record(want(deletion="Orphan")), managed_by=(hold(OTHER),)),
        Verb.ORPHAN,
        Reason.NOT_WANTED,
        "the remaining parent keeps its labels and annotations",
        id="orphaned while another parent manages it",
    ),
    row(
        item(None, MINE, record()),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "this parent created it, and no other parent manages it",
        id="only one parent",
    ),
    row(
        item(None, THEIRS, record()),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "the inventory has this UID from the API server's response",
        id="owned according to the inventory",
    ),
    row(
        item(None, live(hold(), hold(OTHER)), record(), managed_by=(hold(OTHER),)),
        Verb.RELEASE,
        Reason.HELD_BY_ANOTHER,
        "the last parent deletes the object",
        id="shared with another parent",
    ),
    row(
        item(None, live(hold(), hold("uid-dead")), record()),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "a deleted parent does not count as an owner",
        id="shared with a deleted parent",
    ),
    row(
        item(None, MINE, record(uid="", pending=True, created=False)),
        Verb.REMOVE,
        Reason.NOT_WANTED,
        "the create succeeded although its response was lost: Copyhold's own label says created",
        id="removal after a lost create response",
    ),
    row(
        item(None, live(hold(), terminating=True), record()),
        Verb.SKIP,
        Reason.TERMINATING,
        "the deletion has started, and the record stays until it completes",
        id="being deleted",
    ),
    row(
        item(None, MINE, record(), namespace_terminating=True),
        Verb.SKIP,
        Reason.TERMINATING,
        "the target is deleted with its namespace",
        id="its namespace is being deleted",
    ),
    row(
        item(None, ADOPTED, record(created=False)),
        Verb.RELEASE,
        Reason.NOT_WANTED,
        "Copyhold never deletes an adopted object",
        id="adopted",
        created=False,
    ),
    row(
        item(None, live(hold(mark="adopted"), hold(OTHER)), record(created=False), managed_by=(hold(OTHER),)),
        Verb.RELEASE,
        Reason.NOT_WANTED,
        "only the parent that created the object may delete it",
        id="adopted from another parent",
    ),
    row(
        item(None, ADOPTED, record(uid="", pending=True, created=False)),
        Verb.RELEASE,
        Reason.NOT_WANTED,
        "the adoption succeeded although its response was lost: Copyhold's own label says adopted",
        id="removal after a lost adoption response",
    ),
    row(
        item(None, live(uid="u2"), record()),
        Verb.SKIP,
        Reason.REPLACED,
        "another object under the same name is not touched",
        id="another UID",
    ),
    row(
        item(None, THEIRS, record(uid="", pending=True)),
        Verb.SKIP,
        Reason.REPLACED,
        "this parent never owned the object",
        id="removal after another client created it first",
    ),
    row(item(None, None, record()), Verb.SKIP, Reason.ABSENT, "there is nothing to delete", id="deleted by a user"),
    row(
        item(None, None, record(want(deletion="Orphan"))),
        Verb.SKIP,
        Reason.ABSENT,
        "there is nothing to orphan",
        id="orphaned and deleted",
    ),
    row(
        item(None, MINE, record(), known=False),
        Verb.SKIP,
        Reason.UNRESOLVED,
        "a target that could not be rendered is not pruned",
        id="its source failed",
    ),
    row(
        item(None, None, record(), known=False),
        Verb.SKIP,
        Reason.UNRESOLVED,
        "a failed read does not prove that the object is absent, so the record stays",
        id="it could not be read",
    ),
    row(
        item(WANT, MINE, record(), condition=Blocked(Reason.CONDITION_FAILED, "no such key")),
        Verb.SKIP,
        Reason.CONDITION_FAILED,
        "it is unknown whether the target is desired",
        id="its condition failed",
    ),
    row(
        item(WANT, None, record(), condition=UNREADABLE),
        Verb.SKIP,
        Reason.UNAVAILABLE,
        "an unreadable object is not treated as absent",
        id="the live object could not be read",
    ),
    row(
        item(INSTANCE_WANT, THEIRS),
        Verb.ADOPT,
        Reason.FOREIGN,
        "a v2 instance deletes all of its targets, including adopted ones",
        id="taken",
        owner=INSTANCE,
        created=True,
    ),
    row(
        item(want(write_options=WriteOptions(repair=False)), MINE, record(WANT, fields="x")),
        Verb.SKIP,
        Reason.UNCHANGED,
        "the author disabled drift repair",
        id="drifted, repair disabled",
    ),
    row(
        item(want(write_options=WriteOptions(repair=False)), THEIRS, record(WANT)),
        Verb.SKIP,
        Reason.UNCHANGED,
        "another field manager took all of Copyhold's fields, which is also drift",
        id="all fields taken, repair disabled",
    ),
    row(
        item(want(write_options=WriteOptions(repair=False)), MINE, record(WANT, payload="old")),
        Verb.APPLY,
        Reason.CHANGED,
        "a changed payload is not drift",
        id="payload changed, repair disabled",
    ),
    row(
        item(want(write_options=WriteOptions(repair=False)), None, record(WANT)),
        Verb.CREATE,
        Reason.MISSING,
        "a deleted target is recreated even without drift repair",
        id="deleted, repair disabled",
    ),
    row(
        item(want(), MINE, record(fields="x", reason=Reason.CONTROLLER_TAKEN, seen=conflict_basis(want(), MINE))),
        Verb.CONFLICT,
        Reason.CONTROLLER_TAKEN,
        "nothing has changed since the other controller was found",
        id="another controller owns it",
    ),
    row(
        item(want(), MINE, record(fields="x", reason=Reason.CONTROLLER_TAKEN, seen=conflict_basis(want(), live(version="9")))),
        Verb.APPLY,
        Reason.DRIFTED,
        "the object changed, so the other controller may have released it",
        id="another controller owned it",
    ),
    row(
        item(INSTANCE_WANT, live(ANOTHER_HOLD), managed_by=(ANOTHER_HOLD,)),
        Verb.CONFLICT,
        Reason.TAKEN_OVER,
        "an apply would take the object from the first instance",
        id="another instance came first",
        owner=INSTANCE,
    ),
    row(
        item(INSTANCE_WANT, live(ANOTHER_HOLD), record(INSTANCE_WANT), managed_by=(ANOTHER_HOLD,)),
        Verb.CONFLICT,
        Reason.TAKEN_OVER,
        "the inventory lists the object, but another instance owns it now",
        id="another instance took it over",
        owner=INSTANCE,
    ),
    row(
        item(INSTANCE_WANT, live(ANOTHER_HOLD)),
        Verb.ADOPT,
        Reason.FOREIGN,
        "a deleted instance does not count as an owner",
        id="a deleted instance owned it",
        owner=INSTANCE,
        created=True,
    ),
    row(
        item(None, live(ANOTHER_HOLD), record(INSTANCE_WANT), managed_by=(ANOTHER_HOLD,)),
        Verb.SKIP,
        Reason.REPLACED,
        "an instance does not delete an object that another instance took over",
        id="another instance took it over, and it is not desired",
        owner=INSTANCE,
    ),
    row(
        item(None, live(INSTANCE_HOLD, hold(OTHER)), record(INSTANCE_WANT), managed_by=(hold(OTHER),)),
        Verb.RELEASE,
        Reason.HELD_BY_ANOTHER,
        "another type of parent still needs the object",
        id="an instance leaves, and another type of parent stays",
        owner=INSTANCE,
    ),
    *(
        row(
            given_,
            Verb.REMOVE,
            Reason.TERMINATING,
            "a user deleted the object, and only Copyhold's finalizer blocks the deletion",
            id=f"lingering: {what}",
            owner=INSTANCE,
        )
        for what, given_ in {
            "wanted": item(INSTANCE_WANT, LINGERING, record(INSTANCE_WANT)),
            "desired, in a terminating namespace": item(INSTANCE_WANT, LINGERING, record(), namespace_terminating=True),
            "not desired": item(None, LINGERING, record()),
            "not desired, in a terminating namespace": item(None, LINGERING, record(), namespace_terminating=True),
            "not known": item(None, LINGERING, record(), known=False),
        }.items()
    ),
    row(
        item(INSTANCE_WANT, replace(LINGERING, finalizers=("example.com/keep",)), record(INSTANCE_WANT)),
        Verb.SKIP,
        Reason.TERMINATING,
        "the deletion waits for another controller",
        id="another controller's finalizer blocks it",
        owner=INSTANCE,
    ),
    row(
        item(INSTANCE_WANT, replace(LINGERING, holdings=(ANOTHER_HOLD,)), managed_by=(ANOTHER_HOLD,)),
        Verb.SKIP,
        Reason.TERMINATING,
        "the other instance must remove the finalizer",
        id="terminating, owned by another instance",
        owner=INSTANCE,
    ),
    *(
        row(item(None, there, record(INSTANCE_WANT)), verb, reason, why, id=why, owner=INSTANCE)
        for there, verb, reason, why in (
            (
                replace(live(INSTANCE_HOLD), retention=Retention.KEEP),
                Verb.ORPHAN,
                Reason.NOT_WANTED,
                "annotated to be kept",
            ),
            (
                replace(live(INSTANCE_HOLD), retention=Retention.INVALID),
                Verb.ORPHAN,
                Reason.INVALID_DELETION_POLICY,
                "an unknown policy deletes nothing",
            ),
            (
                replace(LINGERING, retention=Retention.KEEP),
                Verb.REMOVE,
                Reason.TERMINATING,
                "a deletion cannot be undone",
            ),
            (
                replace(LINGERING, finalizers=("example.com/hold",)),
                Verb.SKIP,
                Reason.DELETING,
                "an instance does not wait for another controller",
            ),
            (replace(LINGERING, finalizers=()), Verb.SKIP, Reason.TERMINATING, "an instance waits for a grace period"),
        )
    ),
]


@pytest.mark.parametrize(("given_", "verb", "reason", "more", "why", "owner"), ROWS)
def test_each_case_gives_its_verb_and_reason(
    given_: Item, verb: Verb, reason: Reason, more: dict[str, bool], why: str, owner: Owner
) -> None:
    decision = decide(given_, owner)
    assert (decision.verb, decision.reason) == (verb, reason), why
    assert {name: getattr(decision, name) for name in more} == more, why


EXAMPLES = {
    Relation.ABSENT: item(),
    Relation.CREATED: item(None, MINE, record()),
    Relation.SHARED: item(None, live(hold(), hold(OTHER)), record(), managed_by=(hold(OTHER),)),
    Relation.ADOPTED: item(None, ADOPTED, record(created=False)),
    Relation.EDITED: replace(item(None, MINE, record()), is_edited=True),
    Relation.RECLAIMED: item(None, replace(THEIRS, taken_from="x", appliers=(OWNER.manager,)), record(uid="", pending=True)),
    Relation.JOINABLE: item(None, live(hold(OTHER)), managed_by=(hold(OTHER),), proof=Proof.JOINABLE),
    Relation.TRANSFER: item(None, live(hold(OTHER)), proof=Proof.JOINABLE, **OFFER),
    Relation.TRANSFER_FROM_LOCAL: item(None, live(TENANTS), proof=Proof.JOINABLE, transfer_from=(TENANTS.manager,), **OF_TENANT),
    Relation.EXCLUDED: item(None, live(hold(OTHER)), managed_by=(hold(OTHER),), proof=Proof.EXCLUDES),
    Relation.OF_SELECTOR: item(None, live(hold(OTHER)), managed_by=(hold(OTHER),), proof=Proof.YIELDS),
    Relation.OF_LOCAL: item(None, live(TENANTS), **OF_TENANT),
    Relation.OF_OTHER: item(None, live(ADOPTER), managed_by=(ADOPTER,)),
    Relation.REPLICATED: item(None, replace(THEIRS, replications=("h",))),
    Relation.UNMANAGED: item(None, THEIRS),
}
COLUMNS = [*({"desired": want(creation=creation)} for creation in Creation), {"desired": WANT, "condition": False}, {}]


def test_the_table_has_a_row_for_each_relation_and_a_column_for_each_policy() -> None:
    assert list(TABLE) == list(Relation) == list(EXAMPLES)
    assert sorted(column_of(replace(item(), **column)) for column in COLUMNS) == sorted(Row._fields)


@pytest.mark.parametrize("relation", Relation)
def test_each_cell_of_a_row_can_be_reached(relation: Relation) -> None:
    for column in COLUMNS:
        given_ = replace(EXAMPLES[relation], **column)
        assert relation_of(given_, OWNER) is relation
        assert decide(given_, OWNER) == getattr(TABLE[relation], column_of(given_))(given_, OWNER)


@pytest.mark.parametrize("variant", Variant)
def test_the_hooks_of_each_kind_exist(variant) -> None:
    assert isinstance(wired("plan_hooks", variant), PlanHooks)
    assert isinstance(wired("exception_hooks", variant), ExceptionHooks)
    assert isinstance(wired("read_hooks", variant), ReadHooks)
    assert isinstance(wired("write_hooks", variant), WriteHooks)


def test_the_annotation_of_a_hand_over_selects_its_hooks() -> None:
    successor = Parent(GLOBAL, {"metadata": {"annotations": {SUCCEEDS: "prefix"}}})
    assert isinstance(read_hooks_of(successor), HandOverReads)


def test_every_verb_has_an_action() -> None:
    assert set(ACTIONS) == set(Verb)


def test_every_verb_is_produced_by_a_case() -> None:
    assert {case.values[1] for case in ROWS} == set(Verb)


def test_conflict_message_names_one_remedy() -> None:
    message = decide(item(WANT, THEIRS), OWNER).message
    remedy = "set policy.creation: Merge to adopt it, and policy.force: true to overwrite its values"
    assert message == "the object exists and is not managed by this parent: " + remedy


def test_a_waiting_conflict_keeps_its_message() -> None:
    taken = record(
        WANT,
        fields="x",
        reason=Reason.FIELD_TAKEN,
        seen=conflict_basis(WANT, MINE),
        message=".data.a is owned by field manager 'kubectl'",
    )
    assert decide(item(WANT, MINE, taken), OWNER).message == ".data.a is owned by field manager 'kubectl'"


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


@pytest.mark.parametrize(("found", "rebuilt"), [(MINE, False), (live(), True)])
def test_only_a_lost_managed_fields_entry_is_rebuilt(found: Live, rebuilt: bool) -> None:
    decision = decide(item(want(body={"data": {"a": "2"}}), found, record()), OWNER)
    assert (decision.verb, bool(decision.lost_entry_of)) == (Verb.APPLY, rebuilt)


@pytest.mark.parametrize(
    ("target", "verb"),
    [
        (want(kind="PersistentVolume", namespace=""), Verb.RELEASE),
        (want(kind="PersistentVolumeClaim"), Verb.RELEASE),
        (want(kind="Secret"), Verb.REMOVE),
    ],
)
def test_an_ended_permit_leaves_only_volumes_to_another_parent(target: Desired, verb: Verb) -> None:
    shared = item(None, live(hold(), hold(OTHER)), record(target), managed_by=(hold(OTHER),))
    assert decide(shared, replace(OWNER, temporary=True)).verb is verb
