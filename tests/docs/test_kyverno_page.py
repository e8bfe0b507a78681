"""The guide for Kyverno's users works in a default installation, and Copyhold behaves as its tables say."""

import pytest

from tests.deploy.conftest import helm as helm
from tests.docs.console import sections
from tests.docs.pages import DOCS
from tests.support.docs.commands import environment as environment
from tests.support.docs.production import production as production
from tests.support.docs.production import terminal_for

GENERATED = """
```console
$ kubectl create configmap settings -n default --from-literal=level=own --field-manager=background-controller
```
"""

CLAIMS = r"""
```console
$ kubectl delete secret registry -n shop --dry-run=server
...is protected by GlobalTenantResource...
$ kubectl patch configmap settings -n shop -p '{"data": {"level": "debug"}}'
$ kubectl patch configmap logging -n shop -p '{"data": {"index": "other", "own": "1"}}'
$ kubectl get configmap logging -n shop -o jsonpath={.data}
{"index":"logs-shop","own":"1"}
$ kubectl get configmap settings -n shop -o jsonpath={.data.level}
debug
$ kubectl delete configmap settings -n shop --wait=false
$ kubectl get configmap settings -n shop -o jsonpath={.data.level}
info
$ kubectl delete configmap proxy -n platform
$ kubectl create namespace old
$ kubectl create secret generic registry -n old --from-literal=token=0 --field-manager=background-controller
$ kubectl label namespace old stage=prod
$ kubectl get gtr/defaults -o yaml
...Foreign...
$ sed 's/^  - namespaceSelector: .*/&\n    policy: {creation: TakeOver}/' defaults.yaml | copyhold apply -f - --yes
$ copyhold apply -f defaults.yaml --yes
$ kubectl get secret registry -n old -o jsonpath={.data.token}
MQ==
$ copyhold delete -f defaults.yaml --yes
$ kubectl wait secret/registry configmap/logging -n shop --for=delete
$ kubectl get configmap/proxy configmap/settings -n shop -o name
configmap/proxy
configmap/settings
$ kubectl get configmap settings -n default -o jsonpath={.data.level}
own
```
"""


@pytest.mark.soak
def test_the_rewritten_rules_behave_as_the_guide_says(production, environment, tmp_path):
    [steps] = sections(GENERATED + (DOCS / "guides/kyverno.md").read_text() + CLAIMS, whole=True)
    with terminal_for(production, environment, tmp_path) as terminal:
        for step in steps:
            terminal.run(step)
