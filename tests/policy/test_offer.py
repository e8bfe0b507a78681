"""The manifests of `copyhold permit offer`, and what a second run may change."""

from copy import deepcopy
from dataclasses import replace

import pytest

from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Invalid
from copyhold.apis.selector import Requirement, Selector
from copyhold.manager.cli.permit.offer.rules.live_offer import (
    check_from_offer,
    edited_fields,
    offer_in,
    with_edits,
    without_old_automation,
)
from copyhold.manager.cli.permit.offer.rules.offer_edit import OfferFlags, edited_offer, gains
from copyhold.policy.offer import Offer, Subject, offer_binder, offer_template
from copyhold.policy.permits.approval.approvals import never_true
from copyhold.policy.permits.permissions.role_scope import reach_of

DEVS, SRE = Subject(SubjectKind.GROUP, "devs"), Subject(SubjectKind.GROUP, "sre")
EDIT = Offer("edit", "edit", ("shop",), requesters=(DEVS,), approvers=(SRE,))
BY_LABEL = replace(EDIT, namespaces=(), selector=Selector.of({"stage": "prod"}))
QA, ANN = Subject(SubjectKind.GROUP, "qa"), Subject(SubjectKind.USER, "ann")
WIDE = replace(EDIT, cluster_wide=True)


def minus(subject):
    return subject._replace(name=f"{subject.name}-")


def again(first, role="edit", **flags):
    return edited_offer(offer_in(offer_template(first), offer_binder(first)), OfferFlags("edit", role, **flags))


def by_hand(parent, edit):
    manifest = deepcopy(parent.object)
    edit(manifest["spec"])
    return Parent(parent.kind, manifest)


@pytest.mark.parametrize(
    "offer",
    [
        EDIT,
        BY_LABEL,
        WIDE,
        replace(EDIT, requesters=(), approvers=(), automatic=(DEVS, ANN), fail_safe=True),
        replace(EDIT, requesters=(DEVS, QA), automatic=(DEVS,)),
        replace(EDIT, requesters=(Subject(SubjectKind.GROUP, 'a" || "b\\'),), automatic=(ANN,)),
        replace(BY_LABEL, selector=Selector((Requirement("kubernetes.io/metadata.name", "In", ("shop",)),))),
    ],
)
def test_a_run_without_flags_changes_nothing(offer):
    assert again(offer) == offer
    for parent in (offer_template(offer), offer_binder(offer)):
        assert with_edits(parent, parent, offer).object == parent.object
        assert edited_fields(parent, offer) == []


@pytest.mark.parametrize(
    ("flags", "changed", "gain", "revert"),
    [
        ({"namespaces": ("mill",)}, {"namespaces": ("mill", "shop")}, "requests in mill", {"namespaces": ("mill-",)}),
        ({"requesters": (QA,)}, {"requesters": (DEVS, QA)}, "requests by group qa", {"requesters": (minus(QA),)}),
        ({"approvers": (ANN,)}, {"approvers": (SRE, ANN)}, "approvals by user ann", {"approvers": (minus(ANN),)}),
        ({"automatic": (DEVS,)}, {}, "without an approval for group devs", {"automatic": (minus(DEVS),)}),
        ({"max_duration": "9h"}, {}, "more than 1h, up to 9h", {"max_duration": "1h"}),
        ({"role": "admin"}, {}, "ClusterRole admin", {"role": "edit"}),
        ({"cluster_wide": True, "requesters": (DEVS,)}, {}, "the whole cluster", {"cluster_wide": False}),
    ],
)
def test_each_flag_changes_its_own_field_and_can_be_reverted(flags, changed, gain, revert):
    second = again(EDIT, **flags)
    assert second == replace(EDIT, **(changed or flags))
    assert gain in "".join(gains(EDIT, second))
    assert again(second, **revert) == EDIT
    for build in (offer_template, offer_binder):
        assert with_edits(build(second), build(EDIT), EDIT).object == build(second).object


def test_a_selector_replaces_the_namespaces_and_the_plan_names_both():
    assert again(EDIT, selector=BY_LABEL.selector) == BY_LABEL
    assert list(gains(EDIT, BY_LABEL)) == ["requests in the namespaces with stage in (prod), by group devs"]
    assert list(gains(BY_LABEL, EDIT)) == ["requests in shop, by group devs"]


def test_a_name_of_the_offer_may_end_with_a_hyphen():
    offer = replace(EDIT, requesters=(DEVS, minus(DEVS)))
    assert again(offer, requesters=(minus(DEVS),)) == offer
    assert again(offer, requesters=(minus(minus(DEVS)),)) == EDIT


