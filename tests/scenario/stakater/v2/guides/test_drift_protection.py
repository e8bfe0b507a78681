"""The guide "Drift Protection": what the modes `strict`, `revert` and `off` do when another client changes an object."""

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, instance_of
from tests.support.api import Manifest, eventually, ref
from tests.support.template_webhook import template_webhook
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, config, edit

FROZEN = {"Synced": ("False", "Frozen"), "Ready": ("True", "Reconciled")}
ACTIVE = {"Synced": ("True", "SyncActive"), "Ready": ("True", "Reconciled")}

EGRESS = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: egress
  namespace: ${home}
spec:
  targetNamespaces:
    selector:
      matchLabels: {plan: paid}
  sync:
    mode: strict
  gotemplate: |
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata:
      name: only-https
      labels: {{ .instance.labels | toJson }}
    spec:
      podSelector: {}
      policyTypes: [Egress]
      egress:
      - ports: [{port: 443}]
"""

SEARCH = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: search
  namespace: ${home}
spec:
  sync:
    mode: revert
    ignoreFields: [spec.replicas, metadata.annotations]
  parameters:
  - {name: image, value: "search:1"}
  gotemplate: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: search
    spec:
      replicas: 1
      selector:
        matchLabels: {app: search}
      template:
        metadata:
          labels: {app: search}
        spec:
          containers:
          - {name: search, image: {{ .parameters.image | quote }}}
"""

SEED = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: seed
  namespace: ${home}
spec:
  parameters:
  - {name: leader, value: first}
  gotemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: election
    data:
      leader: {{ .parameters.leader }}
      term: "0"
"""


def test_strict_denies_the_changes_of_a_user_and_allows_those_of_the_controller(stage: TemplateStage) -> None:
    with template_webhook(stage):
        stage.manager()
        team = stage.namespace("billing", plan="paid")
        (template,) = create(stage, EGRESS)
        instance = instance_of(stage, template, "egress", namespace=team)
        becomes(stage, instance, ACTIVE)
        becomes(stage, template, {"EnforcementActive": ("True", "WebhookActive")})
        policy = ref("networking.k8s.io/v1", "NetworkPolicy", "only-https", team)
        rule = {"apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["patch", "delete"]}
        stage.grant_user(stage.name("developer"), [rule], team)
        user, opened = stage.api.as_user(stage.name("developer")), {"spec": {"egress": [{}]}}
        eventually(lambda: user.merge_patch(policy, opened, dryRun="All").expect(403))
        assert f"TemplateInstance {team}/egress" in user.merge_patch(policy, opened).expect(403).message
        assert f"TemplateInstance {team}/egress" in user.delete(policy).expect(403).message
        edit(stage, template, gotemplate=template["spec"]["gotemplate"].replace("443", "8443"))
        stage.becomes(policy, lambda live: live["spec"]["egress"][0]["ports"][0]["port"] == 8443)
        stage.delete(instance)
        stage.gone(policy)


def image(deployment: Manifest) -> str:
    """The image of the only container."""
    found: str = deployment["spec"]["template"]["spec"]["containers"][0]["image"]
    return found


@pytest.mark.soak
def test_revert_restores_the_image_and_keeps_the_replicas_of_an_autoscaler(stage: TemplateStage) -> None:
    stage.manager()
    (template,) = create(stage, SEARCH)
    instance = instance_of(stage, template, "search")
    becomes(stage, instance, ACTIVE)
    deployment = ref("apps/v1", "Deployment", "search", stage.home)
    stage.api.merge_patch(deployment, {"spec": {"replicas": 5}}, subresource="scale").expect(200)
    spec = {"minReadySeconds": 9, "template": {"spec": {"containers": [{"name": "search", "image": "search:debug"}]}}}
    stage.api.strategic_patch(deployment, {"metadata": {"annotations": {"owner": "billing"}}, "spec": spec}).expect(200)
    live = stage.becomes(deployment, lambda live: image(live) == "search:1")
    assert (live["spec"]["replicas"], live["spec"]["minReadySeconds"]) == (5, 9)
    assert live["metadata"]["annotations"]["owner"] == "billing"
    edit(stage, instance, parameters=[{"name": "image", "value": "search:2"}])
    assert stage.becomes(deployment, lambda live: image(live) == "search:2")["spec"]["replicas"] == 5
    becomes(stage, instance, ACTIVE)
    stage.delete(instance)


@pytest.mark.soak
def test_off_applies_once_and_revert_applies_the_accumulated_changes(stage: TemplateStage) -> None:
    manager = stage.manager()
    (template,) = create(stage, SEED)
    instance = instance_of(stage, template, "seed")
    first = becomes(stage, instance, FROZEN)["status"]["firstAppliedAt"]
    election = config("election", stage.home)

    def change_while_frozen(leader: str) -> Manifest:
        stage.api.merge_patch(election, {"data": {"term": "7"}}).expect(200)
        edit(stage, instance, parameters=[{"name": "leader", "value": leader}])
        live = becomes(stage, instance, FROZEN)
        assert (live["status"]["firstAppliedAt"], live["status"]["observedGeneration"]) == (first, live["metadata"]["generation"])
        manager.idle()
        data: Manifest = stage.read(election)["data"]
        return data

    assert change_while_frozen("second") == {"leader": "first", "term": "7"}
    edit(stage, template, sync={"mode": "revert"})
    becomes(stage, instance, ACTIVE)
    assert stage.read(election)["data"] == {"leader": "second", "term": "0"}
    edit(stage, template, sync=None)
    becomes(stage, instance, FROZEN)
    assert change_while_frozen("third") == {"leader": "second", "term": "7"}
