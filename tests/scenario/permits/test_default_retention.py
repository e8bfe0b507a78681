"""The installation has a default for `keepFor`."""

from copyhold.policy.settings import DEFAULTS
from tests.scenario.permits.actions import expire, given


def test_the_default_keeps_a_permit_unless_its_template_has_a_value(permits):
    permits.stage.manager(permits=True, permit_keep_for=DEFAULTS.permit_keep_for)
    own = permits.asked(permits.template("own", keepFor="0s"))
    assert own["status"]["request"]["keepFor"] == "0s"
    ended = expire(permits, given(permits, permits.template(defaultDuration="1h")))
    assert ended["status"]["request"]["keepFor"] == "90d"
    assert ended["status"]["keepUntil"] > ended["status"]["active"]["until"]
