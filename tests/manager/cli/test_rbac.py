"""The output of `copyhold rbac` for files, and its warnings about what it cannot determine."""

from pathlib import Path
from typing import Any

import orjson
import pytest
from click.testing import CliRunner
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.intent import Engine, Group
from copyhold.apis.meta import RBAC, Manifest, Ref
from copyhold.apis.record import Record
from copyhold.manager.cli.commands import main
from copyhold.manager.dryrun.files import parse
from copyhold.manager.dryrun.template_outline import outlined
from copyhold.policy.rbac.needs import Outline, ResourceName, needs, written_kinds
from copyhold.policy.rbac.permissions import WATCHED
from copyhold.policy.state.items import status_items
from tests.support.api import ref
from tests.support.printed_rbac import printed_rbac

VERSION = "copyhold.dev/v1alpha1"
WRITE = "get,create,patch,delete"
ACCOUNT = {"name": "runner", "namespace": "platform"}
SECRET = {"apiVersion": "v1", "kind": "Secret"}
PODS = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}
MAP = ref("v1", "ConfigMap", "a")
TEXT = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n"
ROLE_TEXT = (
    f"apiVersion: {RBAC}/v1\nkind: Role\nmetadata:\n  name: r\nrules:\n- apiGroups: ['']\n  resources: [pods]\n  verbs: [get]\n"
)


def gtr(*groups: Manifest, name: str = "app", **spec: Any) -> Manifest:
    """A GlobalTenantResource."""
    return ref(VERSION, "GlobalTenantResource", name) | {"spec": {"serviceAccount": ACCOUNT, "resources": groups, **spec}}


def tr(*groups: Manifest) -> Manifest:
    """A TenantResource in the namespace `shop`."""
    return ref(VERSION, "TenantResource", "app", "shop") | {"spec": {"serviceAccount": {"name": "runner"}, "resources": groups}}


def role(*rules: Any, kind: str = "Role", name: str = "r") -> Manifest:
    """A role with these rules."""
    return ref(f"{RBAC}/v1", kind, name) | {"rules": rules}


def binding(kind: str, name: str) -> Manifest:
    """A RoleBinding to this role."""
    return ref(f"{RBAC}/v1", "RoleBinding", "b") | {"roleRef": {"apiGroup": RBAC, "kind": kind, "name": name}}


def with_record(parent: Manifest, target: Manifest, resource: str, *, created: bool = True) -> Manifest:
    """The parent as `kubectl get` prints it, with one target in its inventory."""
    found = Ref.of(target)
    record = Record(found, resource, not found.namespace, found.namespace, "", uid="1", created=created)
    return parent | {"status": {"processedItems": status_items([record])}}


