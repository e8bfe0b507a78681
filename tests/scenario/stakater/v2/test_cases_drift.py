"""The guide to drift protection of v2: what each mode does about a change by somebody else (cases B23-B26)."""

from collections.abc import Iterator

import pytest

from tests.support.api import Manifest, eventually, ref
from tests.support.template_webhook import template_webhook
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, config, documents, edit, nudge, settings

FROZEN = {"Synced": ("False", "Frozen"), "Ready": ("True", "Reconciled")}
ACTIVE = {"Synced": ("True", "SyncActive"), "Ready": ("True", "Reconciled")}

NETWORK_POLICY = """\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: deny-cross-tenant
spec:
  podSelector: {}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kind: tenant
"""

DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  replicas: 1
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec: {containers: [{name: app, image: 'ghcr.io/stakater/app:1.0.0'}]}
"""

CERTIFICATE = """\
apiVersion: {group}/v1
kind: Certificate
metadata: {{name: app-tls}}
spec:
  secretName: app-tls
  dnsNames: ['{{{{ .parameters.host }}}}']
"""

HOST = [{"name": "host", "value": "app.example.com"}]


@pytest.fixture
def guarded(stage: TemplateStage) -> Iterator[TemplateStage]:
    """The drift webhook is in force for what bears the label of this test."""
    with template_webhook(stage):
        yield stage


def marked(stage: TemplateStage, text: str) -> str:
    """A manifest of one object whose text has the label by which the webhook of this test knows its objects."""
    labels = "".join(f"    {key}: {value}\n" for key, value in stage.marks.items())
    return text.replace("metadata:\n", f"metadata:\n  labels:\n{labels}", 1)


def test_case_b23_a_strict_network_policy_is_the_providers_alone(guarded: TemplateStage) -> None:
    """A consumer who may edit and delete by RBAC is denied at once, and told whose it is; the operator passes."""
    stage = guarded
    stage.manager()
    team = stage.namespace("team-a")
    text = marked(stage, NETWORK_POLICY)
    spec = {"sync": {"mode": "strict"}, "targetNamespaces": {"explicit": {"allow": {"literal": [team]}}}}
    template = stage.v2_template("tenant-network-policy", stage.home, text, **spec)
    instance = stage.v2_instance("network-policy", template, team)
    stage.phase(instance)
    policy = ref("networking.k8s.io/v1", "NetworkPolicy", "deny-cross-tenant", team)
    rule = {"apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["patch", "delete"]}
    stage.grant_user(stage.name("anna"), [rule], team)
    anna = stage.api.as_user(stage.name("anna"))
    owner = f"TemplateInstance {team}/{instance['metadata']['name']}"
    eventually(lambda: anna.merge_patch(policy, {"spec": {"ingress": []}}, dryRun="All").expect(403))
    assert owner in anna.merge_patch(policy, {"spec": {"ingress": []}}).expect(403).message
    assert owner in anna.delete(policy).expect(403).message
    edit(stage, template, gotemplate=text.replace("kind: tenant", "kind: platform"))
    passed = {"from": [{"namespaceSelector": {"matchLabels": {"kind": "platform"}}}]}
    stage.becomes(policy, lambda live: live["spec"]["ingress"] == [passed])
    stage.delete(instance)
    stage.gone(policy)


def test_case_b24_replicas_are_the_autoscalers_and_the_image_is_the_templates(stage: TemplateStage) -> None:
    """In mode revert: what ignoreFields names keeps whatever was written last, all else is brought back."""
    stage.manager()
    sync = {"mode": "revert", "ignoreFields": ["spec.replicas", "metadata.annotations"]}
    template = stage.v2_template("app", stage.home, DEPLOYMENT, sync=sync)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, ACTIVE)
    app = ref("apps/v1", "Deployment", "app", stage.home)
    stage.api.merge_patch(app, {"spec": {"replicas": 5}}, subresource="scale").expect(200)
    other = {"spec": {"containers": [{"name": "app", "image": "ghcr.io/stakater/app:2.0.0"}]}}
    stage.api.strategic_patch(app, {"metadata": {"annotations": {"team": "a"}}, "spec": {"template": other}}).expect(200)
    live = stage.becomes(app, lambda live: _image(live) == "ghcr.io/stakater/app:1.0.0")
    assert live["spec"]["replicas"] == 5
    assert live["metadata"]["annotations"]["team"] == "a"
    edit(stage, template, gotemplate=DEPLOYMENT.replace("1.0.0", "1.1.0"))
    live = stage.becomes(app, lambda live: _image(live) == "ghcr.io/stakater/app:1.1.0")
    assert live["spec"]["replicas"] == 5
    becomes(stage, instance, ACTIVE)


def _image(live: Manifest) -> str:
    (container,) = live["spec"]["template"]["spec"]["containers"]
    image: str = container["image"]
    return image


def test_case_b25_a_certificate_is_applied_once_and_then_left_alone(stage: TemplateStage) -> None:
    """Neither an edit of the parameter nor a rotation by its own controller is answered; the first apply keeps its time."""
    manager = stage.manager()
    group = f"cert-manager.{stage.mark}.example.com"
    _define(stage, group)
    template = stage.v2_template("certificate", stage.home, CERTIFICATE.format(group=group), parameters=HOST)
    instance = stage.v2_instance("app", template, stage.home)
    first = becomes(stage, instance, FROZEN)["status"]["firstAppliedAt"]
    certificate = ref(f"{group}/v1", "Certificate", "app-tls", stage.home)
    stage.api.merge_patch(certificate, {"spec": {"secretName": "rotated"}}).expect(200)
    edit(stage, instance, parameters=[{"name": "host", "value": "other.example.com"}])
    nudge(stage, instance, "now")
    live = becomes(stage, instance, FROZEN)
    manager.idle()
    assert stage.read(certificate)["spec"] == {"secretName": "rotated", "dnsNames": ["app.example.com"]}
    assert live["status"]["firstAppliedAt"] == first
    assert live["status"]["observedGeneration"] == live["metadata"]["generation"] == 2
    stage.delete(instance)
    stage.gone(certificate)


def _define(stage: TemplateStage, group: str) -> None:
    """The kind Certificate, in a group that no other test has."""
    names = {"kind": "Certificate", "plural": "certificates", "singular": "certificate"}
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    spec = {"group": group, "scope": "Namespaced", "names": names, "versions": [version]}
    kind = stage.create(ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"certificates.{group}") | {"spec": spec})
    stage.established(kind)


def test_case_b26_what_piled_up_lands_at_once_when_the_mode_changes_and_then_all_is_frozen_again(stage: TemplateStage) -> None:
    """Off, revert, off."""
    stage.manager()
    text = settings("app", "{a: '{{ .parameters.a }}'}")
    template = stage.v2_template("app", stage.home, text, parameters=[{"name": "a", "value": "1"}])
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, FROZEN)
    edit(stage, instance, parameters=[{"name": "a", "value": "2"}])
    edit(stage, template, gotemplate=documents(text, settings("more")))
    becomes(stage, instance, FROZEN)
    stage.api.get(config("more", stage.home)).expect(404)
    edit(stage, template, sync={"mode": "revert"})
    becomes(stage, instance, ACTIVE)
    assert stage.read(config("app", stage.home))["data"]["a"] == "2"
    stage.read(config("more", stage.home))
    edit(stage, template, sync={"mode": "off"})
    becomes(stage, instance, FROZEN)
    edit(stage, instance, parameters=[{"name": "a", "value": "3"}])
    edit(stage, template, gotemplate=text)
    becomes(stage, instance, FROZEN)
    assert stage.read(config("app", stage.home))["data"]["a"] == "2"
    stage.read(config("more", stage.home))
