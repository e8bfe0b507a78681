"""Which notifications a receiver selects with the keys of its Secret."""

import pytest

from copyhold.policy.permits.notifications.formats import Format
from copyhold.policy.permits.notifications.notification import Event
from copyhold.policy.permits.notifications.subscription import InvalidKey, parse_subscription
from tests.manager.permits.lifecycle import Life
from tests.support.permit.chat import notification

LOCAL, GLOBAL = "ResourcePermitTemplate", "GlobalResourcePermitTemplate"


@pytest.mark.parametrize(
    ("values", "kind", "wanted"),
    [
        ({}, LOCAL, True),
        ({"namespaces": "", "templates": ""}, LOCAL, True),
        ({"namespaces": "shop, solar"}, LOCAL, True),
        ({"namespaces": "shop\nsol*"}, LOCAL, True),
        ({"namespaces": "sol, solar-*"}, LOCAL, False),
        ({"templates": f"{GLOBAL}/pods"}, GLOBAL, True),
        ({"templates": f"{GLOBAL}/pods, {GLOBAL}/*"}, LOCAL, False),
        ({"templates": f"{LOCAL}/solar/pods"}, LOCAL, True),
        ({"templates": f"{LOCAL}/shop/pods"}, LOCAL, False),
        ({"templates": f"{LOCAL}/*/*"}, GLOBAL, False),
        ({"templates": f"{GLOBAL}/pods", "namespaces": "shop"}, GLOBAL, False),
        ({"events": "denied, permit.requested"}, LOCAL, True),
        ({"events": "denied"}, LOCAL, False),
    ],
)
def test_a_message_must_match_every_key(values: dict[str, str], kind: str, wanted: bool) -> None:
    message = notification(Life().requested(), template={"kind": kind, "name": "pods"})
    assert [parse_subscription(values, form).wants(message) for form in Format] == [wanted] * len(Format)


def test_an_entry_that_matches_nothing_is_reported_by_its_position() -> None:
    values = {"namespaces": "sol*, shopp", "templates": f"{GLOBAL}/pods, {LOCAL}/solar/pods"}
    template = {"kind": LOCAL, "metadata": {"namespace": "solar", "name": "pods"}}
    found = parse_subscription(values, Format.JSON).unmatched(["solar", "shop"], [template])
    assert list(found) == [("namespaces", 2), ("templates", 1)]


@pytest.mark.parametrize(
    ("form", "values", "events"),
    [
        (Format.JSON, {}, "created requested approved denied active failed retrying expired widened superseded"),
        (Format.SLACK, {}, "requested approved denied failed expired widened superseded blocked"),
        (Format.JSON, {"events": "blocked", "warnBefore": "5m"}, "blocked expiring"),
        (Format.TEAMS, {"events": "reminder", "remindAfter": "1d"}, "reminder"),
    ],
)
def test_a_duration_enables_its_event(form: Format, values: dict[str, str], events: str) -> None:
    assert parse_subscription(values, form).events == set(map(Event, events.split()))


@pytest.mark.parametrize(
    ("form", "key", "value", "remedy"),
    [
        (Format.JSON, "namespaces", "Shop", "names of namespaces"),
        (Format.JSON, "namespaces", "team=shop", "names of namespaces"),
        (Format.JSON, "namespaces", "[shop]", "names of namespaces"),
        (Format.JSON, "namespaces", ",", "names of namespaces"),
        (Format.JSON, "templates", "pods", f"{GLOBAL}/NAME"),
        (Format.JSON, "templates", f"{LOCAL}/pods", f"{LOCAL}/NAMESPACE/NAME"),
        (Format.JSON, "events", "aproved", "requested, approved"),
        (Format.SLACK, "events", "active", "requested, approved, denied, failed"),
        (Format.SLACK, "events", "reminder", "`remindAfter`"),
        (Format.SLACK, "events", "expiring", "`warnBefore`"),
        (Format.JSON, "remindAfter", "15", "such as 15m"),
        (Format.JSON, "warnBefore", "0s", "such as 15m"),
        (Format.JSON, "mention", "<!here>", "remove it"),
        (Format.SLACK, "mention", "<users/all>", "<!subteam^GROUP_ID>"),
        (Format.SLACK, "mention", "<!here> " * 11, "at most 10"),
        (Format.GOOGLE_CHAT, "mention", "@all", "<users/all>"),
        (Format.TEAMS, "mention", "tag:sre", "tag:NAME:TAG_ID"),
    ],
)
def test_a_wrong_value_is_refused_with_its_key_and_a_remedy(form: Format, key: str, value: str, remedy: str) -> None:
    """The value would otherwise select nothing, and the messages would be lost."""
    with pytest.raises(InvalidKey) as caught:
        parse_subscription({key: value}, form)
    assert caught.value.key == key
    assert remedy in caught.value.remedy