CASES: dict[str, tuple[Manifest, set[str], str]] = {
    "copy by name": (
        {"namespacedItems": [SECRET | {"namespace": "platform", "name": "pull"}]},
        {f"all secrets[pull] {WRITE}"},
        "",
    ),
    "items with a central target": (
        {"forEach": SECRET, "targets": [ref("v1", "ConfigMap", "{{ item.metadata.name }}", "central")]},
        {"all secrets[] list", f"central configmaps[] {WRITE}"},
        "every Secret",
    ),
    "copy with another name": (
        {"namespacedItems": [SECRET | {"namespace": "platform", "name": "pull", "as": "registry"}]},
        {f"all secrets[registry] {WRITE}", "platform secrets[pull] get"},
        "",
    ),
    "copy by selector": (
        {"namespacedItems": [SECRET | {"namespace": "platform"}], "namespaceNames": {"include": ["a"]}},
        {f"a secrets[] {WRITE}", "platform secrets[] list"},
        "need namespace a,",
    ),
    "context in each namespace": (
        {"targets": [MAP], "context": {"resources": [SECRET | {"index": "s", "name": "{{ tenant.metadata.name }}"}]}},
        {f"all configmaps[a] {WRITE}", "all secrets[] get"},
        "every Secret in the whole cluster",
    ),
    "a pattern among the names": (
        {"targets": [MAP], "namespaceNames": {"include": ["a", "b?"]}},
        {f"all configmaps[a] {WRITE}"},
        "",
    ),
    "a named namespace": (
        {"targets": [MAP], "namespaceNames": {"include": ["a"]}},
        {f"a configmaps[a] {WRITE}"},
        "after it is created, or use a ServiceAccount in copyhold-accounts",
    ),
    "a custom kind with items": (
        {"targets": [ref("example.com/v1", "AllowList", "a") | {"items": ["x"]}]},
        {f"all allowlists[a] {WRITE}", "watch allowlists[] get,list,watch"},
        "assuming",
    ),
    "orphan": ({"targets": [MAP], "policy": {"deletion": "Orphan"}}, {"all configmaps[a] get,create,patch"}, ""),
    "own namespace": ({"targets": [ref("v1", "Namespace", "{{ namespace.metadata.name }}")]}, {"all namespaces[] get,patch"}, ""),
    "no engine": ({"targets": [ref("v1", "ConfigMap", "{{a}}")], "engine": "none"}, {f"all configmaps[{{{{a}}}}] {WRITE}"}, ""),
    "list": (
        {"template": "apiVersion: v1\nkind: ConfigMapList\nitems:\n- metadata: {name: a}\n- metadata: {name: b}"},
        {f"all configmaps[a,b] {WRITE}"},
        "",
    ),
    "loop": (
        {"template": "{% for x in [1] %}---\n" + TEXT.replace("name: a", "name: a-{{ x }}") + "{% endfor %}"},
        {f"all configmaps[] {WRITE}"},
        "",
    ),
    "whole manifests in branches": (
        {"template": "{% if tenant %}\n" + TEXT + "{% else %}\n" + TEXT.replace("ConfigMap", "Secret") + "{% endif %}"},
        {f"all configmaps[a] {WRITE}", f"all secrets[a] {WRITE}"},
        "",
    ),
    "a name in branches": (
        {"template": TEXT.replace("  name: a", "{% if tenant %}\n  name: a\n{% else %}\n  name: b\n{% endif %}")},
        {f"all configmaps[] {WRITE}"},
        "",
    ),
    "a branch in a name": (
        {"template": TEXT.replace("name: a", "name: a{% if tenant %}b{% endif %}")},
        {f"all configmaps[] {WRITE}"},
        "",
    ),
    "go": (
        {
            "engine": "gotemplate",
            "template": '{{/* }} */}}{{- $x := "}}" }}\n{{- range .a }}\n---\n'
            + TEXT
            + "  {{- toYaml . | nindent 2 }}\n{{- end }}",
        },
        {f"all configmaps[a] {WRITE}"},
        "",
    ),
    "a manifest in a string": (
        {"template": TEXT + "data:\n  x: |\n    ---\n    apiVersion: v1\n    kind: Secret\n{{ more }}"},
        {f"all configmaps[a] {WRITE}"},
        "",
    ),
    "computed kind": ({"template": TEXT.replace("ConfigMap", "{{ kind }}")}, set(), "computes the apiVersion or the kind"),
    "computed document": ({"template": "{{ context.a | toyaml }}"}, set(), "computes the apiVersion or the kind"),
    "a wildcard as the kind": ({"targets": [ref("*/v1", "*", "a")]}, set(), "computes the apiVersion or the kind"),
    "custom kind": (
        {"targets": [ref("example.com/v1", "Policy", "a")]},
        {f"all policies[a] {WRITE}", "watch policies[] get,list,watch"},
        "assuming that Policy.example.com is namespaced and has the plural policies",
    ),
    "own role": (
        {"targets": [role(PODS), binding("Role", "r")]},
        {f"all roles[r] {WRITE}", f"all rolebindings[b] {WRITE}", "all pods[] get"},
        "",
    ),
    "a role with a URL": (
        {"targets": [role({"nonResourceURLs": ["/metrics"], "verbs": ["get"]}, kind="ClusterRole")]},
        {f"all clusterroles[r] {WRITE}", "all /metrics[] get"},
        "",
    ),
    "a role with a wildcard": (
        {"targets": [role(PODS | {"verbs": ["*"]}), binding("Role", "r")]},
        {f"all roles[r] {WRITE},bind,escalate", f"all rolebindings[b] {WRITE}"},
        "has the verb escalate",
    ),
    "further rules": ({"template": ROLE_TEXT + "{{ more }}"}, {f"all roles[r] {WRITE},escalate"}, "has the verb escalate"),
    "other role": (
        {"targets": [binding("ClusterRole", "view")]},
        {f"all rolebindings[b] {WRITE}", "all clusterroles[view] bind"},
        "",
    ),
    "any role": (
        {"targets": [binding("ClusterRole", "{{ a }}")]},
        {f"all rolebindings[b] {WRITE}"},
        "bind on each possible role",
    ),
}


@pytest.mark.parametrize(("group", "grants", "warning"), CASES.values(), ids=CASES)
def test_a_group_gets_the_least_permissions(group: Manifest, grants: set[str], warning: str) -> None:
    found = printed_rbac(given=[gtr(group)])
    assert found.grants == grants
    assert warning in found.warnings
    assert ("warning" in found.warnings) == bool(warning)


PIECES = [*ROLE_TEXT.splitlines(True), "{{", "}}", "{%", "%}", "[", "'", ":", "#", "  ", "- ", "\n", "---\n", "items:\n"]


