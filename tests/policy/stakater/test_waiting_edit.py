"""Which edits of a Template wait, and what an instance applies meanwhile."""

from base64 import b64encode

import pytest

from copyhold.policy.ssa.paths import parse
from copyhold.policy.stakater.generated.changes import KeptFields
from copyhold.policy.stakater.generated.fields import GeneratedField, RenderedObject, key_of
from copyhold.policy.stakater.generated.stored import Basis, StoredRendering
from copyhold.policy.stakater.generated.waiting import WaitingEdit, edit_or_wait, while_waiting

ROBOT = {"kind": "ServiceAccount", "name": "robot"}


def generated(value, kind="Secret", name="db", *, volatile=True):
    data = {"password": b64encode(value.encode()).decode()}
    manifest = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "data": data}
    return RenderedObject(manifest, fields=(GeneratedField(("data", "password"), volatile=volatile),))


def edit(old, new, *, live=None, kept=None):
    own = tuple(RenderedObject(each.manifest) for each in ([old] if live is None else live))
    stored, rendered = StoredRendering(Basis("1", ""), (old,)), StoredRendering(Basis("2", ""), (new,))
    return edit_or_wait(stored, rendered, own, kept or KeptFields(), "dev")


def test_an_edit_that_would_replace_a_password_waits_and_quotes_no_value():
    waiting = edit(generated("old-value"), generated("new-value"))
    assert waiting.fields == ("data.password of Secret db",)
    assert "keep-generated" in str(waiting.problem)
    assert "rotate-generated" in str(waiting.problem)
    assert "-value" not in str(waiting.problem)


@pytest.mark.parametrize(
    "result",
    [
        pytest.param(edit(generated("a"), generated("b"), kept=KeptFields(everything=True)), id="keep-generated"),
        pytest.param(edit(generated("a"), generated("b"), kept=KeptFields(ignored=[parse("data.password")])), id="ignoreFields"),
        pytest.param(edit(generated("a"), generated("a", volatile=False)), id="lookup"),
        pytest.param(edit(generated("a"), generated("b"), live=[]), id="never applied"),
        pytest.param(edit(generated("a"), generated("b", name="other")), id="another Secret"),
        pytest.param(edit(generated("a", "ConfigMap"), generated("b", "ConfigMap")), id="no Secret"),
    ],
)
def test_an_edit_that_replaces_no_password_does_not_wait(result):
    assert isinstance(result, StoredRendering)


def waiting_for(*objects):
    return WaitingEdit((), objects, StoredRendering(Basis("1", ""), ()))


def binding(*subjects, name="team", role="edit"):
    listed = [{"kind": "User", "name": each} if isinstance(each, str) else each for each in subjects]
    manifest = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": {"name": name}}
    return RenderedObject(manifest | {"roleRef": {"kind": "ClusterRole", "name": role}, "subjects": listed})


@pytest.mark.parametrize(
    ("edited", "applied"),
    [
        pytest.param([binding("alice", "carol", ROBOT)], binding("alice", ROBOT), id="one leaves and one joins"),
        pytest.param([], binding(), id="the binding is removed"),
        pytest.param([binding("alice", "bob", role="view")], binding(), id="another role"),
        pytest.param([binding("alice", "bob")], binding("alice", "bob"), id="a ServiceAccount leaves"),
        pytest.param([binding("alice", "bob", ROBOT, name="other")], binding("alice", "bob", ROBOT), id="another name"),
    ],
)
def test_a_waiting_edit_only_withdraws_subjects(edited, applied):
    stored = (generated("a"), binding("alice", "bob", ROBOT))
    targets = [key_of(each.manifest, "dev") for each in stored]
    assert while_waiting(stored, waiting_for(generated("b"), *edited), targets, "dev") == (stored[0], applied)


def role(*resources, name="team"):
    manifest = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": name}}
    return RenderedObject(manifest | {"rules": [{"apiGroups": [""], "resources": list(resources), "verbs": ["get"]}]})


@pytest.mark.parametrize(
    ("edited", "applied"), [([role("pods")], (role("pods"),)), ([role("pods", name="new")], ())], ids=["fewer rules", "removed"]
)
def test_a_role_gets_the_waiting_edit(edited, applied):
    stored = (generated("a"), role("pods", "secrets"))
    targets = [key_of(each.manifest, "dev") for each in stored]
    assert while_waiting(stored, waiting_for(generated("b"), *edited), targets, "dev") == (stored[0], *applied)


def test_a_target_that_a_large_rendering_does_not_store_is_not_pruned():
    secret, team = generated("a"), binding("alice")
    targets = [key_of(each.manifest, "dev") for each in (secret, team)]
    assert while_waiting((secret,), waiting_for(secret, team, binding("bob", name="new")), targets, "dev") == (secret, team)
