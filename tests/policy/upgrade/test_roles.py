"""Which generated roles an earlier release has printed."""

import pytest

from copyhold.policy.rbac.generated import LABELS, MANAGED_BY
from copyhold.policy.upgrade.roles import is_earlier_output


@pytest.mark.parametrize(
    ("labels", "is_earlier"),
    [
        (LABELS, False),
        (LABELS | {MANAGED_BY: "Helm"}, False),
        ({MANAGED_BY: "copyhold-rbac"}, True),
        ({MANAGED_BY: "Helm"}, True),
    ],
)
def test_the_label_tells_the_releases_apart(labels, is_earlier):
    assert is_earlier_output({"metadata": {"labels": labels}}) == is_earlier
