"""A group whose items each request the Namespace in `data.to`, with a RoleBinding for the user in `data.v`."""

from tests.support.api import ref
from tests.support.item_rollouts import binding
from tests.support.stage import group


def requested():
    return ref("v1", "Namespace", "") | {"metadata": {"name": "{{ item.data.to }}", "labels": {"by": "{{ item.metadata.name }}"}}}


def access():
    return binding("{{ item.data.v }}") | {"metadata": {"name": "{{ item.metadata.name }}", "namespace": "{{ item.data.to }}"}}


def requests(stage):
    query = {"apiVersion": "v1", "kind": "ConfigMap", "selector": {"matchLabels": {"of": stage.mark}}}
    return group(requested(), access(), forEach=query)
