"""For each rule of the protection policy, requests that it must allow and requests that it must refuse.

An allowed request passes all rules. A refused request fails only the rule that lists it, and its row quotes the message.
"""

from dataclasses import replace

from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    ACTIVE_UNTIL_PREFIX,
    FAIL_SAFE_PREFIX,
    GROUP,
    LISTS_PREFIX,
    LOCAL_PREFIX,
    ORIGIN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    TARGET_PREFIX,
)
from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from copyhold.policy.kube.velero import FIELD_MANAGER, RESTORE_LABEL
from copyhold.policy.ssa.entries import PATCHER
from tests.manager.admission.protection_requests import (
    ADMINISTRATOR,
    DELETER,
    FOR_GLOBAL,
    FOR_LOCAL,
    IMPERSONATOR,
    NOW,
    PLATFORM_CONTROLLER,
    PLATFORM_SPACE,
    SCHEDULER,
    TERMINATING,
    USER,
    account,
    create,
    delete,
    edited,
    entry,
    plain,
    protected,
    update,
    with_data,
)

PLAIN = plain()
WHOLE = protected(PLAIN)
FIELDS = protected(PLAIN, protection="Fields")
LOCAL = protected(PLAIN, "local")
LOCAL_FIELDS = protected(PLAIN, "local", "Fields")
SHARED = protected(WHOLE, "local")
SHARED_FIELDS = protected(FIELDS, "local")
ENDING = protected(plain(namespace=TERMINATING))
NAMESPACE = protected(plain("Namespace"))
ADOPTED_NAMESPACE = protected(plain("Namespace"), word="adopted")
BLANK_TLS = protected(plain("Secret") | {"type": "kubernetes.io/tls", "data": {"tls.crt": "", "tls.key": ""}})
MERGED = edited(FIELDS, annotations={LISTS_PREFIX + "global": '{".data.a":[]}'})
FORGED = edited(PLAIN, annotations={TARGET_PREFIX + "other": "ConfigMap./x"})

ENDS = {ACTIVE_UNTIL_PREFIX + "permit": NOW}
PERMIT = edited(protected(PLAIN, "permit"), annotations=ENDS)
LOCAL_PERMIT = edited(PERMIT, annotations={LOCAL_PREFIX + "permit": "true"})
UNWATCHED_PERMIT = edited(protected(plain("Endpoints"), "permit"), annotations=ENDS)
OF_PERMIT = PERMIT["metadata"]["annotations"]
ROLLED_BACK = edited(FIELDS, annotations=OF_PERMIT)
TIMER = protected(plain("Job", "batch", FAIL_SAFE_PREFIX + "permit"), "permit")

OWNER = {"apiVersion": "v1", "kind": "Secret", "name": "owner", "uid": "1"}
OWNED = edited(WHOLE, ownerReferences=[OWNER])
TIMED = edited(PERMIT, ownerReferences=[OWNER | {"name": FAIL_SAFE_PREFIX + "permit"}])

RESTORE = {RESTORE_LABEL: "monday"}
VELERO = [{"manager": FIELD_MANAGER}]
WAIT = ["example.com/wait"]
UNLOCK = {PROTECTED: None}
DISGUISE = {ORIGIN_PREFIX + "local": None}
NO_ACCOUNT = {ACCOUNT_PREFIX + "global": None}
IMMUTABLE = {"immutable": True}
KIB = "x" * 1024
FULL = with_data(FIELDS, b=600 * KIB)

