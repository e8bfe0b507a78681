"""What `copyhold status` lists while release 0.7.0 is installed."""

from dataclasses import replace

import pytest

from copyhold.apis.copyhold import globalresourcepermittemplate
from copyhold.apis.kind import Parent, find
from copyhold.apis.stakater import V2
from copyhold.manager.cli.status.rules.before_upgrade import Installation, upgrade_findings
from copyhold.manager.cli.status.rules.lost_templates import losses
from copyhold.policy.account import Accounts
from copyhold.policy.defaults import IMPERSONATION
from copyhold.policy.platforms import NO_PRESET, detected_preset
from copyhold.policy.tenancy import tenancy
from copyhold.policy.upgrade.settings import needs_upgrade
from tests.policy.permits.test_requester import BOTH, binding, created_by, rbac
from tests.support.build import ME, parent, record, want
from tests.support.policy.tenancy import space, tenant
from tests.support.stage import config_map, group

SPACES = [space("solar-dev", of="solar"), space("solar-prod", of="solar"), space("lunar-dev", of="lunar", labels={"db": "yes"})]
WORLD = tenancy([tenant("solar"), tenant("lunar")], [*SPACES, space("platform"), space("openshift-config")])
PRODUCTION = Installation(Accounts(impersonation=IMPERSONATION), confirms_data=True, preset=NO_PRESET, world=WORLD)
UNLIMITED = replace(PRODUCTION, accounts=Accounts())


def notes(*subjects, installed=PRODUCTION, records=()):
    """The texts about the first subject. It gets its records only if the check asks for them."""
    known = {subjects[0].uid: records} if installed.needs_records(subjects[0]) else {}
    found = upgrade_findings(subjects, replace(installed, records=known))
    return [f"{each.summary} {each.remedy}" for each in found if each.subject is subjects[0]]


def v2(kind, home, **spec):
    manifest = {"metadata": {"name": "app", "namespace": home, "uid": f"{kind}-{ME}"}, "spec": spec}
    return Parent(found := find(V2, kind), manifest | {"apiVersion": found.api_version, "kind": kind})


def instance(*parameters, of="solar-dev", **spec):
    return v2("TemplateInstance", "solar-dev", templateRef={"name": "app", "namespace": of}, parameters=list(parameters), **spec)


def template(home="solar-dev", mode="revert"):
    return v2("Template", home, gotemplate="{{ .parameters.a }}", parameters=[{"name": "a"}], sync={"mode": mode})


@pytest.mark.parametrize(("version", "is_older"), [("0.7.0", True), ("0.8.0", False), ("0.10.0", False), ("unknown", False)])
def test_only_an_older_controller_is_checked(version, is_older):
    assert needs_upgrade(version) is is_older


@pytest.mark.parametrize(
    ("namespace", "home", "mode", "stops"),
    [
        ("lunar-dev", "solar-dev", "revert", True),
        ("solar-prod", "solar-dev", "revert", False),
        ("lunar-dev", "platform", "revert", False),
        ("lunar-dev", "solar-dev", "off", False),
    ],
)
def test_an_instance_stops_if_a_tenants_template_writes_into_another_tenant(namespace, home, mode, stops):
    found = notes(instance(of=home), template(home, mode), records=[record(want(namespace=namespace))])
    assert ["in a namespace without a Tenant" in each for each in found] == [True] * stops


SECRETS = {"apiVersion": "v1", "kind": "Secret", "jsonPath": ".data"}


@pytest.mark.parametrize(
    ("source", "spec", "stops"),
    [
        ({"secretKeyRef": {"name": "db", "key": "a", "namespace": "lunar-dev"}}, {}, True),
        ({"secretKeyRef": {"name": "db", "key": "a", "namespace": "platform"}}, {}, False),
        ({"secretKeyRef": {"name": "db", "key": "a"}}, {}, False),
        ({"configMapKeyRef": {"name": "db", "key": "a", "namespace": "lunar-dev"}}, {}, False),
        ({"objectFieldRef": SECRETS | {"namespaceSelector": {"matchLabels": {"db": "yes"}}}}, {}, True),
        ({"objectFieldRef": SECRETS | {"namespaceSelector": {"matchLabels": {"db": "no"}}}}, {}, False),
        ({"objectFieldRef": SECRETS}, {}, True),
        ({"objectFieldRef": SECRETS}, {"serviceAccountRef": {"name": "copyhold-runner"}}, False),
    ],
)
def test_an_instance_stops_if_the_shared_service_account_reads_the_secrets_of_another_tenant(source, spec, stops):
    found = notes(instance({"name": "a", "valueFrom": source}, **spec), template())
    assert ["spec.serviceAccountRef" in each for each in found] == [True] * stops