@given(st.lists(st.sampled_from(PIECES)))
def test_template_that_does_not_render_causes_no_internal_error(pieces: list[str]) -> None:
    for engine in Engine:
        groups = (outlined(Group("", template="".join(pieces), engine=engine)),)
        needs(Outline(groups), dict.fromkeys(written_kinds(groups), ResourceName("roles", namespaced=True)))


@pytest.mark.parametrize(
    ("account", "scope", "place"),
    [
        ({"name": "runner"}, "auto", "all"),
        ({"name": "runner"}, "namespace", "new"),
        (ACCOUNT, "auto", "new"),
        (ACCOUNT, "cluster", "all"),
    ],
)
def test_only_an_account_that_no_team_can_use_gets_more_than_the_parent_names(account: Manifest, scope: str, place: str) -> None:
    targets = [ref("v1", "Namespace", "new"), ref("v1", "ConfigMap", "a", "new")]
    found = printed_rbac(f"--scope={scope}", given=[gtr({"targets": targets}, scope="None", serviceAccount=account)])
    assert found.grants == {f"all namespaces[new] {WRITE}", f"{place} configmaps[a] {WRITE}"}
    assert ("need namespace new," in found.warnings) == (place == "new")
    assert {each["kind"] for each in found.objects if Ref.of(each).namespace == "new"} <= {"RoleBinding"}
    assert Ref.of(found.objects[-1]).namespace == account.get("namespace", "copyhold-accounts")


def test_a_cluster_role_never_gets_other_rules() -> None:
    """A namespace admin can bind a role whose permissions they have, and would get all later ones."""
    rules = {}
    for targets in ([MAP], [MAP, binding("ClusterRole", "cluster-admin"), ref("a.io/v1", "A", "a")], [ref("a.io/v1", "B", "a")]):
        for each in printed_rbac(given=[gtr({"targets": targets})]).objects:
            assert rules.setdefault(Ref.of(each).key, each.get("rules")) == each.get("rules")


def test_the_tools_delete_the_whole_output_except_the_prune_roles() -> None:
    found = printed_rbac(given=[gtr({"targets": [MAP]}), tr({"targets": [MAP]})]).objects
    kept = {
        "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
        "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
        "helm.sh/resource-policy": "keep",
        "kustomize.toolkit.fluxcd.io/prune": "disabled",
    }
    assert len([each for each in found if ":prune-" in each["metadata"]["name"]]) == 4
    for metadata in (each["metadata"] for each in found):
        for_tools = {key: value for key, value in metadata["annotations"].items() if key in kept}
        assert for_tools == (kept if ":prune-" in metadata["name"] else {"argocd.argoproj.io/sync-options": "PruneLast=true"})


def test_a_tenant_gets_nothing_outside_its_namespaces_and_cannot_escalate() -> None:
    sources = [SECRET | {"index": "a", "namespace": "other"}, {"index": "b", "apiVersion": "v1", "kind": "Node"}]
    binds = {"apiGroups": [RBAC], "resources": ["clusterroles"], "verbs": ["bind", "escalate"]}
    targets = [role(binds), role(PODS | {"verbs": ["*"]}, name="s"), binding("ClusterRole", "admin")]
    parent = with_record(
        tr({"targets": targets, "context": {"resources": sources}}), ref("v1", "Secret", "x", "other"), "secrets"
    )
    members = [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {"copyhold.dev/tenant": "t"}}}
        for name in ("shop", "dev")
    ]
    found = printed_rbac(given=[parent, ref(VERSION, "Tenant", "t"), *members])
    assert found.grants == {f"{space} {each} {WRITE}" for space in ("shop", "dev") for each in ("roles[r,s]", "rolebindings[b]")}
    assert not [each for each in found.objects if each["kind"].startswith("Cluster")]
    for text in (
        "leaves out",
        "bind ClusterRole admin to the ServiceAccount",
        "every permission in them",
        "namespaces dev, shop",
    ):
        assert text in found.warnings
    assert "its Tenant is unknown" in printed_rbac(given=[tr({"targets": [MAP]})]).warnings


def test_the_enum_of_a_parameter_limits_a_permit_template() -> None:
    spec = {
        "impersonation": ACCOUNT,
        "paramSchema": {"type": "object", "properties": {"role": {"type": "string", "enum": ["view", "edit"]}}},
        "namespaceSelectors": [{"matchLabels": {"kubernetes.io/metadata.name": "shop"}}],
        "resources": [{"targets": [binding("ClusterRole", "{{ params.role }}")]}],
    }
    for space, more in (("shop", []), ("all", [{"matchLabels": {"a": "b"}}])):
        given = spec | {"namespaceSelectors": [*spec["namespaceSelectors"], *more]}
        found = printed_rbac(given=[ref(VERSION, "GlobalResourcePermitTemplate", "t") | {"spec": given}])
        assert found.grants == {f"{space} rolebindings[b] {WRITE}", f"{space} clusterroles[edit,view] bind"}