ALLOWED: dict[str, dict[str, AdmissionRequest]] = {
    "forged-protection": {
        "the controller creates a target": create(FOR_GLOBAL, WHOLE),
        "a copy of the metadata names another object": create(USER, edited(WHOLE, name="copy")),
        "an administrator restores a target": create(ADMINISTRATOR, WHOLE),
        "a restore merges a target into an object": update(ADMINISTRATOR, PLAIN, WHOLE),
        "Velero restores the target of a permit": create(ADMINISTRATOR, edited(PERMIT, managedFields=VELERO)),
        "the namespace is terminating": create(USER, ENDING),
    },
    "forged-parent": {
        "the controller adopts an object": update(FOR_GLOBAL, PLAIN, WHOLE),
        "a second parent joins a protected object": update(FOR_GLOBAL, LOCAL, protected(LOCAL)),
        "a dry run meets a parent without its label": replace(update(FOR_GLOBAL, FORGED, protected(FORGED)), dry_run=True),
    },
    "edit": {
        "the controller changes a value": update(FOR_GLOBAL, WHOLE, with_data(WHOLE, a="2")),
        "the parent's ServiceAccount deletes": delete(account("global"), WHOLE),
        "a system component deletes": delete(SCHEDULER, WHOLE),
        "the namespace is terminating": delete(USER, ENDING),
        "the object is a ResourcePermit": delete(USER, protected(plain("ResourcePermit", GROUP))),
        "the object is terminating": delete(USER, edited(WHOLE, deletionTimestamp=NOW)),
        "a user deletes an adopted Namespace": delete(USER, ADOPTED_NAMESPACE),
        "a user labels an adopted Namespace": update(USER, ADOPTED_NAMESPACE, edited(ADOPTED_NAMESPACE, labels={"b": "1"})),
        "a preset's controller labels a Namespace": update(PLATFORM_CONTROLLER, NAMESPACE, edited(NAMESPACE, labels={"b": "1"})),
        "a user adds a finalizer": update(USER, WHOLE, edited(WHOLE, finalizers=WAIT)),
        "a user adds a key beside protected fields": update(USER, FIELDS, with_data(FIELDS, b="1")),
        "a user brings back the annotations of an ended permit": update(USER, FIELDS, ROLLED_BACK),
        "a user removes the annotations of an ended permit": update(USER, ROLLED_BACK, FIELDS),
        "an ended permit protects nothing": update(USER, ROLLED_BACK, with_data(ROLLED_BACK, b="1")),
        "a restore overwrites an ended permit's target": update(
            ADMINISTRATOR, ROLLED_BACK, edited(with_data(ROLLED_BACK, a="2"), labels=RESTORE)
        ),
        "a user changes a merged list": update(USER, MERGED, with_data(MERGED, a="2")),
        "a user fills a placeholder": update(USER, BLANK_TLS, with_data(BLANK_TLS, **{"tls.crt": "AA=="})),
        "a restore writes managedFields": update(ADMINISTRATOR, edited(WHOLE, managedFields=VELERO), WHOLE),
        "a restore overwrites a target": update(ADMINISTRATOR, WHOLE, edited(with_data(WHOLE, a="2"), labels=RESTORE)),
        "a restore labels the target of a permit": update(ADMINISTRATOR, PERMIT, edited(PERMIT, labels=RESTORE)),
        "an administrator deletes a permit's restored target": delete(ADMINISTRATOR, edited(PERMIT, labels=RESTORE)),
        "an administrator deletes a local parent's target": delete(ADMINISTRATOR, LOCAL),
        "an administrator deletes a local permit's target": delete(ADMINISTRATOR, LOCAL_PERMIT),
        "an administrator extends a shared target": update(ADMINISTRATOR, SHARED_FIELDS, with_data(SHARED_FIELDS, b="1")),
        "an impersonator releases a local target": update(IMPERSONATOR, LOCAL, edited(LOCAL, labels=UNLOCK), manager=PATCHER),
    },
    "subresource": {
        "a user writes the status": update(USER, WHOLE, WHOLE | {"status": {"ready": True}}, "status"),
        "a user adds another annotation": update(USER, WHOLE, edited(WHOLE, annotations={"b": "1"}), "status"),
        "the parent's ServiceAccount unlocks": update(account("global"), WHOLE, edited(WHOLE, labels=UNLOCK), "status"),
    },
    "precedence": {
        "a local parent adds a key beside protected fields": update(FOR_LOCAL, FIELDS, with_data(SHARED_FIELDS, b="1")),
        "a local parent leaves a protected object": update(FOR_LOCAL, SHARED, WHOLE),
        "the other parent has no origin": delete(FOR_LOCAL, edited(WHOLE, annotations={ORIGIN_PREFIX + "global": None})),
        "the other parent is local": delete(FOR_LOCAL, LOCAL_PERMIT),
        "the platform changes a local parent's value": update(FOR_GLOBAL, LOCAL, with_data(LOCAL, a="2")),
    },
    "new-owner": {
        "a user removes an owner": update(USER, OWNED, WHOLE),
        "a user may delete the kind everywhere": update(DELETER, WHOLE, OWNED),
        "the parent's ServiceAccount adds an owner": update(account("global"), WHOLE, OWNED),
        "a local parent adds an owner to its own target": update(FOR_LOCAL, LOCAL, edited(LOCAL, ownerReferences=[OWNER])),
    },
    "freeze": {
        "the data stays within its limit": update(USER, FIELDS, with_data(FIELDS, b=511 * KIB)),
        "the annotations stay within their limit": update(USER, FIELDS, edited(FIELDS, annotations={"b": 127 * KIB})),
        "data beyond the limit shrinks": update(USER, FULL, with_data(FIELDS, b=599 * KIB)),
        "a restore writes much data": update(ADMINISTRATOR, FIELDS, edited(FULL, labels=RESTORE)),
        "the parent's ServiceAccount sets immutable": update(account("global"), FIELDS, FIELDS | IMMUTABLE),
        "an administrator freezes a local parent's target": update(ADMINISTRATOR, LOCAL_FIELDS, LOCAL_FIELDS | IMMUTABLE),
    },
}

