"""A new permit ends, unless its template has `maxDuration: 0s`."""

import pytest

from copyhold.policy.permits.templates.durations import certain_data, data_refusal, default_duration, longest_duration

CLAIM = {"apiVersion": "v1", "kind": "PersistentVolumeClaim"}


@pytest.mark.parametrize(
    ("spec", "default", "longest"),
    [
        ({}, "1h", "1h"),
        ({"defaultDuration": "30m"}, "30m", "1h"),
        ({"defaultDuration": "2d"}, "2d", "2d"),
        ({"maxDuration": "10m"}, "10m", "10m"),
        ({"maxDuration": "0s"}, None, None),
        ({"defaultDuration": "30m", "maxDuration": "0"}, "30m", None),
    ],
)
def test_the_default_and_the_limit(spec, default, longest):
    assert (default_duration(spec), longest_duration(spec)) == (default, longest)


@pytest.mark.parametrize(
    ("group", "limits", "asked", "refused"),
    [
        ({"targets": [CLAIM]}, {}, None, True),
        ({"targets": [{"apiVersion": "example.com/v1", "kind": "Database"}]}, {}, None, True),
        ({"targets": [CLAIM]}, {}, "1h", False),
        ({"targets": [CLAIM]}, {"defaultDuration": "1h"}, None, False),
        ({"targets": [CLAIM]}, {"maxDuration": "0s"}, None, False),
        ({"targets": [CLAIM], "policy": {"deletion": "Orphan"}}, {}, None, False),
        ({"targets": [CLAIM], "policy": {"creation": "Merge"}}, {}, None, False),
        ({"targets": [CLAIM | {"kind": "{{ params.kind }}"}]}, {}, None, False),
        ({"targets": [CLAIM | {"kind": "ConfigMap"}]}, {}, None, False),
    ],
)
def test_data_needs_a_duration_that_a_user_has_chosen(group, limits, asked, refused):
    spec = limits | {"resources": [group]}
    assert bool(data_refusal(spec, asked, certain_data(spec))) == refused