def test_a_value_that_admission_would_refuse_is_named_but_not_quoted():
    (note,) = notes(instance({"name": "a", "value": "two words"}), template())
    assert ("keeps its value of a" in note, "two words" in note) == (True, False)


def test_the_reader_of_an_instance_is_checked_against_the_limit():
    (note,) = notes(instance(serviceAccountRef={"name": "reader"}), template(), installed=UNLIMITED)
    assert "impersonate ServiceAccount solar-dev/reader" in note


@pytest.mark.parametrize(("phase", "listed"), [("Active", True), ("Expired", False)])
def test_the_runner_of_an_open_permit_is_checked_against_the_limit(phase, listed):
    status = {"phase": phase, "request": {"impersonation": {"namespace": "platform", "name": "runner"}}}
    permit = Parent(
        find("copyhold.dev", "ResourcePermit"), {"metadata": {"name": "p", "namespace": "shop", "uid": "p"}, "status": status}
    )
    assert ["platform/runner" in each for each in notes(permit, installed=UNLIMITED)] == [True] * listed


@pytest.mark.parametrize(("names", "listed"), [(["*"], True), (["*", "openshift-config"], False)])
def test_a_target_in_a_namespace_of_the_detected_platform_is_listed(names, listed):
    preset = detected_preset("openshift")
    installed = replace(PRODUCTION, preset=preset, world=replace(WORLD, reserved_patterns=preset.reserved_namespaces))
    owner = parent(
        spec={"scope": "AllNamespaces", "resources": [group(config_map("settings"), namespaceNames={"include": names})]}
    )
    recorded = record(want(namespace="openshift-config"), unit="openshift-config", tenant="")
    assert ["ConfigMap openshift-config/settings" in each for each in notes(owner, installed=installed, records=[recorded])] == [
        True
    ] * listed


@pytest.mark.parametrize(("fields", "listed"), [({"keys": ["ca.crt"]}, True), ({}, False)])
def test_a_copy_with_keys_loses_its_annotations(fields, listed):
    source = {"apiVersion": "v1", "kind": "Secret", "namespace": "platform", "name": "ca"} | fields
    found = notes(parent(spec={"resources": [group(namespacedItems=[source])]}))
    assert ["additionalMetadata" in each for each in found] == [True] * listed


def permit_template(namespaces=("*",), **spec):
    manifest = {"metadata": {"name": "admin", "uid": ME}, "spec": spec, "status": {"namespaces": list(namespaces)}}
    kind = globalresourcepermittemplate.KIND
    return Parent(kind, manifest | {"apiVersion": kind.api_version, "kind": kind.kind})


def test_the_people_of_an_offer_are_listed_with_the_binding_that_keeps_another_template():
    roles = [rbac("ClusterRole", f"copyhold-permit-{word}", rules=BOTH["rules"]) for word in ("requester", "reviewer")]
    people = [(roles[0], "Group", "devs"), (roles[0], "User", "editor"), (roles[1], "User", "bob")]
    bindings = [*(created_by("offer-view", binding(*each)) for each in people), binding(BOTH, "User", "editor")]
    installed = replace(PRODUCTION, losses=losses(bindings, [*roles, BOTH], {"offer-view": "view"}))

    requesting, approving = notes(permit_template(maxDuration="1h"), installed=installed)
    assert "group devs can no longer request it in ci" in requesting
    assert "--clusterrole=copyhold-permit-requester --group=devs -n ci`" in requesting
    assert "--clusterrole=copyhold-permit-reviewer --user=bob -n ci`" in approving
    assert notes(permit_template(maxDuration="1h", approvals={"approvers": []}), installed=installed) == [requesting]
    assert notes(permit_template(["other"], maxDuration="1h"), installed=installed) == []


def test_a_permit_template_without_a_limit_is_listed():
    assert "last at most 8h" in notes(permit_template(defaultDuration="8h"))[0]
