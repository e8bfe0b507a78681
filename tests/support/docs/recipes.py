"""Follows the recipes."""

import orjson

from tests.docs.console import Step, sections
from tests.docs.pages import DOCS
from tests.support.api import ref
from tests.support.docs.commands import environment as environment
from tests.support.stage import RBAC
from tests.support.workloads import deployment, job

PAGE = "".join((DOCS / "guides" / name).read_text() for name in ("copy-secret.md", "recipes.md"))

CLAIMS = r"""
```console
$ kubectl patch deployment web -n shop \
    -p '{"spec": {"template": {"metadata": {"labels": {"tier": "front"}}}}}'
$ kubectl create pdb team -n shop --selector=tier=front --min-available=2
$ kubectl wait pdb/web-default -n shop --for=delete
```
```console
$ kubectl patch pdb team -n shop -p '{"spec": {"selector": {
    "matchExpressions": [
    {"key": "app", "operator": "NotIn", "values": ["web", "cart"]}]}}}'
$ kubectl wait pdb/web-default -n shop --for=create
$ kubectl patch pdb team -n shop -p '{"spec": {"selector": {
    "matchExpressions": [
    {"key": "app", "operator": "In", "values": ["web", "cart"]}]}}}'
$ kubectl wait pdb/web-default -n shop --for=delete
$ kubectl patch pdb team -n shop -p '{"spec": {"selector": null}}'
$ kubectl wait pdb/web-default -n shop --for=create
$ kubectl patch pdb team -n shop -p '{"spec": {"selector": {}}}'
$ kubectl wait pdb/web-default -n shop --for=delete
```
```console
$ kubectl label namespace shop tier=critical pci=true
$ kubectl wait configmap/audit -n shop --for=create
$ kubectl get configmap audit -n default
Error from server (NotFound): configmaps "audit" not found
```
```console
$ kubectl patch secret internal-tls -n platform -p '{"data": {"ca.crt": null}}'
$ kubectl wait gtr/internal-ca --for=condition=Ready=False
$ kubectl delete secret internal-tls -n platform
$ kubectl get gtr/internal-ca -o jsonpath={.status.conditions[*].message}
...internal-tls...
$ kubectl get configmap internal-ca -n shop -o jsonpath={.data}
{"ca.crt":"second-ca"}
$ kubectl create secret generic internal-tls -n platform \
    --from-literal=ca.crt=third-ca
```
```console
$ kubectl annotate namespace shop example.org/proxy=true --as alice
Error from server (Forbidden): ...
$ kubectl label secret billing -n platform example.org/shared=true
$ kubectl annotate secret billing -n platform example.org/share-with=shop-2
$ kubectl create secret generic root -n platform --from-literal=key=3
$ kubectl annotate secret root -n platform example.org/share-with=shop
$ kubectl create serviceaccount second -n shop --as alice
$ kubectl annotate serviceaccount second -n shop --as alice \
    'example.org/pull=mail,billing,root,*,'
$ kubectl annotate secret mail -n platform example.org/share-with=default,shop
$ kubectl wait secret/mail -n shop --for=create
$ kubectl wait gtr/shared-secrets --for=condition=Ready
$ kubectl get secrets billing root -n shop
Error from server (NotFound): secrets "billing" not found
Error from server (NotFound): secrets "root" not found
$ kubectl get secret mail -n default
Error from server (NotFound): secrets "mail" not found
$ kubectl delete serviceaccount mailer -n shop --as alice
$ kubectl get secret mail -n shop -o name
secret/mail
$ kubectl annotate serviceaccount second -n shop --as alice example.org/pull-
$ kubectl wait secret/mail -n shop --for=delete
```
"""
"""Checks the prose: each form of selector in a team's own budget, a namespace with both labels or with none, a missing CA, and
requests for Secrets that lack a part of the offer."""

APPLICATION = [
    ref("v1", "Namespace", "gateway"),
    ref("v1", "ServiceAccount", "gateway", "gateway"),
    ref(f"{RBAC}/v1", "ClusterRole", "gateway") | {"rules": [{"apiGroups": [""], "resources": ["services"], "verbs": ["list"]}]},
    ref(f"{RBAC}/v1", "ClusterRoleBinding", "gateway")
    | {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "gateway"}}
    | {"subjects": [{"kind": "ServiceAccount", "name": "gateway", "namespace": "gateway"}]},
    ref("v1", "ConfigMap", "gateway", "gateway") | {"data": {"format": "{{ .Host }}"}},
    deployment(namespace="gateway"),
    job("gateway", ttlSecondsAfterFinished=0),
]
"""Replaces the file that the page downloads."""


def follow_recipes(terminal):
    """Run every command of the pages, and then delete the parents with the permissions that they have."""
    (terminal.folder / "deploy.yaml").write_bytes(b"\n---\n".join(map(orjson.dumps, APPLICATION)) + b"\n")
    [steps] = sections(PAGE + CLAIMS, whole=True)
    created = set()
    for step in steps:
        if isinstance(step, Step) and step.command.startswith("kubectl create namespace "):
            if step.command in created:  # each page creates the namespaces that it needs
                continue
            created.add(step.command)
        terminal.run(step)
    terminal.run(Step("kubectl wait gtr --all --for=condition=Ready", (), 0))
    terminal.run(Step("kubectl delete gtr --all", (), 0))
    terminal.run(Step("copyhold confirm gtr/database --yes", (), 0))  # a deleted parent leaves its generated password behind
    terminal.run(Step("kubectl get secrets,configmaps -A -l copyhold.dev/managed", ("No resources found",), 0))
    terminal.run(Step("kubectl get deployment/web -n shop -o name", ("deployment.apps/web",), 0))