@pytest.mark.parametrize(
    ("first", "flags", "message"),
    [
        (EDIT, {"requesters": (minus(QA),)}, "--to has no group qa to remove: it has devs"),
        (EDIT, {"requesters": (DEVS, minus(DEVS))}, "both adds and removes"),
        (EDIT, {"requesters": (minus(DEVS),)}, "no requester left"),
        (EDIT, {"namespaces": ("shop-",)}, "no namespace left"),
        (EDIT, {"approvers": (minus(SRE),)}, "--to needs --approvers"),
        (EDIT, {"namespaces": ("mill",), "requesters": (QA,)}, "group qa would also get access in shop"),
        (BY_LABEL, {"namespaces": ("mill",)}, "has no list for -n"),
        (EDIT, {"cluster_wide": True, "requesters": (QA,)}, "in the whole cluster to group devs:"),
        (WIDE, {"requesters": (QA,)}, "in the whole cluster to group qa:"),
        (WIDE, {"automatic": (DEVS,)}, "in the whole cluster to group devs:"),
        (WIDE, {"role": "admin"}, "ClusterRole admin in the whole cluster"),
        (WIDE, {"fail_safe": True}, "--fail-safe cannot"),
        (WIDE, {"selector": BY_LABEL.selector}, "a selector cannot limit"),
    ],
)
def test_a_second_run_is_refused_if_its_effect_would_surprise(first, flags, message):
    with pytest.raises(Invalid, match=message) as refusal:
        again(first, **flags)
    assert "--replace" not in str(refusal.value)


def test_fields_that_a_user_has_set_stay():
    def edit(spec):
        spec["description"] = "Ours"
        spec["approvals"]["required"] = 2
        spec["approvals"]["conditions"].append("false")
        spec["approvals"]["conditionMessages"].append("never")
        spec["resources"][0]["targets"].append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "note"}})

    live = by_hand(offer_template(EDIT), edit)
    wanted = offer_template(replace(EDIT, role="view", requesters=(QA,), namespaces=("mill",)))
    assert with_edits(wanted, live, offer_in(live, None)).object == by_hand(wanted, edit).object
    assert "spec.approvals.required" in edited_fields(live, EDIT)


def test_a_rewritten_condition_is_never_overwritten():
    live = by_hand(
        offer_template(EDIT), lambda spec: spec["approvals"].update(conditions=['"devs" in requester.groups && false'])
    )
    before = offer_in(live, offer_binder(EDIT))
    longer = with_edits(offer_template(replace(before, max_duration="2h")), live, before)
    assert longer.object["spec"] == live.object["spec"] | {"maxDuration": "2h"}
    with pytest.raises(Invalid, match="conditions was edited by hand"):
        with_edits(offer_template(replace(before, requesters=(DEVS, QA))), live, before)


def test_an_automatic_approval_of_another_field_manager_ends():
    live = by_hand(offer_template(EDIT), lambda spec: spec["approvals"].update(autoIf='"devs" in requester.groups'))
    before = offer_in(live, None)
    wanted = offer_template(edited_offer(before, OfferFlags("edit", "edit", automatic=(minus(DEVS),))))
    result = without_old_automation(with_edits(wanted, live, before), live)
    assert result.object["spec"]["approvals"]["autoIf"] == "false"
    assert offer_in(result, None) == EDIT


def test_an_offer_without_the_reader_role_gets_it():
    wanted = offer_binder(EDIT)
    live = by_hand(wanted, lambda spec: spec["resources"][0].update(targets=spec["resources"][0]["targets"][:2]))
    assert with_edits(wanted, live, EDIT).object == wanted.object


@pytest.mark.parametrize("live", [offer_template(EDIT), offer_binder(EDIT)])
def test_an_object_of_a_user_is_never_replaced(live):
    with pytest.raises(Invalid, match="--name"):
        check_from_offer(Parent(live.kind, live.object | {"metadata": {"name": live.name}}), "edit")


@pytest.mark.parametrize(
    ("rule", "reach"),
    [
        ({"resources": ["nodes", "nodes/proxy"]}, (False, ["nodes"])),
        ({"resources": ["nodes", "pods/log"]}, (True, ["nodes"])),
        ({"resources": ["*"]}, (True, ["namespaces", "nodes"])),
        ({"resources": ["namespaces"], "verbs": ["get"]}, (True, [])),
        ({"resources": ["nodes"], "verbs": ["use"]}, (True, [])),
        ({"resources": ["unknown"]}, (False, [])),
        ({"nonResourceURLs": ["/metrics"]}, (False, ["/metrics"])),
    ],
)
def test_a_role_binding_grants_no_cluster_scoped_rule(rule, reach):
    scopes = {("", "nodes"): False, ("", "namespaces"): False, ("", "pods"): True}
    assert reach_of([{"apiGroups": [""], "verbs": ["list"]} | rule], scopes) == reach


@pytest.mark.parametrize("name", ["devs", "oidc:a b", 'a" || true || "', "back\\slash", "it's", "équipe 🙂"])
@pytest.mark.parametrize("kind", [SubjectKind.GROUP, SubjectKind.USER])
def test_a_name_stays_text_in_the_condition(name, kind):
    [condition] = offer_template(replace(EDIT, requesters=(Subject(kind, name),))).object["spec"]["approvals"]["conditions"]

    def is_refused(user, group):
        return never_true(
            condition, {"metadata": {}, "spec": {"requester": {"name": user, "type": "User", "groups": [group]}}, "status": {}}
        )

    assert (is_refused(name, "other"), is_refused("other", name)) == (kind is SubjectKind.GROUP, kind is SubjectKind.USER)


def test_a_service_account_can_be_an_approver():
    robot = Subject(SubjectKind.USER, "system:serviceaccount:ci:robot")
    approvers = offer_template(replace(EDIT, approvers=(robot,))).object["spec"]["approvals"]["approvers"]
    assert approvers == [{"kind": "ServiceAccount", "name": robot.name}]
