"""Namespaces with data, and a parent that selects them by label."""

from tests.scenario.removal.manifests import claim
from tests.support.api import ref
from tests.support.stage import group


def selecting(stage, *values, **fields):
    selector = {"matchExpressions": [{"key": stage.mark, "operator": "In", "values": list(values)}]}
    return group(claim(), namespaceSelector=selector, **{"policy": {"disposable": True}} | fields)


def labelled(stage, space, value):
    return ref("v1", "Namespace", space) | {"metadata": {"name": space, "labels": {stage.mark: value}}}
