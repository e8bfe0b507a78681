"""Histories in which data, access or a wait is at stake. Each runs as it is, and the generator adds random steps to it."""

PLOTS = {
    # Data.
    "a Namespace contains an Orphan claim": "add p box 1 disposable + add p claim 1 orphan; delete p",
    "a Namespace contains an orphaned claim": "add p box 1 disposable + add p claim 1 orphan; drop p claim; drop p box",
    "a Namespace contains a claim of another parent": "add p box 1 disposable + add q claim 1 default; delete p",
    "a Namespace contains a claim of each namespace": "add p box 1 disposable + add a claim 1 orphan; drop p box",
    "a Namespace contains an unconfirmed claim": "add p box 1 disposable + add p claim 1 confirm; delete p",
    "the label of a namespace arrives late": (
        "add a claim 1 disposable + label n2 green + label n3 green; lag namespaces 5 + label n1 green + select a green"
    ),
    "the label of a Tenant arrives late": (
        "leave n3 + leave n4 + add a claim 1 disposable; lag tenants 5 + label tenant green + tenants a green"
    ),
    "a change to Orphan arrives late": "add a claim 1 disposable; lag globals 5 + policy a claim orphan + leave n2",
    "a source is missing briefly": "add p box 1 sourced,disposable; vanish source + pass 6 + appear source; vanish source",
    "a Tenant is missing briefly": "leave n3 + leave n4 + add a claim 1 disposable; vanish tenant + pass 6 + appear tenant",
    "the name of a claim has a typo": "add a claim 1 disposable + add a config 1 default; rename a claim claim2",
    "each deletion needs a confirmation": "add a config 1 confirm; leave n2; confirm a; delete a",
    "a deleted parent leaves its data": "add a claim 1 confirm + add a team ann confirm; delete a",
    "data needs a confirmation by default": "add a claim 1 default; leave n2; confirm a; delete a",
    "a cordoned group stops being disposable": "add a claim 1 disposable; cordon a + policy a claim default; delete a",
    "a Namespace contains data that was left": "add p box 1 disposable + add q claim 1 confirm; delete q; drop p box",
    "a template with a claim fails": "add a claim 1 wait; policy a claim broken; leave n2",
    # Access.
    "a binding is removed with a bad image": "add a team ann default + add a app 1 default; drop a team + set a app bad",
    "a binding is removed during an outage": (
        "add a team ann default + add a config 1 default; outage n2 on + drop a team + set a config 2"
    ),
    "the next parent of a binding is cordoned": (
        "add a team ann default + add a config 1 default; add b team bob default + cordon b + drop a team"
    ),
    "a person leaves while a dependency fails": (
        "add a team ann,ops default + add b claim 1 wait; depend a b + set a team ann; drop a team"
    ),
    "a person leaves a binding that is refused": "add a team ann,bob default; set a team ann,refused",
    "a binding has a person and a ServiceAccount": (
        "add a team ann,robot default + add a app 1 default; drop a team + set a app bad"
    ),
    "a finalizer keeps a binding": "add a team ann default; pin n2 team + leave n2",
    "the replacement of a binding is refused": "add a team ann,bob default; rename a team team2 + set a team2 ann,refused",
    "a binding becomes Immediate during a halt": (
        "add a team ann default + add a config 1 default;"
        "rollout a on + set a team none + set a config refused + pass 6 + policy a team immediate"
    ),
    "a binding gets another role": "add a team ann default; role a team edit; pin n2 team + role a team view",
    "the Tenant is deleted while a dependency fails": "add c team ann default; depend c b; vanish tenant",
    "a finalizer keeps a binding in a deleted namespace": "add a team ann default; pin n2 team + destroy n2",
    "another role waits": "add a team ann confirm; cordon a + role a team edit; depend a b + uncordon a",
    "the bindings of two leavers exceed the budget": (
        "add a team ann default + add a team2 bob default + add a config 1 default; drop a team + drop a team2"
    ),
    "a person leaves while the budget blocks a wrong selector": (
        "add a team ann default + add a config 1 default; select a green; drop a team; select a blue"
    ),
    "a person leaves in waves": "add a team ann,bob default; rollout a on + set a team ann",
    "a person leaves a cordoned parent": "add c team ann,bob default; cordon c + set c team ann",
    "a person leaves a parent that cannot render": "add a team ann,bob default; policy a team broken + set a team ann",
    "a person leaves in waves while a dependency fails": "add a team ann,bob default; rollout a on + depend a b + set a team ann",
    "a binding is removed beside a broken Orphan group": (
        "add a team ann default + add a config 1 default; drop a team + policy a config orphan,broken"
    ),
    "two parents drop a person and disagree": (
        "add a team ann,bob default + add b team ann,bob default; set a team ann + set b team ann,ops"
    ),
    "the other parent of a kept binding leaves": (
        "add a team ann default + add b team ann default; cordon a + drop a team + delete b"
    ),
    "the other parent of a binding never named the person": (
        "add a team ann default + add b team robot default; rollout a on + drop a team + confirm a"
    ),
    "a cordoned TenantResource loses its Tenant": "add c team ann default; cordon c; leave n1",
    # Waits.
    "a deleted parent waits for a finalizer": "add a claim 1 disposable; pin n2 claim + delete a; unpin",
    "no watch reports the end of a finalizer": "add a unwatched 1 default; pin n2 unwatched + delete a + pass 6 + unpin",
    "a deleted parent waits for another parent": "add a config 1 default; add b config 1 default + cordon b + delete a",
    "the next parent of a TenantResource is cordoned": "add c config 1 default; add b config 1 default + cordon b + destroy n1",
    "the namespace of unconfirmed targets is deleted": "add c claim 1 confirm + add c team ann confirm; destroy n1",
    "a mounted copy is renamed": "add a secret 1 immediate + add a app 1 default; rollout a on + rename a secret secret2",
    "a renamed copy stops being Immediate": (
        "add a secret 1 immediate + add a app 1 default; rollout a on + rename a secret secret2 + policy a secret2 default"
    ),
    "a renamed copy becomes Immediate": (
        "add a secret 1 default + add a app 1 default; rollout a on + rename a secret secret2 + policy a secret2 immediate"
    ),
    "a namespace leaves during a confirmed wave": (
        "add a config 1 default + add a config2 1 default + add a config3 1 default; drop a config3;"
        "rollout a on + drop a config2 + confirm a + leave n4 + confirm a"
    ),
    "a second removal follows a confirmed one in a restarted rollout": (
        "add a config 1 default + add a config2 1 default + add a claim 1 disposable; rollout a on + drop a config;"
        "drop a config2 + confirm a + rename a claim claim2"
    ),
}
