"""Maps the webhook paths of Template Operator's API groups to their handlers."""

from collections.abc import Mapping

from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE
from copyhold.manager.admission.server import Handler
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.stakater.admission.collection import CollectionWebhook
from copyhold.manager.stakater.admission.drift import Drift
from copyhold.manager.stakater.admission.instances import InstanceWebhook
from copyhold.manager.stakater.admission.parameters import ParameterWebhook
from copyhold.manager.stakater.admission.templates import TemplateWebhook
from copyhold.manager.stakater.webhook_configurations import (
    COLLECTED,
    DRIFT,
    asked_kinds,
    collection_path,
    namespaced_instance,
    parameters_path,
    path_of,
)
from copyhold.policy.account import Accounts


def handlers(
    world: ClusterReader, families: frozenset[Family], accounts: Accounts, missing_template: str = "refuse"
) -> Mapping[str, Handler]:
    """The handler for each path that `hooks` registers for these API groups."""
    asked: dict[str, Handler] = {}
    for kind in asked_kinds(families):
        webhook = InstanceWebhook(world, kind, missing_template) if kind.is_parent else TemplateWebhook(world, kind)
        asked[path_of(kind)] = webhook.review
    for family in families - NATIVE:
        asked[parameters_path(family)] = ParameterWebhook(world, namespaced_instance(family), missing_template).review
    for family in families & COLLECTED:
        asked[collection_path(family)] = CollectionWebhook(world, family).review
    if Family.V2 in families:
        asked[DRIFT] = Drift(world, accounts.families.get(Family.V2)).review
    return asked