def test_a_recorded_target_can_still_be_pruned() -> None:
    parent, old = gtr({"targets": [MAP]}), ref("v1", "Secret", "old", "shop")
    for created, verbs in ((True, "get,patch,delete"), (False, "get,patch")):
        found = printed_rbac(given=[with_record(parent, old, "secrets", created=created), ref("v1", "Namespace", "shop")])
        assert (found.grants, found.warnings) == ({f"all configmaps[a] {WRITE}", f"shop secrets[old] {verbs}"}, "")
    assert "targets that an edit has removed" in printed_rbac(given=[parent]).warnings
    large = parent | {"metadata": {"name": "app", "uid": "u"}, "status": {"records": {"shards": [{"name": "x"}]}}}
    assert "its inventory is not read" in printed_rbac(given=[large]).warnings


def test_parents_share_only_the_service_account() -> None:
    one, other = (gtr({"targets": [MAP]}, name=name) for name in "ab")
    keys = [{Ref.of(each).key for each in printed_rbac(given=given).objects} for given in ([one], [other], [one, other])]
    assert ([key.kind for key in keys[0] & keys[1]], keys[0] | keys[1]) == (["ServiceAccount"], keys[2])
    first = printed_rbac(given=[one]).objects
    assert printed_rbac(given=[one, *first]).objects == first
    assert printed_rbac(given=[one, ref("v1", "ServiceAccount", "runner", "platform")]).objects == first[:-1]


def test_a_role_of_an_earlier_output_that_is_obsolete_is_reported() -> None:
    """An apply does not delete the obsolete role."""
    earlier = printed_rbac(given=[tr({"targets": [MAP]})]).objects[1]
    earlier["metadata"]["namespace"] = "b"
    found = printed_rbac(given=[tr({"targets": [MAP]}), earlier])
    assert "`kubectl delete rolebinding copyhold:tenantresource:shop:app -n b`" in found.warnings


PERMIT = ref(VERSION, "ResourcePermit", "p", "a") | {"spec": {"template": {"kind": "ResourcePermitTemplate", "name": "t"}}}


@pytest.mark.parametrize(
    ("given", "words", "message"),
    [
        (MAP, (), "standard input: contains no parent"),
        (gtr({}), (), "GlobalTenantResource app: spec.resources[0]"),
        (gtr({"targets": [MAP]}), ("gtr/other",), "gtr/other: no such parent"),
        (gtr({"targets": [MAP]}, serviceAccount=ACCOUNT | {"namespace": "kube-system"}), (), "app: ServiceAccount kube-system/"),
        (PERMIT, (), "ResourcePermit a/p: its permissions are those of ResourcePermitTemplate t"),
    ],
)
def test_bad_input_prints_nothing(given: Manifest, words: tuple[str, ...], message: str) -> None:
    result = CliRunner().invoke(main, ["rbac", "-f", "-", *words], orjson.dumps(given))
    assert (result.exit_code, result.stdout) == (1, "")
    assert message in result.stderr


def test_the_parents_of_a_cluster_must_be_named() -> None:
    """Otherwise one piped command would grant every tenant the permissions that it asks for."""
    assert CliRunner().invoke(main, ["rbac"]).exit_code == 2


def test_the_watched_resources_are_those_of_the_shipped_roles() -> None:
    text = (Path(__file__).parents[3] / "deploy/manager/role-watch.yaml").read_text()
    rules = [rule for _, each in parse("roles", text) for rule in each.get("rules", ())]
    shipped = {(rule["apiGroups"][0], plural) for rule in rules for plural in rule["resources"]}
    assert shipped == {(group, plural) for group, plurals in WATCHED.items() for plural in plurals.split()}


def test_the_controller_may_put_back_the_values_of_each_watched_kind_except_secrets() -> None:
    text = (Path(__file__).parents[3] / "deploy/manager/role-permits.yaml").read_text()
    role = next(each for _, each in parse("roles", text))
    patched = {(rule["apiGroups"][0], name) for rule in role["rules"] if "patch" in rule["verbs"] for name in rule["resources"]}
    watched = {(group, plural) for group, plurals in WATCHED.items() for plural in plurals.split()}
    assert patched == watched - {("", "secrets")}


@pytest.mark.parametrize(
    "verb", ["impersonate", "impersonate:serviceaccount", "impersonate:user-info", "impersonate-on:serviceaccount:get"]
)
def test_a_tenant_gets_no_verb_of_impersonation(verb: str) -> None:
    rule = {"apiGroups": ["authentication.k8s.io"], "resources": ["serviceaccounts"], "verbs": [verb]}
    found = printed_rbac(given=[tr({"targets": [role(rule)]})])
    assert found.grants == {f"shop roles[r] {WRITE}"}
    assert "leaves out" in found.warnings
