"""The removal of a target with data."""

from copyhold.policy.plan.decide import decide
from tests.support.build import OWNER, hold, item, live, want

CLAIM = want("data", kind="PersistentVolumeClaim")
SPACE = want("solar-dev", kind="Namespace", namespace="")


def removal(recorded):
    return decide(item(None, live(hold()), recorded), OWNER)
