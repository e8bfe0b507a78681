"""The objects that no permit may create, and the allowed namespaces of all others."""

import pytest

from copyhold.apis.intent import Group, Identity
from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.permits.snapshot.kinds import kinds_of
from copyhold.manager.permits.snapshot.placement import check_allowed, check_local, check_secrecy
from copyhold.manager.permits.snapshot.sources import GroupContext, mask_secrets
from copyhold.manager.render.documents import Document
from copyhold.policy.account import Accounts

RUNNER = Identity("solar", "runner")
ACCOUNTS = Accounts(manager_namespace="copyhold-system")
OF_NO_KIND = Invalid(Reason.RENDER_FAILED, "no")


@pytest.mark.parametrize(
    "ref",
    [
        pytest.param(Ref("copyhold.dev", "v1alpha1", "Tenant", "", "solar"), id="a Copyhold kind"),
        pytest.param(Ref("records.copyhold.dev", "v1", "Thing", "solar", "x"), id="a subgroup of copyhold.dev"),
        pytest.param(Ref("admissionregistration.k8s.io", "v1", "ValidatingAdmissionPolicy", "", "x"), id="a policy"),
        pytest.param(Ref("admissionregistration.k8s.io", "v1", "MutatingWebhookConfiguration", "", "x"), id="a webhook"),
        pytest.param(
            Ref("apiextensions.k8s.io", "v1", "CustomResourceDefinition", "", "tenants.copyhold.dev"), id="a Copyhold CRD"
        ),
        pytest.param(
            Ref("apiregistration.k8s.io", "v1", "APIService", "", "v1alpha1.copyhold.dev"), id="the APIService of copyhold.dev"
        ),
        pytest.param(Ref("", "v1", "ConfigMap", "copyhold-system", "x"), id="in the controller's namespace"),
        pytest.param(Ref("", "v1", "Namespace", "", "copyhold-system"), id="the controller's namespace itself"),
        pytest.param(Ref("", "v1", "ConfigMap", "kube-system", "x"), id="in kube-system"),
        pytest.param(Ref("", "v1", "Namespace", "", "kube-system"), id="kube-system itself"),
    ],
)
def test_permit_cannot_write_copyhold_or_system_objects(ref: Ref) -> None:
    with pytest.raises(Invalid, match=r"^spec\.resources\[0\]\.targets\[0\]: .*: remove it from the template$"):
        check_allowed(ref, ACCOUNTS, RUNNER, "spec.resources[0].targets[0]")


@pytest.mark.parametrize(
    ("ref", "accounts"),
    [
        pytest.param(Ref("", "v1", "ConfigMap", "solar", "x"), ACCOUNTS, id="an ordinary namespace"),
        pytest.param(Ref("example.com", "v1", "Tenant", "solar", "x"), ACCOUNTS, id="a kind of the same name in another group"),
        pytest.param(Ref("notcopyhold.dev", "v1", "Thing", "solar", "x"), ACCOUNTS, id="a group with a similar suffix"),
        pytest.param(
            Ref("", "v1", "ConfigMap", "kube-system", "x"),
            Accounts(manager_namespace="copyhold-system", allowed=frozenset({RUNNER})),
            id="kube-system, by an allowed ServiceAccount",
        ),
    ],
)
def test_other_objects_are_left_to_rbac(ref: Ref, accounts: Accounts) -> None:
    check_allowed(ref, accounts, RUNNER, "x")


def test_allowed_service_account_cannot_write_to_the_controller_namespace() -> None:
    """That namespace contains the signing keys."""
    allowed = Accounts(manager_namespace="copyhold-system", allowed=frozenset({RUNNER}))
    with pytest.raises(Invalid):
        check_allowed(Ref("", "v1", "Secret", "copyhold-system", "x"), allowed, RUNNER, "x")


def test_local_template_can_create_objects_only_in_its_namespace() -> None:
    check_local(Ref("", "v1", "ConfigMap", "", "x"), "solar", namespaced=True, what="x")
    check_local(Ref("", "v1", "ConfigMap", "solar", "x"), "solar", namespaced=True, what="x")
    with pytest.raises(Invalid, match=r"metadata\.namespace is lunar"):
        check_local(Ref("", "v1", "ConfigMap", "lunar", "x"), "solar", namespaced=True, what="x")
    with pytest.raises(Invalid, match="cluster-scoped"):
        check_local(Ref("", "v1", "Namespace", "", "x"), "solar", namespaced=False, what="x")


def secret(**fields: object) -> Document:
    """A rendered Secret."""
    return Document({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "x"}, **fields}, "targets[0]")


READING = GroupContext(Group("copies"), "resources[0] (copies)", {}, {})


def test_secret_values_may_affect_only_the_data_of_a_secret() -> None:
    check_secrecy(
        READING, [secret(data={"a": "eA=="}, stringData={"b": "x"})], [secret(data={"a": "eQ=="}, stringData={"b": "y"})]
    )
    for with_values, blind in (
        (secret(type="x"), secret(type="y")),
        (secret(data={"x": ""}), secret(data={"y": ""})),
        (secret(metadata={"name": "x", "labels": {"a": "x"}}), secret(metadata={"name": "x", "labels": {"a": "y"}})),
    ):
        with pytest.raises(Invalid, match="outside data"):
            check_secrecy(READING, [with_values], [blind])


def test_template_that_fails_to_render_with_masked_values_is_refused() -> None:
    """It is then impossible to check whether the template reveals the values."""
    with pytest.raises(Invalid) as caught:
        check_secrecy(READING, [secret()], OF_NO_KIND)
    assert caught.value.reason == Reason.SECRET_IN_PLAIN_TARGET


def test_masked_secret_has_the_same_keys_and_no_values() -> None:
    last = "kubectl.kubernetes.io/last-applied-configuration"
    held: Manifest = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "x", "annotations": {last: "hush", "a": "b"}},
        "data": {"a": "aHVzaA==", "b": "aHVzaA=="},
    }
    plain: Manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "y"}, "data": {"a": "b"}}
    blind, same = mask_secrets({"x": [held, plain]})["x"]
    assert same == plain
    assert blind["data"].keys() == held["data"].keys()
    assert not {"aHVzaA==", "hush"} & {*blind["data"].values(), *blind["metadata"]["annotations"].values()}
    assert blind["metadata"]["annotations"]["a"] == "b"


async def test_unknown_kind_is_accepted_only_together_with_its_crd() -> None:
    thing: Manifest = {"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "x"}}
    definition: Manifest = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "things.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Cluster",
            "names": {"kind": "Thing", "plural": "things"},
            "versions": [{"name": "v1", "served": True, "storage": True}],
        },
    }
    found = await kinds_of(Folder(), [definition, thing])
    assert found.is_coming(Ref.of(thing))
    assert not found.is_coming(Ref.of(definition))
    assert not found.find(Ref.of(thing)).namespaced
    for wrong in ({**definition, "spec": {}}, {**definition, "spec": {"versions": "v1"}}):
        with pytest.raises(Exception, match=r"Thing|CustomResourceDefinition"):
            await kinds_of(Folder(), [wrong, thing])
