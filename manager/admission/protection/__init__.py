"""The admission policy `copyhold-protection`: the list of its rules, and the requests to which they apply.

An object is *protected* if it has the label `copyhold.dev/protected` and an annotation `target.copyhold.dev/<uid>` with its own
kind and name. Metadata that another controller copies (from a Service to its EndpointSlices) names a different object.
The annotations of a permit mean nothing without its label, because `kubectl rollout undo` brings them back after its end.

A parent *binds* everyone but its own ServiceAccount. A *local* parent is one that a tenant can write, and does not bind a user
who may delete `records.copyhold.dev`. All other parents belong to the *platform*.

Each rule has its CEL and its exceptions in the module that the list names, with the variables that only it needs. `shared.py` and
`fields.py` have the variables of several rules, and `messages.py` has those of the messages.
`tests/manager/admission/protection_rows.py` lists requests that each rule must allow and refuse.

The API server can preselect objects only by label, so Copyhold's metadata can be forged on an object without the label. It has no
effect there, and a parent cannot adopt the object while it has the label of that parent too.
One gap remains: a Pod eviction is not a DELETE. The controller recreates the Pod.
"""

from collections.abc import Sequence

from copyhold.apis.meta import PARENT_EXTRA, PROTECTED, TARGET_PREFIX
from copyhold.manager.admission.policies import (
    IS_MANAGER,
    IS_RESTRICTED,
    NOT_A_PERMIT,
    NOT_SYSTEM,
    AdmissionPolicy,
    ResourceRule,
    labelled,
)
from copyhold.manager.admission.protection import (
    edits,
    fields,
    forgery,
    freezing,
    messages,
    owners,
    precedence,
    shared,
    subresources,
)
from copyhold.manager.admission.protection.rule import Rule, cel

NAME = "copyhold-protection"

RULES = (
    Rule(
        "forged-protection",
        "Refuses a request that makes an object protected, unless it comes from the controller or is an administrator's restore.",
        forgery.FORGED_PROTECTION,
    ),
    Rule(
        "forged-parent",
        "Refuses to let the controller protect an object that already has the target annotation of another parent.",
        forgery.FORGED_PARENT,
    ),
    Rule(
        "edit",
        "Refuses a bound user's change or deletion of a protected object, and any user's forgery of its parents' metadata.",
        edits.EDIT,
    ),
    Rule(
        "subresource",
        "Refuses a bound user's change of Copyhold's labels, annotations or managedFields entries through a subresource.",
        subresources.SUBRESOURCE,
    ),
    Rule(
        "precedence",
        "Refuses to let a local parent change or delete the platform's protected fields, or join a wholly protected object.",
        precedence.PRECEDENCE,
    ),
    Rule(
        "new-owner",
        "Refuses a new owner reference on a protected object, because the garbage collector could then delete the object.",
        owners.NEW_OWNER,
    ),
    Rule(
        "freeze",
        "Refuses an update that makes a protected object immutable, or so large that its parent could not update it.",
        freezing.FREEZE,
    ),
)
"""A request must pass every rule, and gets the message of the first one that refuses it.

No rule refuses a request of a system component, in a terminating namespace, or for a ResourcePermit.
"""

_NEEDS_CHECK = cel(f"""
    !{IS_MANAGER}
    // The controller adopts an object.
    || (request.operation == 'UPDATE' && !{labelled("oldObject")})
    // The controller writes for a local parent, and another parent protects the object.
    || (
        {IS_RESTRICTED} && oldObject != null && oldObject.metadata.?annotations.orValue({{}}).exists(k,
            k.startsWith('{TARGET_PREFIX}') && k != '{TARGET_PREFIX}' + request.userInfo.extra['{PARENT_EXTRA}'][0]
        )
    )
""")
"""This exempts the controller's applies before any variable is computed. Adoptions and shared objects are rare."""


def protection(controller_namespaces: Sequence[str] = ()) -> AdmissionPolicy:
    """The policy for all kinds. Every process writes it, so all need the same `Preset.controller_namespaces`."""
    of_rules = {name: expression for rule in RULES for name, expression in rule.check.variables.items()}
    return AdmissionPolicy(
        name=NAME,
        label=PROTECTED,
        rules=(
            ResourceRule(("*",), ("*",), ("CREATE", "UPDATE", "DELETE")),
            # Many kinds accept metadata changes through `status`, which could remove Copyhold's labels and annotations.
            ResourceRule(("*",), ("*/*",), ("UPDATE",)),
        ),
        conditions={"not-the-manager": _NEEDS_CHECK, "not-a-system-component": NOT_SYSTEM, "not-a-permit": NOT_A_PERMIT},
        # A variable can use only the variables before it.
        variables=shared.VARIABLES | fields.VARIABLES | of_rules | edits.for_preset(controller_namespaces) | messages.VARIABLES,
        validations=tuple(rule.check.validation() for rule in RULES),
    )