_RESTORING = "restoring a backup needs the verb update"
_NEW_PERMIT = "request a new permit"
_CHANGE = "make the change in the spec of the parent"
_REMOVE = "remove the object from the spec of"
_ALLOW_FIELDS = "set policy.protection: Fields"
_ACTIVE = "while the permit is active"
_STATUS = "cannot be changed through the subresource status"
_YIELD = "cannot change what the platform protects"
_OWNERS = "leave metadata.ownerReferences unchanged"

REFUSED: dict[str, dict[str, tuple[AdmissionRequest, str]]] = {
    "forged-protection": {
        "a user creates a protected object": (create(USER, WHOLE), _RESTORING),
        "a user protects an object": (update(USER, PLAIN, WHOLE), _RESTORING),
        "the parent's ServiceAccount creates a target": (create(account("global"), WHOLE), _RESTORING),
        "an administrator creates the target of a permit": (create(ADMINISTRATOR, PERMIT), _NEW_PERMIT),
        "Velero restores a permit's target to another namespace": (
            create(ADMINISTRATOR, edited(PERMIT, managedFields=VELERO, namespace=PLATFORM_SPACE)),
            _NEW_PERMIT,
        ),
        "Velero restores a permit's target of an unwatched kind": (
            create(ADMINISTRATOR, edited(UNWATCHED_PERMIT, managedFields=VELERO)),
            _NEW_PERMIT,
        ),
    },
    "forged-parent": {
        "the controller adopts an object with a forged annotation": (
            update(FOR_GLOBAL, FORGED, protected(FORGED)),
            f"remove the annotation {TARGET_PREFIX}other",
        ),
    },
    "edit": {
        "a user labels an ended permit": (
            update(USER, ROLLED_BACK, edited(ROLLED_BACK, labels={PARENT_PREFIX + "permit": "adopted"})),
            _CHANGE,
        ),
        "a user disguises an ended permit as a parent": (
            update(USER, ROLLED_BACK, edited(ROLLED_BACK, annotations={ORIGIN_PREFIX + "permit": None})),
            _CHANGE,
        ),
        "a user disguises a parent as an ended permit": (
            update(USER, FIELDS, edited(FIELDS, annotations={ORIGIN_PREFIX + "global": OF_PERMIT[ORIGIN_PREFIX + "permit"]})),
            _CHANGE,
        ),
        "a user changes a value": (update(USER, WHOLE, with_data(WHOLE, a="2")), _CHANGE),
        "a user adds a key": (update(USER, WHOLE, with_data(WHOLE, b="1")), _ALLOW_FIELDS),
        "a user removes the label": (update(USER, FIELDS, edited(FIELDS, labels=UNLOCK)), _CHANGE),
        "a user clears managedFields": (update(USER, WHOLE, edited(WHOLE, managedFields=[])), _CHANGE),
        "a user changes a protected field": (update(USER, FIELDS, with_data(FIELDS, a="2")), _CHANGE),
        "a user applies as the parent's field manager": (
            update(USER, FIELDS, FIELDS | {"data": {"a": "2"}}, manager=entry("global")["manager"]),
            _CHANGE,
        ),
        "a user adds a key beside a placeholder": (update(USER, BLANK_TLS, with_data(BLANK_TLS, b="AA==")), _ALLOW_FIELDS),
        "a user deletes": (delete(USER, WHOLE), _REMOVE),
        "a user deletes a created Namespace": (delete(USER, NAMESPACE), _REMOVE),
        "a user deletes a local parent's target": (delete(USER, LOCAL), _REMOVE),
        "a user labels a created Namespace": (update(USER, NAMESPACE, edited(NAMESPACE, labels={"b": "1"})), _ALLOW_FIELDS),
        "a preset's controller adds a key": (update(PLATFORM_CONTROLLER, WHOLE, with_data(WHOLE, b="1")), _ALLOW_FIELDS),
        "an administrator deletes the platform's target": (delete(ADMINISTRATOR, WHOLE), _REMOVE),
        "an administrator deletes the target of a permit": (delete(ADMINISTRATOR, PERMIT), _ACTIVE),
        "the ServiceAccount of one of two parents deletes": (delete(account("local"), SHARED), f"{_REMOVE} each parent"),
        "a ServiceAccount disguises its local parent": (
            update(account("local"), LOCAL, edited(LOCAL, annotations=DISGUISE)),
            _CHANGE,
        ),
        "a user imitates a restore": (update(USER, WHOLE, edited(with_data(WHOLE, a="2"), labels=RESTORE)), _RESTORING),
        "a user restores managedFields": (update(USER, edited(WHOLE, managedFields=VELERO), WHOLE), _CHANGE),
        "a restore overwrites the target of a permit": (
            update(ADMINISTRATOR, PERMIT, edited(with_data(PERMIT, a="2"), labels=RESTORE)),
            _ACTIVE,
        ),
        "a user deletes a permit's restored target": (delete(USER, edited(PERMIT, labels=RESTORE)), "can delete it"),
        "a user releases a local target": (update(USER, LOCAL, edited(LOCAL, labels=UNLOCK), manager=PATCHER), _CHANGE),
        "an impersonator unlocks with kubectl": (update(IMPERSONATOR, LOCAL, edited(LOCAL, labels=UNLOCK)), _CHANGE),
        "an impersonator releases the platform's target": (
            update(IMPERSONATOR, WHOLE, edited(WHOLE, labels=UNLOCK), manager=PATCHER),
            _CHANGE,
        ),
        "a user removes the failSafe from the owners": (update(USER, TIMED, PERMIT), _ACTIVE),
        "a user adds a finalizer to a target with a failSafe": (update(USER, TIMED, edited(TIMED, finalizers=WAIT)), _ACTIVE),
        "a user writes the status of a failSafe": (update(USER, TIMER, TIMER | {"status": {"active": 1}}, "status"), _ACTIVE),
    },
    "subresource": {
        "a user removes the label": (update(USER, WHOLE, edited(WHOLE, labels=UNLOCK), "status"), _STATUS),
        "a user removes an annotation": (update(USER, WHOLE, edited(WHOLE, annotations=NO_ACCOUNT), "status"), _STATUS),
        "a user clears managedFields": (update(USER, WHOLE, edited(WHOLE, managedFields=[]), "status"), _STATUS),
    },
    "precedence": {
        "a local parent changes a protected field": (update(FOR_LOCAL, FIELDS, with_data(FIELDS, a="2")), _YIELD),
        "a local parent joins a protected object": (update(FOR_LOCAL, WHOLE, SHARED), _YIELD),
        "a local parent deletes a shared object": (delete(FOR_LOCAL, SHARED_FIELDS), _YIELD),
    },
    "new-owner": {
        "a user adds an owner": (update(USER, WHOLE, OWNED), "ask for the verb delete on configmaps"),
        "a user redirects an owner": (update(USER, OWNED, edited(WHOLE, ownerReferences=[OWNER | {"uid": "2"}])), _OWNERS),
        "a local parent adds an owner": (update(FOR_LOCAL, FIELDS, edited(FIELDS, ownerReferences=[OWNER])), _OWNERS),
    },
    "freeze": {
        "a user sets immutable": (update(USER, FIELDS, FIELDS | IMMUTABLE), "leave the field immutable unset"),
        "a local parent sets immutable": (update(FOR_LOCAL, FIELDS, FIELDS | IMMUTABLE), "leave the field immutable unset"),
        "a user fills the data": (update(USER, FIELDS, with_data(FIELDS, b=512 * KIB)), "data within 512 KiB"),
        "a user fills the annotations": (
            update(USER, FIELDS, edited(FIELDS, annotations={"b": 128 * KIB})),
            "annotations within 128 KiB",
        ),
        "a user imitates a restore of much data": (update(USER, FIELDS, edited(FULL, labels=RESTORE)), "data within 512 KiB"),
        "an administrator fills the platform's target": (update(ADMINISTRATOR, FIELDS, FULL), "data within 512 KiB"),
    },
}
