"""How the benchmark reads metrics and socket counters."""

import pytest

from bench.counters import requests, series, sockets, transferred


def test_a_series_is_found_by_its_whole_name() -> None:
    metrics = '# HELP held Leases\nheld 2.0\nheld_created 7.0\nheld{a="b",c=""} 1e+06\n'
    assert list(series(metrics, "held")) == [({}, 2), ({"a": "b", "c": ""}, 1_000_000)]


@pytest.mark.parametrize(
    ("verb", "resource", "subresource", "dry_run", "counted"),
    [
        ("APPLY", "configmaps", "", "", ("write", "configmaps")),
        ("APPLY", "configmaps", "", "All", ("read", "configmaps")),
        ("PATCH", "tenants", "status", "", ("write", "tenants/status")),
        ("LIST", "secrets", "", "", ("read", "secrets")),
        ("POST", "selfsubjectaccessreviews", "", "", ("read", "selfsubjectaccessreviews")),
        ("WATCH", "secrets", "", "", None),
        ("PUT", "leases", "", "", None),
        ("GET", "", "/readyz", "", None),
    ],
)
def test_requests_are_counted_as_reads_or_writes(
    verb: str, resource: str, subresource: str, dry_run: str, counted: object
) -> None:
    labels = f'dry_run="{dry_run}",resource="{resource}",subresource="{subresource}",verb="{verb}"'
    metrics = "".join(f'apiserver_request_total{{code="{code}",{labels}}} 3\n' for code in (200, 201))
    assert requests(metrics) == ({counted: 6} if counted else {})


def test_the_bytes_of_one_process_are_counted_once() -> None:
    line = 'ESTAB 0 0 127.0.0.1:{} 127.0.0.1:6443 users:(("python",pid={},fd=4)) cwnd:10 {}\n'.format
    before = line(1, 7, "bytes_sent:100 bytes_received:10")
    after = (
        line(1, 7, "bytes_sent:150 bytes_retrans:20 bytes_received:15") + line(2, 7, "bytes_sent:4") + line(3, 77, "bytes_sent:9")
    )
    assert transferred(sockets(before, 7), sockets(after, 7)) == (34, 5)
